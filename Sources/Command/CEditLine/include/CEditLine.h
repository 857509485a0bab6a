// A terminal's line editor, on libedit.
//
// libedit is set up through functions with a variable number of arguments, which Swift cannot call; this is the little
// that Weir needs of it, with one signature each. All functions are for the thread that reads lines, but
// weir_edit_interrupt and weir_edit_make_room.
#pragma once

#include <stdbool.h>
#include <stddef.h>

struct weir_edit;

/// How a line ended.
typedef enum {
  WEIR_EDIT_LINE,
  WEIR_EDIT_INTERRUPTED,
  WEIR_EDIT_END,
} weir_edit_event;

/// Called on Tab with the text before and behind the cursor; may call replace, show_below and beep.
typedef void (*weir_edit_completer)(void *_Nullable context, const char *_Nonnull before, const char *_Nonnull behind);

/// Called by the thread that reads when others want to write to the terminal.
typedef void (*weir_edit_writer)(void *_Nullable context);

/// Sets `colours[i]` to the SGR code of byte i of `text`, such as 32 for green. All are 0, for no colour, before.
typedef void (*weir_edit_highlighter)(
    void *_Nullable context, const char *_Nonnull text, unsigned char *_Nonnull colours);

/// Returns the levels of indentation for a new line that follows `before`.
typedef int (*weir_edit_indenter)(void *_Nullable context, const char *_Nonnull before);

/// Selects a UTF-8 locale; false when the system has none. Without it libedit drops all characters beyond ASCII.
bool weir_edit_use_utf8(void);

/// NULL when the descriptor is no terminal that libedit can drive, or there is no UTF-8 locale.
struct weir_edit *_Nullable weir_edit_open(int descriptor);
void weir_edit_close(struct weir_edit *_Nonnull editor);

/// Reads a line into *text, without its newline; *text goes back with weir_edit_free.
weir_edit_event weir_edit_read(
    struct weir_edit *_Nonnull editor, const char *_Nonnull prompt, char *_Nullable *_Nonnull text);
void weir_edit_free(char *_Nullable text);

/// Makes a read under way, or the next one, return WEIR_EDIT_INTERRUPTED. From any thread.
void weir_edit_interrupt(struct weir_edit *_Nonnull editor);

/// Makes a read under way take its line off the screen, call the writer, and draw the line again below. From any
/// thread.
void weir_edit_make_room(struct weir_edit *_Nonnull editor);
void weir_edit_set_writer(struct weir_edit *_Nonnull editor, void *_Nullable context, weir_edit_writer _Nonnull writer);

/// Adds an entry to the history that the arrow keys walk through.
void weir_edit_remember(struct weir_edit *_Nonnull editor, const char *_Nonnull entry);

void weir_edit_set_completer(
    struct weir_edit *_Nonnull editor, void *_Nullable context, weir_edit_completer _Nonnull completer);

/// Colours the line, and indents new lines. Either function may be NULL.
void weir_edit_set_style(
    struct weir_edit *_Nonnull editor, void *_Nullable context, weir_edit_highlighter _Nullable highlighter,
    weir_edit_indenter _Nullable indenter);

/// Replaces `byte_count` bytes before the cursor.
void weir_edit_replace(struct weir_edit *_Nonnull editor, ptrdiff_t byte_count, const char *_Nonnull text);

/// Shows text under the line, then the line again below.
void weir_edit_show_below(struct weir_edit *_Nonnull editor, const char *_Nonnull text);
void weir_edit_beep(struct weir_edit *_Nonnull editor);

/// The terminal's width.
int weir_edit_columns(struct weir_edit *_Nonnull editor);

/// Lends the terminal to a command of /bin/sh, which also gets Ctrl-C. Returns its exit status, 128 plus the number of
/// the signal that ended it, or -1 when it cannot be started.
int weir_edit_run_shell(const char *_Nonnull command);

/// Changes the working directory of the process. Returns NULL, or the system's message for the failure.
const char *_Nullable weir_edit_change_directory(const char *_Nonnull path);

/// Moves an open file to a new descriptor, and returns that. The old descriptor then refers to the file of
/// `replacement`, or to /dev/null if that is negative. Returns `descriptor` itself when none is free.
int weir_edit_set_aside(int descriptor, int replacement);
