#include "clones.h"
#include "spans.h"
#include <string.h>

typedef uint8_t lanes __attribute__((vector_size(64)));
typedef uint64_t words __attribute__((vector_size(64)));
typedef _Bool lane_flags __attribute__((ext_vector_type(64)));

/// One bit for each lane that a comparison has set. A macro, because a call would pass the vector in memory.
#define LANE_BITS(comparison) \
  (((union { lane_flags flags; uint64_t bits; }){__builtin_convertvector(comparison, lane_flags)}).bits)

/// Eight bytes from `offset` on, of a string that has at least eight. Those after its end are arbitrary ones of it.
static inline __attribute__((always_inline)) uint64_t word_at(weir_span span, size_t offset) {
  size_t start = offset + 8 <= span.length ? offset : span.length - 8;
  uint64_t word;
  memcpy(&word, span.bytes + start, 8);
  return word >> (8 * (offset - start) & 63);
}

/// The bytes of a string that has fewer than eight.
static inline __attribute__((always_inline)) uint64_t short_word(weir_span span) {
  uint64_t word = 0;
  if (span.length >= 4) {
    uint32_t head, tail;
    memcpy(&head, span.bytes, 4);
    memcpy(&tail, span.bytes + span.length - 4, 4);
    return head | (uint64_t)tail << 8 * (span.length - 4);
  }
  for (size_t index = 0; index < span.length; index++) word |= (uint64_t)span.bytes[index] << 8 * index;
  return word;
}

/// A token that reads one byte, and the `%` after it.
typedef struct {
  uint8_t letter;
  bool takes_any_byte, precedes_any_text;
} step;

typedef struct {
  step steps[64];
  size_t step_count;
  bool begins_with_any_text;
  /// The least byte that makes a string undecided, and the bit that makes a capital a small letter.
  uint8_t least_refused, case_bit;
} program;

/// Matches `4 / parts` strings of up to `16 * parts` bytes side by side. Bit `n` of a string's field in the state says
/// that the steps so far can end with its byte `n` (Baeza-Yates and Gonnet 1992).
static inline __attribute__((always_inline)) void match(
    const weir_span *spans, const program *pattern, int parts, int8_t *restrict flags) {
  words all = {0};
#pragma clang loop unroll(full)
  for (int row = 0; row < 4 / parts; row++) {
    if (spans[row].length < 8) {
      all[2 * parts * row] = short_word(spans[row]);
      continue;
    }
#pragma clang loop unroll(full)
    for (int word = 0; word < 2 * parts; word++) all[2 * parts * row + word] = word_at(spans[row], 8 * word);
  }
  lanes text = (lanes)all;
  text |= (lanes)((lanes)(text - 'A') < 26) & pattern->case_bit;
  if (LANE_BITS(text >= pattern->least_refused)) {
    memset(flags, WEIR_UNDECIDED, 4 / parts);
    return;
  }
  const uint64_t firsts = parts == 1 ? 0x0001000100010001u : parts == 2 ? 0x0000000100000001u : 1;
  const uint64_t inner = ~(firsts << (16 * parts - 1));
  uint64_t state = 0, readable = pattern->begins_with_any_text ? UINT64_MAX : firsts;
  for (const step *next = pattern->steps, *end = next + pattern->step_count; next < end; next++) {
    state = next->takes_any_byte ? readable : readable & LANE_BITS(text == next->letter);
    // The carry of the sum runs from the lowest bit to the end of its field.
    if (next->precedes_any_text) state |= ((state & inner) + inner) ^ inner;
    readable = (state & inner) << 1;
  }
#pragma clang loop unroll(full)
  for (int row = 0; row < 4 / parts; row++) {
    size_t length = spans[row].length;
    flags[row] = state >> ((16 * parts * row + length - 1) & 63) & (length != 0);
  }
}

WEIR_CLONES
void weir_match_wildcards(
    const weir_span *spans, size_t count, const int16_t *tokens, size_t token_count, bool ignores_case,
    int8_t *restrict flags) {
  program pattern;
  pattern.step_count = 0;
  pattern.begins_with_any_text = false;
  pattern.least_refused = 0xF4;
  pattern.case_bit = ignores_case ? 32 : 0;
  for (size_t index = 0; index < token_count && token_count <= sizeof pattern.steps / sizeof(step); index++) {
    bool is_one = tokens[index] == WEIR_ONE_CHARACTER;
    if (is_one) pattern.least_refused = 0x80;
    if (tokens[index] != WEIR_ANY_TEXT) {
      pattern.steps[pattern.step_count++] = (step){(uint8_t)tokens[index], is_one, false};
    } else if (pattern.step_count == 0) {
      pattern.begins_with_any_text = true;
    } else {
      pattern.steps[pattern.step_count - 1].precedes_any_text = true;
    }
  }
  if (pattern.step_count == 0) {
    memset(flags, WEIR_UNDECIDED, count);
    return;
  }
  for (size_t row = 0; row < count;) {
    const weir_span *next = spans + row;
    if (next->length > 64) {
      flags[row++] = WEIR_UNDECIDED;
    } else if (next->length > 32) {
      match(next, &pattern, 4, flags + row++);
    } else if (count - row >= 4 && next[0].length <= 16 && next[1].length <= 16 && next[2].length <= 16 &&
               next[3].length <= 16) {
      match(next, &pattern, 1, flags + row);
      row += 4;
    } else {
      // A string without a short one after it fills both fields.
      size_t second = count - row >= 2 && next[1].length <= 32;
      int8_t pair[2];
      match((weir_span[]){next[0], next[second]}, &pattern, 2, pair);
      flags[row] = pair[0];
      flags[row + second] = pair[1];
      row += 1 + second;
    }
  }
}
