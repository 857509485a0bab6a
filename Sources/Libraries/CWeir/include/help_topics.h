#ifndef WEIR_HELP_H
#define WEIR_HELP_H

/// A file of `Topics/`, compiled into the library.
typedef struct {
  /// The name of the file, without `.txt`.
  const char *_Nullable name;
  /// The text in UTF-8, with a zero at its end.
  const unsigned char *_Nullable text;
} WeirHelpTopic;

/// All topics. An entry of null pointers ends the list.
const WeirHelpTopic *_Nonnull weir_help_topics(void);

#endif
