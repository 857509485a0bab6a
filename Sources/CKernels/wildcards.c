#include "spans.h"
#include <string.h>
#ifdef __SSE2__
#include <emmintrin.h>
#endif

typedef uint8_t lanes __attribute__((vector_size(16)));

/// One bit for each lane that a comparison has set.
static inline uint64_t lane_bits(lanes flags) {
#ifdef __SSE2__
  return (uint64_t)_mm_movemask_epi8((__m128i)flags);
#else
  uint64_t words[2];
  memcpy(words, &flags, sizeof words);
  const uint64_t high_bits = 0x8080808080808080u, gather = 0x0002040810204081u;
  return (words[0] & high_bits) * gather >> 56 | (words[1] & high_bits) * gather >> 56 << 8;
#endif
}

/// Up to 16 bytes, followed by zeros. The loads overlap, so that none reads beyond the string.
static inline lanes load(const uint8_t *bytes, size_t count) {
  uint64_t low = 0, high = 0;
  if (count > 8) {
    memcpy(&low, bytes, 8);
    memcpy(&high, bytes + count - 8, 8);
    high >>= 8 * (16 - count);
  } else if (count >= 4) {
    uint32_t head, tail;
    memcpy(&head, bytes, 4);
    memcpy(&tail, bytes + count - 4, 4);
    low = head | (uint64_t)tail << 8 * (count - 4);
  } else {
    for (size_t index = 0; index < count; index++) low |= (uint64_t)bytes[index] << 8 * index;
  }
  typedef uint64_t words __attribute__((vector_size(16)));
  return (lanes)(words){low, high};
}

/// A token that reads one byte, and the `%` after it. The masks have all bits or none.
typedef struct {
  lanes letter;
  uint64_t takes_any_byte, precedes_any_text;
} step;

typedef struct {
  step steps[64];
  size_t step_count;
  uint64_t first_state;
  /// The least byte that makes a string undecided, and the bit that makes a capital a small letter.
  uint8_t least_refused, case_bit;
} program;

/// Bit `n` of the state says that the steps so far can match the first `n` bytes (Baeza-Yates and Gonnet 1992).
static inline __attribute__((always_inline)) int8_t match(weir_span span, const program *pattern, int parts) {
  lanes text[3];
  uint64_t refused = 0;
  for (int part = 0; part < parts; part++) {
    text[part] = load(span.bytes + 16 * part, part + 1 < parts ? 16 : span.length - 16 * part);
    refused |= lane_bits((lanes)(text[part] >= pattern->least_refused));
    text[part] |= (lanes)((lanes)(text[part] - 'A') < 26) & pattern->case_bit;
  }
  if (refused) return WEIR_UNDECIDED;
  uint64_t state = pattern->first_state;
  for (const step *next = pattern->steps, *end = next + pattern->step_count; next < end; next++) {
    uint64_t equal = next->takes_any_byte;
    for (int part = 0; part < parts; part++) equal |= lane_bits((lanes)(text[part] == next->letter)) << 16 * part;
    state = (state & equal) << 1;
    state |= -state & next->precedes_any_text;
  }
  return state >> span.length & 1;
}

void weir_match_wildcards(
    const weir_span *spans, size_t count, const int16_t *tokens, size_t token_count, bool ignores_case,
    int8_t *restrict flags) {
  program pattern;
  if (token_count > sizeof pattern.steps / sizeof(step)) {
    memset(flags, WEIR_UNDECIDED, count);
    return;
  }
  pattern.step_count = 0;
  pattern.first_state = 1;
  pattern.least_refused = 0xF4;
  pattern.case_bit = ignores_case ? 32 : 0;
  for (size_t index = 0; index < token_count; index++) {
    bool is_one = tokens[index] == WEIR_ONE_CHARACTER;
    if (is_one) pattern.least_refused = 0x80;
    if (tokens[index] != WEIR_ANY_TEXT) {
      pattern.steps[pattern.step_count++] = (step){(lanes){0} + (uint8_t)tokens[index], is_one ? UINT64_MAX : 0, 0};
    } else if (pattern.step_count == 0) {
      pattern.first_state = UINT64_MAX;
    } else {
      pattern.steps[pattern.step_count - 1].precedes_any_text = UINT64_MAX;
    }
  }
  for (size_t row = 0; row < count; row++) {
    weir_span span = spans[row];
    flags[row] = span.length <= 16   ? match(span, &pattern, 1)
                 : span.length <= 32 ? match(span, &pattern, 2)
                 : span.length <= 48 ? match(span, &pattern, 3)
                                     : WEIR_UNDECIDED;
  }
}
