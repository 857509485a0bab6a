#ifndef WEIR_MANUAL_H
#define WEIR_MANUAL_H

/// A page of the manual, compiled into the command.
typedef struct {
  /// The name of its file in `docs/`, without `.md`.
  const char *_Nullable name;
  /// Markdown in UTF-8, with a zero at its end.
  const unsigned char *_Nullable text;
} WeirManualPage;

/// The pages in the order of reading. An entry of null pointers ends the list.
const WeirManualPage *_Nonnull weir_manual_pages(void);

/// The file LICENSE, and in the single file the notices of its libraries, with a zero at the end.
const unsigned char *_Nonnull weir_licenses(void);

#endif
