#include "clones.h"
#include "spans.h"
#include <string.h>

typedef uint8_t lanes __attribute__((vector_size(64)));
typedef _Bool lane_flags __attribute__((ext_vector_type(64)));

/// One bit for each lane that a comparison has set. A macro, because a call would pass the vector in memory.
#define LANE_BITS(comparison) \
  (((union { lane_flags flags; uint64_t bits; }){__builtin_convertvector(comparison, lane_flags)}).bits)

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

/// Copies a string of up to 64 bytes to zeros. The copies overlap, so that none reads beyond the string.
static inline __attribute__((always_inline)) void copy(weir_span span, uint8_t *target) {
  if (span.length > 32) {
    memcpy(target, span.bytes, 32);
    memcpy(target + span.length - 32, span.bytes + span.length - 32, 32);
  } else if (span.length >= 16) {
    memcpy(target, span.bytes, 16);
    memcpy(target + span.length - 16, span.bytes + span.length - 16, 16);
  } else if (span.length >= 8) {
    memcpy(target, span.bytes, 8);
    memcpy(target + span.length - 8, span.bytes + span.length - 8, 8);
  } else {
    uint64_t word = short_word(span);
    memcpy(target, &word, 8);
  }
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

enum { group_count = 8 };

/// Matches the strings that fit into `group_count` registers, in fields of `width` bytes. Bit `n` of a string's field
/// in the state says that the steps so far can end with its byte `n` (Baeza-Yates and Gonnet 1992).
static inline __attribute__((always_inline)) void match(
    const weir_span *spans, size_t count, size_t width, const program *pattern, int8_t *restrict flags) {
  lanes texts[group_count] = {0};
  for (size_t row = 0; row < count; row++) {
    if (spans[row].length <= width) copy(spans[row], (uint8_t *)texts + row * width);
  }
  uint64_t refused[group_count];
  for (int group = 0; group < group_count; group++) {
    texts[group] |= (lanes)((lanes)(texts[group] - 'A') < 26) & pattern->case_bit;
    refused[group] = LANE_BITS(texts[group] >= pattern->least_refused);
  }
  const uint64_t firsts = width == 16 ? 0x0001000100010001u : width == 32 ? 0x0000000100000001u : 1;
  const uint64_t inner = ~(firsts << (width - 1));
  uint64_t state[group_count] = {0}, readable[group_count];
  const uint64_t starts = pattern->begins_with_any_text ? UINT64_MAX : firsts;
  for (int group = 0; group < group_count; group++) readable[group] = starts;
  for (const step *next = pattern->steps, *end = next + pattern->step_count; next < end; next++) {
    const uint64_t any_byte = next->takes_any_byte ? UINT64_MAX : 0;
    for (int group = 0; group < group_count; group++) {
      state[group] = readable[group] & (LANE_BITS(texts[group] == next->letter) | any_byte);
    }
    // The carry of the sum runs from the lowest bit to the end of its field.
    for (int group = 0; next->precedes_any_text && group < group_count; group++) {
      state[group] |= ((state[group] & inner) + inner) ^ inner;
    }
    for (int group = 0; group < group_count; group++) readable[group] = (state[group] & inner) << 1;
  }
  for (size_t row = 0; row < count; row++) {
    size_t length = spans[row].length, group = row * width / 64;
    bool matches = state[group] >> ((row * width + length - 1) & 63) & (length != 0);
    flags[row] = refused[group] || length > width ? WEIR_UNDECIDED : matches;
  }
}

/// The letters that a string must begin or end with, as overlapping words.
typedef struct {
  size_t length;
  uint64_t words[8];
  /// The bits that make the capitals of a string small, where the pattern has letters.
  uint64_t case_bits[8];
} affix;

static inline __attribute__((always_inline)) uint64_t affix_word(const uint8_t *bytes, size_t length, size_t index) {
  if (length < 8) return short_word((weir_span){bytes, length});
  uint64_t word;
  memcpy(&word, bytes + (8 * index + 8 <= length ? 8 * index : length - 8), 8);
  return word;
}

static affix make_affix(const int16_t *tokens, size_t length, bool ignores_case) {
  uint8_t letters[64], case_bits[64];
  for (size_t index = 0; index < length; index++) {
    letters[index] = (uint8_t)tokens[index];
    case_bits[index] = ignores_case && (uint8_t)(letters[index] - 'a') < 26 ? 32 : 0;
  }
  affix made = {.length = length};
  for (size_t index = 0; 8 * index < length; index++) {
    made.words[index] = affix_word(letters, length, index);
    made.case_bits[index] = affix_word(case_bits, length, index);
  }
  return made;
}

/// Zero where the bytes have the affix.
static inline __attribute__((always_inline)) uint64_t difference(const affix *wanted, const uint8_t *bytes) {
  uint64_t bits = 0;
#pragma clang loop vectorize(disable) unroll(disable)
  for (size_t index = 0; 8 * index < wanted->length; index++) {
    bits |= (affix_word(bytes, wanted->length, index) | wanted->case_bits[index]) ^ wanted->words[index];
  }
  return bits;
}

/// Matches a pattern of ASCII letters with at most one `%`. Returns false for other patterns.
static bool match_affixes(
    const weir_span *spans, size_t count, const int16_t *tokens, size_t token_count, bool ignores_case,
    int8_t *restrict flags) {
  size_t head_length = token_count;
  if (token_count > 64) return false;
  for (size_t index = 0; index < token_count; index++) {
    if (tokens[index] == WEIR_ANY_TEXT && head_length == token_count) {
      head_length = index;
    } else if (tokens[index] < 0 || tokens[index] >= 0x80) {
      return false;
    }
  }
  bool has_gap = head_length < token_count;
  size_t least = token_count - has_gap, spare_max = has_gap ? SIZE_MAX / 2 : 0;
  const affix head = make_affix(tokens, head_length, ignores_case);
  const affix tail = make_affix(tokens + head_length + has_gap, least - head_length, ignores_case);
  static const uint8_t nothing[64];
  for (size_t row = 0; row < count; row++) {
    // A string of the wrong length is replaced, not skipped: there is no branch to mispredict.
    bool fits = spans[row].length - least <= spare_max;
    const uint8_t *bytes = fits ? spans[row].bytes : nothing;
    size_t length = fits ? spans[row].length : least;
    flags[row] = fits & !(difference(&head, bytes) | difference(&tail, bytes + length - tail.length));
  }
  return true;
}

WEIR_CLONES_256
void weir_match_wildcards(
    const weir_span *spans, size_t count, const int16_t *tokens, size_t token_count, bool ignores_case,
    int8_t *restrict flags) {
  if (match_affixes(spans, count, tokens, token_count, ignores_case, flags)) return;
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
    // The narrowest fields that hold all strings of a batch.
    size_t size = 0, width = 16;
    for (; row + size < count && size * width < 64 * group_count; size++) {
      size_t length = spans[row + size].length;
      if (length <= width || length > 64) continue;
      size_t wider = length <= 32 ? 32 : 64;
      if (size * wider >= 64 * group_count) break;
      width = wider;
    }
    match(spans + row, size, width, &pattern, flags + row);
    row += size;
  }
}
