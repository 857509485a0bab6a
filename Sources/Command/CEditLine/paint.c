// Colours for the line. libedit has none, so the coloured text is written over its own, cell for cell.
#define _GNU_SOURCE
#include "weir_edit.h"

#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <wchar.h>

enum { TAB_COLUMNS = 8 };

// A cell of the screen. Row 0 has the prompt.
struct cell {
  int row;
  int column;
};

// Walks over the line, and places each character as libedit does.
struct layout {
  const char *next;
  const char *end;
  int columns;
  // The cell after the last character.
  struct cell after;
  // The last character: its bytes, its first cell, and its width, which is below 1 if it is not printable.
  const char *bytes;
  struct cell start;
  int width;
};

static struct layout begin_layout(struct weir_edit *editor, const LineInfo *info) {
  int columns = weir_edit_columns(editor), prompt = (int)strlen(editor->prompt);
  return (struct layout){
      .next = info->buffer, .end = info->lastchar, .columns = columns, .after = {prompt / columns, prompt % columns}};
}

static bool place_next(struct layout *layout) {
  mbstate_t state;
  memset(&state, 0, sizeof state);
  wchar_t character;
  size_t left = (size_t)(layout->end - layout->next), used = mbrtowc(&character, layout->next, left, &state);
  if (used == 0 || used > left) return false;
  layout->bytes = layout->next;
  layout->next += used;
  layout->width = wcwidth(character);
  struct cell *after = &layout->after;
  if (after->column + layout->width > layout->columns) *after = (struct cell){after->row + 1, 0};
  layout->start = *after;
  if (character == L'\t') after->column += TAB_COLUMNS - after->column % TAB_COLUMNS;
  if (layout->width > 0) after->column += layout->width;
  if (character == L'\n' || after->column >= layout->columns) *after = (struct cell){after->row + 1, 0};
  return true;
}

static struct cell cursor_cell(struct weir_edit *editor, const LineInfo *info) {
  struct layout layout = begin_layout(editor, info);
  while (place_next(&layout)) {
    if (layout.bytes == info->cursor) return layout.start;
  }
  return layout.after;
}

int weir_edit_rows_above_cursor(struct weir_edit *editor) { return cursor_cell(editor, el_line(editor->line)).row; }

// Whether the whole line is on the screen, and libedit shows each of its characters as it is.
static bool can_paint(struct weir_edit *editor, const LineInfo *info) {
  struct layout layout = begin_layout(editor, info);
  while (place_next(&layout)) {
    if (layout.width < 1 && *layout.bytes != '\n' && *layout.bytes != '\t') return false;
  }
  struct winsize size;
  int rows = ioctl(fileno(editor->output), TIOCGWINSZ, &size) == 0 && size.ws_row > 0 ? size.ws_row : 24;
  return layout.next == layout.end && layout.after.row < rows;
}

static void move(FILE *output, int row, struct cell to) {
  fputc('\r', output);
  if (to.row != row) fprintf(output, "\x1b[%d%c", abs(to.row - row), to.row < row ? 'A' : 'B');
  if (to.column > 0) fprintf(output, "\x1b[%dC", to.column);
}

static void draw(struct weir_edit *editor, const LineInfo *info, const unsigned char *colours) {
  struct cell cursor = cursor_cell(editor, info), pen = cursor;
  unsigned char colour = 0;
  struct layout layout = begin_layout(editor, info);
  while (place_next(&layout)) {
    if (layout.width < 1) continue;
    if (pen.row != layout.start.row || pen.column != layout.start.column) move(editor->output, pen.row, layout.start);
    unsigned char wanted = colours[layout.bytes - info->buffer];
    if (wanted != colour) fprintf(editor->output, "\x1b[%dm", wanted);
    colour = wanted;
    fwrite(layout.bytes, 1, (size_t)(layout.next - layout.bytes), editor->output);
    pen = (struct cell){layout.start.row, layout.start.column + layout.width};
  }
  if (colour != 0) fputs("\x1b[0m", editor->output);
  move(editor->output, pen.row, cursor);
  fflush(editor->output);
}

void weir_edit_paint(struct weir_edit *editor) {
  const LineInfo *info = el_line(editor->line);
  size_t count = (size_t)(info->lastchar - info->buffer);
  if (editor->highlighter == NULL || count == 0 || !can_paint(editor, info)) return;
  char *text = strndup(info->buffer, count - editor->search.label_bytes);
  unsigned char *colours = calloc(count, 1);
  if (text != NULL && colours != NULL) {
    editor->highlighter(editor->style_context, text, colours);
    for (size_t index = 0; index < count; index++) editor->is_painted |= colours[index] != 0;
    if (editor->is_painted) draw(editor, info, colours);
  }
  free(text);
  free(colours);
}

void weir_edit_set_style(
    struct weir_edit *editor, void *context, weir_edit_highlighter highlighter, weir_edit_indenter indenter) {
  editor->style_context = context;
  editor->highlighter = highlighter;
  editor->indenter = indenter;
}
