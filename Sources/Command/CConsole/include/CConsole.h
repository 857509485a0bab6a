#ifndef WEIR_CONSOLE_H
#define WEIR_CONSOLE_H

/// A file of the console's page, compiled into the command.
typedef struct {
  const char *_Nullable name;
  /// UTF-8, with a zero at its end.
  const unsigned char *_Nullable text;
} WeirConsoleFile;

/// All files. An entry of null pointers ends the list.
const WeirConsoleFile *_Nonnull weir_console_files(void);

#endif
