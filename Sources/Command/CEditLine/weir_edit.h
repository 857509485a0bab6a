// What the files of CEditLine share.
#pragma once

#include "CEditLine.h"

#include <histedit.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

/// More than there are interrupts.
#define WAKE_TO_WRITE ((uint64_t)1 << 32)

/// Ctrl-R
#define WEIR_SEARCH_KEY "\x12"

struct weir_edit {
  EditLine *line;
  History *history;
  FILE *input;
  FILE *output;
  FILE *errors;
  const char *prompt;
  /// An eventfd that weir_edit_interrupt makes readable, and weir_edit_make_room, which adds WAKE_TO_WRITE.
  int wake;
  bool was_interrupted;
  /// weir_edit_peek has read `next_byte`, and libedit has not got it yet.
  bool has_next_byte;
  char next_byte;
  /// The terminal has been asked to put marks around what is pasted.
  bool marks_pastes;
  /// The text between those marks is being read.
  bool is_pasting;
  /// What the arrow keys look for in the history.
  struct {
    /// The entry that they put into the line last; NULL before they are pressed, and another text means that they begin
    /// anew.
    char *shown;
    /// The line as it was written, to come back to.
    char *draft;
    /// What entries have to begin with: the draft before the cursor.
    char *prefix;
    /// How many entries back; 0 is the draft.
    int index;
  } recall;
  /// The state of Ctrl-R.
  struct {
    /// The line as it was written; NULL while no search runs.
    char *draft;
    /// The text that entries must contain, and that of the search before.
    char text[4096];
    char last_text[4096];
    /// How many entries back the match is; 0 shows the draft.
    int index;
    bool has_failed;
    /// The bytes at the end of the line that show the text, and belong to no entry.
    size_t label_bytes;
  } search;
  void *style_context;
  weir_edit_highlighter highlighter;
  weir_edit_indenter indenter;
  /// A part of the line has been coloured, so later changes have to be painted too.
  bool is_painted;
  /// The editor has indented the line, and may take that back.
  bool is_indented;
  void *writer_context;
  weir_edit_writer writer;
  void *completer_context;
  weir_edit_completer completer;
  /// What the completer wants to happen when it returns: one of libedit's CC_ codes.
  unsigned char completer_result;
};

/// Reads one character for libedit, or gives up when there is an interrupt.
int weir_edit_read_character(EditLine *line, wchar_t *character);

/// Whether keys are waiting, as when text is typed ahead or pasted without marks.
bool weir_edit_has_more_input(struct weir_edit *editor);

/// The byte that is waiting, which stays in the input; -1 if there is none.
int weir_edit_peek(struct weir_edit *editor);

/// Whether the tab that has just been read belongs to text that is pasted without marks.
bool weir_edit_is_pasted_tab(struct weir_edit *editor);

/// The rows of the screen between the prompt and the cursor.
int weir_edit_rows_above_cursor(struct weir_edit *editor);

/// Draws the line again in colours, over what libedit has drawn.
void weir_edit_paint(struct weir_edit *editor);

/// Types the indentation for a line that follows `before`.
void weir_edit_indent(struct weir_edit *editor, const char *before);

/// The number of spaces before the cursor, if the editor has indented this line and it has nothing else; otherwise 0.
int weir_edit_bare_indent(struct weir_edit *editor);

/// The key that libedit gets for `key`. A closing bracket on an indented line first removes one level.
char weir_edit_unindent(struct weir_edit *editor, char key);

/// Switches the marks around pasted text on while a line is edited.
void weir_edit_ask_for_marks(struct weir_edit *editor);
void weir_edit_stop_marks(struct weir_edit *editor);

/// The editor's command for the mark that opens a pasted text.
unsigned char weir_edit_paste(EditLine *line, int character);

/// Reads the text after that mark, which the caller frees. False when the input ends or is interrupted before its end.
bool weir_edit_read_pasted(struct weir_edit *editor, char **text);

/// The editor's commands for the line above and below. Beyond the entry's lines, they show the next entry of the
/// history that begins as the line does before the cursor.
unsigned char weir_edit_recall_earlier(EditLine *line, int character);
unsigned char weir_edit_recall_later(EditLine *line, int character);

/// Lets the next arrow key begin anew.
void weir_edit_forget_recall(struct weir_edit *editor);

/// The entry of the history that is `index` entries back, counted from 1; NULL after the oldest.
const char *weir_edit_entry_back(struct weir_edit *editor, int index);

/// The number of characters in UTF-8 bytes. libedit counts characters.
int weir_edit_characters(const char *start, const char *end);

/// Replaces the whole line, and puts the cursor at its end.
void weir_edit_replace_line(EditLine *line, const char *text);

/// The editor's command for Ctrl-R.
unsigned char weir_edit_search(EditLine *line, int character);

/// Ends a search without changing the line.
void weir_edit_forget_search(struct weir_edit *editor);

/// Binds the keys and the completion, and reads `.editrc`.
void weir_edit_bind_keys(struct weir_edit *editor);
