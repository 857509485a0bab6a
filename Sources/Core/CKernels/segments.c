// Loops that encode, decode and reduce the blocks of segments.
#include "CKernels.h"
#include "clones.h"
#include <float.h>

typedef uint64_t four_words __attribute__((vector_size(32), aligned(8), may_alias));
typedef int64_t four_masks __attribute__((vector_size(32)));
typedef double four_doubles __attribute__((vector_size(32), aligned(8), may_alias));

/// Adding an integer below 2^51 to the bits of 1.5 * 2^52 converts it, with instructions that every vector unit has.
static const double bias = 0x1.8p52;

static inline uint64_t word_at(const void *bytes) {
  uint64_t word;
  memcpy(&word, bytes, 8);
  return word;
}

static inline double double_of(uint64_t word) {
  double number;
  memcpy(&number, &word, 8);
  return number;
}

WEIR_CLONES
void weir_unpack(const uint8_t *restrict packed, size_t bits, int64_t base, size_t count, int64_t *restrict target) {
  uint64_t mask = UINT64_MAX >> (64 - bits);
  size_t row = 0;
  // Eight codes end on a byte, so their offsets and shifts are the same in every group.
  const uint8_t *group = packed;
  if (bits <= 16) {
    // One word holds four codes.
    four_words first = {0, bits, 2 * bits, 3 * bits}, second = first + (4 * bits & 7);
    for (; row + 8 <= count; row += 8, group += bits) {
      uint64_t low = word_at(group), high = word_at(group + bits / 2);
      *(four_words *)(target + row) = ((four_words){low, low, low, low} >> first & mask) + (uint64_t)base;
      *(four_words *)(target + row + 4) = ((four_words){high, high, high, high} >> second & mask) + (uint64_t)base;
    }
  }
  for (; row + 8 <= count; row += 8, group += bits) {
#pragma clang loop unroll(full)
    for (size_t member = 0; member < 8; member++) {
      size_t bit = member * bits;
      target[row + member] = (word_at(group + bit / 8) >> bit % 8 & mask) + (uint64_t)base;
    }
  }
  for (; row < count; row++) target[row] = (word_at(packed + row * bits / 8) >> row * bits % 8 & mask) + (uint64_t)base;
}

WEIR_CLONES
void weir_fill_steps(int64_t before, int64_t step, size_t count, int64_t *target) {
  uint64_t value = before;
  for (size_t row = 0; row < count; row++) target[row] = value += (uint64_t)step;
}

static inline double number_of(uint64_t units, double power, bool is_float) {
  double number = (double_of(word_at(&bias) + units) - bias) / power;
  return is_float ? (double)(float)number : number;
}

WEIR_CLONES
void weir_units_to_numbers(int64_t *words, size_t count, double power, bool is_float) {
  const double null = -DBL_MAX;
  for (size_t row = 0; row < count; row++) {
    double number = number_of(words[row], power, is_float);
    words[row] = words[row] == INT64_MIN ? word_at(&null) : word_at(&number);
  }
}

WEIR_CLONES
size_t weir_numbers_to_units(const double *values, size_t count, double power, bool is_float, int64_t *restrict units) {
  size_t exceptions = 0;
  for (size_t row = 0; row < count; row++) {
    double value = values[row], scaled = value * power, biased = scaled + bias;
    uint64_t rounded = word_at(&biased) - word_at(&bias);
    double again = number_of(rounded, power, is_float);
    bool is_exact = (fabs(scaled) < 0x1p50) & (word_at(&again) == word_at(&value));
    units[row] = is_exact ? (int64_t)rounded : INT64_MIN;
    exceptions += !is_exact & (value != -DBL_MAX);
  }
  return exceptions;
}

WEIR_CLONES
weir_integer_range weir_range_of_integers(const int64_t *values, size_t count) {
  int64_t least = INT64_MAX, greatest = INT64_MIN;
  size_t missing = 0;
  for (size_t row = 0; row < count; row++) {
    int64_t value = values[row], high = value == INT64_MIN ? INT64_MAX : value;
    missing += value == INT64_MIN;
    least = high < least ? high : least;
    greatest = value > greatest ? value : greatest;
  }
  return (weir_integer_range){least, greatest, missing};
}

WEIR_CLONES
weir_integer_range weir_range_of_steps(const int64_t *values, size_t count) {
  int64_t least = INT64_MAX, greatest = 0;
  size_t missing = count > 0;
  for (size_t row = 1; row < count; row++) {
    int64_t step = (uint64_t)values[row] - (uint64_t)values[row - 1];
    bool is_step = (values[row] >= values[row - 1]) & (step >= 0);
    int64_t high = is_step ? step : INT64_MAX, low = is_step ? step : 0;
    missing += !is_step;
    least = high < least ? high : least;
    greatest = low > greatest ? low : greatest;
  }
  return (weir_integer_range){least, greatest, missing};
}

/// Maps the bits of doubles to integers in the same order, and back.
static inline int64_t ordered(int64_t bits) { return bits ^ (int64_t)((uint64_t)(bits >> 63) >> 1); }

WEIR_CLONES
weir_double_range weir_range_of_doubles(const double *values, size_t count) {
  const double infinity = INFINITY;
  const int64_t top = ordered(word_at(&infinity)), bottom = ~top;
  int64_t least = top, greatest = bottom;
  size_t missing = 0;
  for (size_t row = 0; row < count; row++) {
    double value = values[row];
    bool is_missing = (value == -DBL_MAX) | (value != value);
    int64_t key = ordered(word_at(&value)), high = is_missing ? top : key, low = is_missing ? bottom : key;
    missing += is_missing;
    least = high < least ? high : least;
    greatest = low > greatest ? low : greatest;
  }
  return (weir_double_range){double_of(ordered(least)), double_of(ordered(greatest)), missing};
}

WEIR_CLONES
size_t weir_add_up_exactly(const double *values, size_t chunks, double *highs, double *lows) {
  four_doubles high[2] = {0}, low[2] = {0};
  four_masks missing = {0};
  for (size_t chunk = 0; chunk < chunks; chunk++) {
#pragma clang loop unroll(full)
    for (size_t half = 0; half < 2; half++) {
      four_doubles given = *(const four_doubles *)(values + 8 * chunk + 4 * half);
      four_masks is_missing = (four_masks)((given == -DBL_MAX) | (given != given));
      four_doubles value = (four_doubles)((four_masks)given & ~is_missing);
      four_doubles sum = high[half] + value, part = sum - high[half];
      low[half] += (high[half] - (sum - part)) + (value - part);
      high[half] = sum;
      missing -= is_missing;
    }
  }
  memcpy(highs, high, sizeof high);
  memcpy(lows, low, sizeof low);
  return missing[0] + missing[1] + missing[2] + missing[3];
}
