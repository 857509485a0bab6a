// The arrow keys: the lines of the entry, and beyond them the entries of the history that begin as the line does before
// the cursor.
#define _GNU_SOURCE
#include "weir_edit.h"

#include <stdlib.h>
#include <string.h>

void weir_edit_forget_recall(struct weir_edit *editor) {
  free(editor->recall.shown);
  free(editor->recall.draft);
  free(editor->recall.prefix);
  memset(&editor->recall, 0, sizeof editor->recall);
}

const char *weir_edit_entry_back(struct weir_edit *editor, int index) {
  HistEvent event;
  int code = history(editor->history, &event, H_FIRST);
  for (int back = 1; code >= 0 && back < index; back++) code = history(editor->history, &event, H_NEXT);
  return code < 0 ? NULL : event.str;
}

// The next one in the direction of `step` that fits and is not what the line shows; NULL when there is none.
static const char *find(struct weir_edit *editor, int step) {
  for (int index = editor->recall.index + step; index > 0; index += step) {
    const char *entry = weir_edit_entry_back(editor, index);
    if (entry == NULL) return NULL;
    if (strncmp(entry, editor->recall.prefix, strlen(editor->recall.prefix)) != 0) continue;
    if (editor->recall.shown != NULL && strcmp(entry, editor->recall.shown) == 0) continue;
    editor->recall.index = index;
    return entry;
  }
  if (step > 0 || editor->recall.index == 0) return NULL;
  editor->recall.index = 0;
  return editor->recall.draft;
}

int weir_edit_characters(const char *start, const char *end) {
  int count = 0;
  for (const char *byte = start; byte < end; byte++) count += (*byte & 0xC0) != 0x80;
  return count;
}

void weir_edit_replace_line(EditLine *line, const char *text) {
  const LineInfo *info = el_line(line);
  int behind = weir_edit_characters(info->cursor, info->lastchar);
  int all = weir_edit_characters(info->buffer, info->lastchar);
  el_cursor(line, behind);
  el_deletestr(line, all);
  el_insertstr(line, text);
}

static bool begin(struct weir_edit *editor, const LineInfo *info) {
  weir_edit_forget_recall(editor);
  editor->recall.draft = strndup(info->buffer, (size_t)(info->lastchar - info->buffer));
  editor->recall.prefix = strndup(info->buffer, (size_t)(info->cursor - info->buffer));
  return editor->recall.draft != NULL && editor->recall.prefix != NULL;
}

static unsigned char recall(EditLine *line, int step) {
  void *data = NULL;
  el_get(line, EL_CLIENTDATA, &data);
  struct weir_edit *editor = data;
  const LineInfo *info = el_line(line);
  size_t length = (size_t)(info->lastchar - info->buffer);
  const char *shown = editor->recall.shown;
  bool goes_on = shown != NULL && strlen(shown) == length && memcmp(shown, info->buffer, length) == 0;
  if (!goes_on && !begin(editor, info)) return CC_ERROR;
  const char *entry = find(editor, step);
  if (entry == NULL) return CC_ERROR;
  char *copy = strdup(entry);
  if (copy == NULL) return CC_ERROR;
  free(editor->recall.shown);
  editor->recall.shown = copy;
  weir_edit_replace_line(line, copy);
  return CC_REFRESH;
}

static const char *line_start(const LineInfo *info, const char *position) {
  while (position > info->buffer && position[-1] != '\n') position--;
  return position;
}

static const char *line_end(const LineInfo *info, const char *position) {
  while (position < info->lastchar && *position != '\n') position++;
  return position;
}

// Moves the cursor to its column in the line above or below; false if the entry has no such line.
static bool move_in_entry(EditLine *line, bool is_up) {
  const LineInfo *info = el_line(line);
  const char *own_start = line_start(info, info->cursor), *own_end = line_end(info, info->cursor);
  if (is_up ? own_start == info->buffer : own_end == info->lastchar) return false;
  const char *start = is_up ? line_start(info, own_start - 1) : own_end + 1;
  int column = weir_edit_characters(own_start, info->cursor);
  int length = weir_edit_characters(start, line_end(info, start));
  int target = weir_edit_characters(info->buffer, start) + (column < length ? column : length);
  el_cursor(line, target - weir_edit_characters(info->buffer, info->cursor));
  return true;
}

unsigned char weir_edit_recall_earlier(EditLine *line, int character) {
  (void)character;
  return move_in_entry(line, true) ? CC_CURSOR : recall(line, 1);
}

unsigned char weir_edit_recall_later(EditLine *line, int character) {
  (void)character;
  return move_in_entry(line, false) ? CC_CURSOR : recall(line, -1);
}
