#include "CKernels.h"
#include "clones.h"
#include <float.h>

typedef uint64_t integer_sum __attribute__((may_alias));
typedef double double_sum __attribute__((may_alias));

/// Whether the first rows have few changes of the group, as sorted rows have.
static inline bool begins_with_runs(const int32_t *groups, size_t count) {
  if (count < 64) return false;
  int changes = 0;
  for (size_t row = 1; row < 64; row++) changes += groups[row] != groups[row - 1];
  return changes <= 3;
}

// The loops read the columns themselves, so that waiting for memory overlaps with the additions.
// A run of one group is added in a register, in the same order: each addition would else wait for the last store.
#define WEIR_SUM(name, element, sum, is_present) \
  static inline void add_##name(weir_summand column, size_t row, size_t group, int64_t *target) { \
    element value = ((const element *)column.values)[row]; \
    if (__builtin_expect(is_present, 1)) \
      *(sum *)target += (sum)value; \
    else \
      column.missing[group]++; \
  } \
  static inline void add_run_##name(weir_summand column, size_t row, size_t end, size_t group, int64_t *target) { \
    sum total = *(sum *)target; \
    for (; row < end; row++) { \
      element value = ((const element *)column.values)[row]; \
      if (__builtin_expect(is_present, 1)) \
        total += (sum)value; \
      else \
        column.missing[group]++; \
    } \
    *(sum *)target = total; \
  } \
  static void sum_##name(const int32_t *groups, weir_summand x, weir_summand y, size_t count, int64_t *sums, \
                         size_t stride) { \
    size_t first = 0; \
    while (begins_with_runs(groups + first, count - first)) { \
      for (size_t limit = count - first > 1024 ? first + 1024 : count; first < limit;) { \
        size_t group = (uint32_t)groups[first], end = first + 1; \
        while (end < limit && groups[end] == groups[first]) end++; \
        add_run_##name(x, first, end, group, sums + group * stride); \
        if (y.values) \
          add_run_##name(y, first, end, group, sums + group * stride + 1); \
        else \
          sums[group * stride + 1] += end - first; \
        first = end; \
      } \
    } \
    if (y.values) { \
      _Pragma("clang loop unroll_count(4)") for (size_t row = first; row < count; row++) { \
        size_t group = (uint32_t)groups[row]; \
        add_##name(x, row, group, sums + group * stride); \
        add_##name(y, row, group, sums + group * stride + 1); \
      } \
    } else { \
      _Pragma("clang loop unroll_count(4)") for (size_t row = first; row < count; row++) { \
        size_t group = (uint32_t)groups[row]; \
        add_##name(x, row, group, sums + group * stride); \
        sums[group * stride + 1]++; \
      } \
    } \
  }

WEIR_SUM(i8, int8_t, integer_sum, value != INT8_MIN)
WEIR_SUM(i16, int16_t, integer_sum, value != INT16_MIN)
WEIR_SUM(i32, int32_t, integer_sum, value != INT32_MIN)
WEIR_SUM(i64, int64_t, integer_sum, value != INT64_MIN)
WEIR_SUM(f64, double, double_sum, islessgreater(value, -DBL_MAX))

void weir_sum_by_group(weir_element element, const int32_t *groups, weir_summand x, weir_summand y, size_t count,
                       int64_t *sums, size_t stride) {
  switch (element) {
  case WEIR_INT8: sum_i8(groups, x, y, count, sums, stride); break;
  case WEIR_INT16: sum_i16(groups, x, y, count, sums, stride); break;
  case WEIR_INT32: sum_i32(groups, x, y, count, sums, stride); break;
  case WEIR_INT64: sum_i64(groups, x, y, count, sums, stride); break;
  default: sum_f64(groups, x, y, count, sums, stride);
  }
}

#define WEIR_EXTREMES(name, element, lowest_of_all, highest_of_all) \
  WEIR_CLONES \
  void weir_extremes_##name(const element *values, size_t count, element *lowest, element *highest) { \
    element low = highest_of_all, high = lowest_of_all; \
    for (size_t row = 0; row < count; row++) { \
      low = values[row] < low ? values[row] : low; \
      high = values[row] > high ? values[row] : high; \
    } \
    *lowest = low; \
    *highest = high; \
  }

WEIR_EXTREMES(i32, int32_t, INT32_MIN, INT32_MAX)
WEIR_EXTREMES(i64, int64_t, INT64_MIN, INT64_MAX)

#define WEIR_COUNT_PRESENT(name, element, is_present) \
  WEIR_CLONES \
  size_t weir_count_present_##name(const element *values, size_t count) { \
    size_t present = 0; \
    for (size_t row = 0; row < count; row++) { \
      element value = values[row]; \
      present += is_present; \
    } \
    return present; \
  }

WEIR_COUNT_PRESENT(i16, int16_t, value != INT16_MIN)
WEIR_COUNT_PRESENT(i32, int32_t, value != INT32_MIN)
WEIR_COUNT_PRESENT(i64, int64_t, value != INT64_MIN)
WEIR_COUNT_PRESENT(f64, double, (value != -DBL_MAX) & (value == value))

// Nulls are added like other values, and taken out at the end. Narrow sums of a block fill a vector with more rows.
#define WEIR_TOTAL(name, element, null, narrow_sum) \
  WEIR_CLONES static weir_total total_##name(const element *values, size_t count) { \
    uint64_t sum = 0, missing = 0; \
    for (size_t first = 0; first < count; first += 16384) { \
      narrow_sum own_sum = 0, own_missing = 0; \
      for (size_t row = first, end = count - first < 16384 ? count : first + 16384; row < end; row++) { \
        own_sum += values[row]; \
        own_missing += values[row] == null; \
      } \
      sum += (uint64_t)own_sum; \
      missing += (uint64_t)own_missing; \
    } \
    return (weir_total){(int64_t)(sum - missing * (uint64_t)null), count - missing}; \
  }

WEIR_TOTAL(i8, int8_t, INT8_MIN, int32_t)
WEIR_TOTAL(i16, int16_t, INT16_MIN, int32_t)
WEIR_TOTAL(i32, int32_t, INT32_MIN, int64_t)
WEIR_TOTAL(i64, int64_t, INT64_MIN, uint64_t)

weir_total weir_total_of_integers(const void *values, size_t width, size_t count) {
  switch (width) {
  case 1: return total_i8(values, count);
  case 2: return total_i16(values, count);
  case 4: return total_i32(values, count);
  default: return total_i64(values, count);
  }
}

WEIR_CLONES
void weir_narrow_i64_i32(const int64_t *restrict values, size_t count, int32_t *restrict target) {
  for (size_t row = 0; row < count; row++) {
    int32_t cut = (int32_t)values[row];
    target[row] = cut == values[row] ? cut : INT32_MIN;
  }
}

#define WEIR_ROUND(step) \
  for (size_t row = 0; row < count; row++) { \
    bool fits = __builtin_fabs(values[row]) < 9.2e18; \
    double value = fits ? values[row] : 0; \
    int64_t whole = (int64_t)value; \
    double rest = value - (double)whole; \
    target[row] = fits ? whole + (step) : INT64_MIN; \
  }

// The truncated value is corrected: without SSE4.1, `floor` is a call into the C library.
WEIR_CLONES
void weir_round_f64_i64(const double *restrict values, size_t count, int direction, int64_t *restrict target) {
  if (direction < 0) {
    WEIR_ROUND(-(rest < 0))
  } else if (direction > 0) {
    WEIR_ROUND(rest > 0)
  } else {
    WEIR_ROUND((rest >= 0.5) - (rest <= -0.5))
  }
}

WEIR_CLONES
void weir_widen_i32_f64(const int32_t *values, size_t count, double *target) {
  for (size_t row = 0; row < count; row++) {
    double value = values[row];
    target[row] = value == INT32_MIN ? -DBL_MAX : value;
  }
}
