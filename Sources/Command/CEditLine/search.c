// Ctrl-R: finds the entries of the history that contain a text. libedit's own search looks each key up in a table of
// 256 commands, so it fails beyond Latin-1, and it takes the text for a regular expression.
//
// The command handles one key and then queues its own key again, so that libedit draws the line in between.
#define _GNU_SOURCE
#include "weir_edit.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <wchar.h>

#define CONTROL(letter) ((letter) & 0x1F)

enum { ESCAPE = 27, DELETE = 127 };

static const char found_label[] = "\nsearch: ", missing_label[] = "\nno match: ";

void weir_edit_forget_search(struct weir_edit *editor) {
  free(editor->search.draft);
  editor->search.draft = NULL;
  editor->search.label_bytes = 0;
}

// The matching entry that is shown, or else the line as it was written.
static const char *shown(struct weir_edit *editor) {
  return editor->search.index > 0 ? weir_edit_entry_back(editor, editor->search.index) : editor->search.draft;
}

// Goes to the nearest match from the entry `first` on, to older entries if `step` is 1 and to newer ones if it is -1.
static void find(struct weir_edit *editor, int first, int step, const char *skipped) {
  editor->search.has_failed = true;
  const char *entry = first > 0 ? weir_edit_entry_back(editor, first) : NULL;
  for (int index = first; entry != NULL; index += step) {
    if (strstr(entry, editor->search.text) != NULL && strcmp(entry, skipped) != 0) {
      editor->search.index = index;
      editor->search.has_failed = false;
      return;
    }
    HistEvent event;
    entry = history(editor->history, &event, step > 0 ? H_NEXT : H_PREV) < 0 ? NULL : event.str;
  }
}

static void find_from(struct weir_edit *editor, int index) {
  editor->search.index = index;
  editor->search.has_failed = false;
  if (editor->search.text[0] != 0) find(editor, index > 0 ? index : 1, 1, "");
}

static void append(struct weir_edit *editor, const char *more) {
  char *text = editor->search.text;
  if (strlen(text) + strlen(more) >= sizeof editor->search.text) {
    editor->search.has_failed = true;
    return;
  }
  strcat(text, more);
  find_from(editor, editor->search.index);
}

// Without a text, the key repeats the last search.
static void find_next(struct weir_edit *editor, int step) {
  if (editor->search.text[0] == 0) strcpy(editor->search.text, editor->search.last_text);
  find(editor, editor->search.index + step, step, editor->search.index > 0 ? shown(editor) : "");
}

static void delete_character(struct weir_edit *editor) {
  char *text = editor->search.text;
  size_t length = strlen(text);
  while (length > 0 && (text[--length] & 0xC0) == 0x80) {}
  text[length] = 0;
  find_from(editor, 0);
}

static unsigned char go_on(struct weir_edit *editor) {
  const char *label = editor->search.has_failed ? missing_label : found_label;
  weir_edit_replace_line(editor->line, shown(editor));
  el_insertstr(editor->line, label);
  el_insertstr(editor->line, editor->search.text);
  editor->search.label_bytes = strlen(label) + strlen(editor->search.text);
  el_push(editor->line, WEIR_SEARCH_KEY);
  return CC_REFRESH;
}

// Leaves the entry in the line, with the cursor at its match. libedit then gets `keys`.
static unsigned char finish(struct weir_edit *editor, const char *keys) {
  const char *entry = shown(editor);
  const char *match = editor->search.index > 0 ? strstr(entry, editor->search.text) : NULL;
  weir_edit_replace_line(editor->line, entry);
  if (match != NULL) el_cursor(editor->line, -weir_edit_characters(match, match + strlen(match)));
  if (editor->search.text[0] != 0) strcpy(editor->search.last_text, editor->search.text);
  weir_edit_forget_search(editor);
  if (keys[0] != 0) el_push(editor->line, keys);
  return CC_REFRESH;
}

// An escape alone only ends the search. It may also begin pasted text, or the sequence of a key such as an arrow.
static unsigned char follow_escape(struct weir_edit *editor) {
  static const char paste_mark[] = "\x1b[200~";
  char keys[sizeof paste_mark] = {ESCAPE};
  size_t count = 1;
  if (weir_edit_peek(editor) < 0) return finish(editor, "");
  for (wchar_t key; paste_mark[count] != 0 && weir_edit_peek(editor) == paste_mark[count]; count++) {
    if (weir_edit_read_character(editor->line, &key) != 1) return CC_EOF;
    keys[count] = (char)key;
  }
  if (paste_mark[count] != 0) return finish(editor, keys);
  char *pasted = NULL;
  if (!weir_edit_read_pasted(editor, &pasted)) return CC_EOF;
  append(editor, pasted);
  free(pasted);
  return go_on(editor);
}

static unsigned char begin(struct weir_edit *editor) {
  const LineInfo *info = el_line(editor->line);
  editor->search.draft = strndup(info->buffer, (size_t)(info->lastchar - info->buffer));
  if (editor->search.draft == NULL) return CC_ERROR;
  editor->search.text[0] = 0;
  find_from(editor, 0);
  return go_on(editor);
}

unsigned char weir_edit_search(EditLine *line, int character) {
  (void)character;
  void *data = NULL;
  el_get(line, EL_CLIENTDATA, &data);
  struct weir_edit *editor = data;
  if (editor->search.draft == NULL) return begin(editor);
  wchar_t key;
  if (weir_edit_read_character(line, &key) != 1) return CC_EOF;
  char bytes[MB_LEN_MAX + 1] = {0};
  mbstate_t state;
  memset(&state, 0, sizeof state);
  if (wcrtomb(bytes, key, &state) == (size_t)-1) return go_on(editor);
  switch (key) {
    case CONTROL('R'): find_next(editor, 1); break;
    case CONTROL('S'): find_next(editor, -1); break;
    case CONTROL('H'):
    case DELETE: delete_character(editor); break;
    case CONTROL('U'):
    case CONTROL('W'):
      editor->search.text[0] = 0;
      find_from(editor, 0);
      break;
    case CONTROL('G'): editor->search.index = 0; return finish(editor, "");
    case ESCAPE: return follow_escape(editor);
    default:
      if (key < L' ') return finish(editor, bytes);
      append(editor, bytes);
  }
  return go_on(editor);
}
