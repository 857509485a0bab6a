// Automatic indentation. The spaces are given to libedit as keys, so the user can delete them like any others.
#include "weir_edit.h"

#include <string.h>

enum { LEVEL_COLUMNS = 4, LEVELS_MAX = 8 };

void weir_edit_indent(struct weir_edit *editor, const char *before) {
  // Text that is already waiting has been pasted, and has its own indentation.
  bool is_wanted = editor->indenter != NULL && !weir_edit_has_more_input(editor);
  int levels = is_wanted ? editor->indenter(editor->style_context, before) : 0;
  editor->is_indented = levels > 0;
  char spaces[LEVELS_MAX * LEVEL_COLUMNS + 1] = {0};
  if (levels <= 0) return;
  memset(spaces, ' ', (size_t)(levels < LEVELS_MAX ? levels : LEVELS_MAX) * LEVEL_COLUMNS);
  el_push(editor->line, spaces);
}

int weir_edit_bare_indent(struct weir_edit *editor) {
  if (!editor->is_indented) return 0;
  const LineInfo *info = el_line(editor->line);
  const char *start = info->cursor;
  while (start > info->buffer && start[-1] == ' ') start--;
  bool is_bare = (start == info->buffer || start[-1] == '\n') && info->cursor == info->lastchar;
  return is_bare ? (int)(info->cursor - start) : 0;
}

char weir_edit_unindent(struct weir_edit *editor, char key) {
  if ((key != '}' && key != ')' && key != ']') || weir_edit_bare_indent(editor) < LEVEL_COLUMNS) return key;
  char rest[LEVEL_COLUMNS + 1] = {0};
  memset(rest, '\b', LEVEL_COLUMNS - 1);
  rest[LEVEL_COLUMNS - 1] = key;
  el_push(editor->line, rest);
  return '\b';
}
