#include "CKernels.h"
#include "clones.h"
#include <float.h>

typedef uint64_t integer_sum __attribute__((may_alias));
typedef double double_sum __attribute__((may_alias));

// The loops read the columns themselves, so that waiting for memory overlaps with the additions.
#define WEIR_SUM(name, element, sum, is_present) \
  static inline void add_##name(weir_summand column, size_t row, size_t group, int64_t *target) { \
    element value = ((const element *)column.values)[row]; \
    if (__builtin_expect(is_present, 1)) \
      *(sum *)target += (sum)value; \
    else \
      column.missing[group]++; \
  } \
  static void sum_##name(const int32_t *groups, weir_summand x, weir_summand y, size_t count, int64_t *sums, \
                         size_t stride) { \
    if (y.values) { \
      _Pragma("clang loop unroll_count(4)") for (size_t row = 0; row < count; row++) { \
        size_t group = (uint32_t)groups[row]; \
        add_##name(x, row, group, sums + group * stride); \
        add_##name(y, row, group, sums + group * stride + 1); \
      } \
    } else { \
      _Pragma("clang loop unroll_count(4)") for (size_t row = 0; row < count; row++) { \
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

WEIR_COUNT_PRESENT(i32, int32_t, value != INT32_MIN)
WEIR_COUNT_PRESENT(i64, int64_t, value != INT64_MIN)
WEIR_COUNT_PRESENT(f64, double, (value != -DBL_MAX) & (value == value))

WEIR_CLONES
void weir_widen_i32_f64(const int32_t *values, size_t count, double *target) {
  for (size_t row = 0; row < count; row++) {
    double value = values[row];
    target[row] = value == INT32_MIN ? -DBL_MAX : value;
  }
}
