// Waiting for a key or an interrupt.
#define _GNU_SOURCE
#include "weir_edit.h"

#include <errno.h>
#include <poll.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>
#include <wchar.h>

// How often the reader was woken since the last call.
static uint64_t take_wakes(struct weir_edit *editor) {
  uint64_t count = 0;
  return read(editor->wake, &count, sizeof count) == sizeof count ? count : 0;
}

// Takes the line off the screen, lets others write there, and draws the line again below.
static void make_room(EditLine *line, struct weir_edit *editor) {
  int rows = weir_edit_rows_above_cursor(editor);
  if (rows > 0) fprintf(editor->output, "\x1b[%dA", rows);
  fputs("\r\x1b[J", editor->output);
  fflush(editor->output);
  editor->writer(editor->writer_context);
  el_set(line, EL_REFRESH);
}

static ptrdiff_t byte_count(EditLine *line) {
  const LineInfo *info = el_line(line);
  return info->lastchar - info->buffer;
}

static bool is_empty(EditLine *line) { return byte_count(line) == 0; }

bool weir_edit_has_more_input(struct weir_edit *editor) {
  struct pollfd ready = {.fd = fileno(editor->input), .events = POLLIN};
  return editor->has_next_byte || poll(&ready, 1, 0) > 0;
}

int weir_edit_peek(struct weir_edit *editor) {
  if (!editor->has_next_byte && weir_edit_has_more_input(editor)) {
    editor->has_next_byte = read(fileno(editor->input), &editor->next_byte, 1) == 1;
  }
  return editor->has_next_byte ? (unsigned char)editor->next_byte : -1;
}

// 1 when a byte has come, 0 at the end, -1 with EINTR after an interrupt.
static int read_byte(EditLine *line, struct weir_edit *editor, char *byte) {
  if (editor->has_next_byte) {
    editor->has_next_byte = false;
    *byte = editor->next_byte;
    return 1;
  }
  int descriptor = fileno(editor->input);
  for (;;) {
    if (editor->highlighter != NULL && !editor->is_pasting && !weir_edit_has_more_input(editor)) {
      weir_edit_paint(editor);
    }
    struct pollfd ready[2] = {{.fd = descriptor, .events = POLLIN}, {.fd = editor->wake, .events = POLLIN}};
    int count_ready = poll(ready, 2, -1);
    bool was_signalled = count_ready < 0 && errno == EINTR;
    if (count_ready < 0 && !was_signalled) return -1;
    // Ctrl-C is a signal too, and shows itself.
    uint64_t wakes = was_signalled || ready[1].revents != 0 ? take_wakes(editor) : 0;
    if (wakes / WAKE_TO_WRITE > 0) make_room(line, editor);
    if (wakes % WAKE_TO_WRITE > 0) {
      editor->was_interrupted = true;
      errno = EINTR;
      return -1;
    }
    if (was_signalled) {
      // libedit has handled another one, such as a new size of the window or the return from Ctrl-Z.
      el_set(line, EL_REFRESH);
      continue;
    }
    if (ready[0].revents == 0) continue;
    ssize_t count = read(descriptor, byte, 1);
    if (count >= 0) return (int)count;
    if (errno != EINTR && errno != EAGAIN) return -1;
  }
}

int weir_edit_read_character(EditLine *line, wchar_t *character) {
  void *data = NULL;
  el_get(line, EL_CLIENTDATA, &data);
  struct weir_edit *editor = data;
  mbstate_t state;
  memset(&state, 0, sizeof state);
  weir_edit_ask_for_marks(editor);
  for (;;) {
    char byte;
    int count = read_byte(line, editor, &byte);
    // A Ctrl-D that was pressed while a statement ran: the terminal, which edited by itself then, keeps a zero for it.
    if (count > 0 && byte == 0 && is_empty(line)) byte = 4;
    // Ctrl-D on a line that has only its indentation works as on an empty one.
    if (count > 0 && byte == 4 && !is_empty(line) && weir_edit_bare_indent(editor) == byte_count(line)) count = 0;
    // A line that was typed ahead has not been painted yet.
    if (count > 0 && (byte == '\n' || byte == '\r') && !editor->is_pasting) weir_edit_paint(editor);
    // What may end the line: the program that runs next must not find the terminal changed.
    if (count <= 0 || byte == '\n' || byte == '\r' || byte == 4) weir_edit_stop_marks(editor);
    if (count <= 0) return count;
    byte = weir_edit_unindent(editor, byte);
    size_t used = mbrtowc(character, &byte, 1, &state);
    if (used == (size_t)-2) continue;
    // A byte that is no UTF-8 is dropped, and the next one starts anew.
    if (used != (size_t)-1) return 1;
    memset(&state, 0, sizeof state);
  }
}
