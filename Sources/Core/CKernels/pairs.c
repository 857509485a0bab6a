#include "CKernels.h"
#include "clones.h"
#include "nulls.h"

// One loop for each side that can stand for all rows: a test inside of the loop would keep the compiler from computing
// several rows at a time. Conditions are joined by `|` instead of `||` for the same reason.
#define ROWS(element, x_of_row, y_of_row, expression) \
  for (size_t row = 0; row < count; row++) { \
    element x = x_of_row, y = y_of_row; \
    results[row] = (expression); \
  }

// `place` is for attributes of the function, such as WEIR_CLONES.
#define PAIRS(place, name, element, result, expression) \
  place static void name( \
      const void *left_rows, bool left_is_one, const void *right_rows, bool right_is_one, void *result_rows, size_t count) { \
    const element *left = left_rows, *right = right_rows; \
    result *restrict results = result_rows; \
    if (right_is_one) { \
      const element one = *right; \
      ROWS(element, left[row], one, expression) \
    } else if (left_is_one) { \
      const element one = *left; \
      ROWS(element, one, right[row], expression) \
    } else { \
      ROWS(element, left[row], right[row], expression) \
    } \
  }

#define EITHER_NULL(null) ((x == null) | (y == null))

#define COMPARISONS(place, type, element) \
  PAIRS(place, less_##type, element, int8_t, x < y) \
  PAIRS(place, less_or_equal_##type, element, int8_t, x <= y) \
  PAIRS(place, equal_##type, element, int8_t, x == y) \
  PAIRS(place, greater_##type, element, int8_t, x > y) \
  PAIRS(place, greater_or_equal_##type, element, int8_t, x >= y) \
  PAIRS(place, not_equal_##type, element, int8_t, x != y)

// Null and NaN are equal, and less than minus infinity. Beside a single number above null, as in most filters, `usual`
// gives the same answers with one comparison. It also does for two columns of finite numbers, which a finite sum of
// their products proves. From the first block that fails this test, the rows take `expression`.
#define FLOAT_COMPARISON(place, name, element, null, usual, expression) \
  place static void name( \
      const void *left_rows, bool left_is_one, const void *right_rows, bool right_is_one, void *result_rows, \
      size_t count) { \
    const element *left = left_rows, *right = right_rows; \
    int8_t *restrict results = result_rows; \
    if (right_is_one) { \
      const element one = *right; \
      if (one > null) { \
        ROWS(element, left[row], one, usual) \
      } else { \
        ROWS(element, left[row], one, expression) \
      } \
    } else if (left_is_one) { \
      const element one = *left; \
      ROWS(element, one, right[row], expression) \
    } else { \
      for (; count >= checked_rows; count -= checked_rows) { \
        element products = 0; \
        _Pragma("clang loop unroll(disable) interleave_count(4)") \
        for (size_t row = 0; row < checked_rows; row++) { \
          _Pragma("clang fp reassociate(on) contract(fast)") \
          element x = left[row], y = right[row]; \
          results[row] = (usual); \
          products += x * y; \
        } \
        if (!isfinite(products)) break; \
        left += checked_rows; \
        right += checked_rows; \
        results += checked_rows; \
      } \
      ROWS(element, left[row], right[row], expression) \
    } \
  }

enum { checked_rows = 512 };

#define LESS(x, y, null) (IS_PRESENT(y, null) & ((!IS_PRESENT(x, null)) | (x < y)))
#define DIFFERENT(null) ((x != y) & (IS_PRESENT(x, null) | IS_PRESENT(y, null)))

#define FLOAT_COMPARISONS(place, element, null) \
  FLOAT_COMPARISON(place, less_##element, element, null, !(x >= y), LESS(x, y, null)) \
  FLOAT_COMPARISON(place, less_or_equal_##element, element, null, !(x > y), !LESS(y, x, null)) \
  FLOAT_COMPARISON(place, equal_##element, element, null, x == y, !DIFFERENT(null)) \
  FLOAT_COMPARISON(place, greater_##element, element, null, x > y, LESS(y, x, null)) \
  FLOAT_COMPARISON(place, greater_or_equal_##element, element, null, x >= y, !LESS(x, y, null)) \
  FLOAT_COMPARISON(place, not_equal_##element, element, null, x != y, DIFFERENT(null))

#define ARITHMETIC(place, element, null) \
  PAIRS(place, add_##element, element, element, EITHER_NULL(null) ? null : x + y) \
  PAIRS(place, subtract_##element, element, element, EITHER_NULL(null) ? null : x - y) \
  PAIRS(place, multiply_##element, element, element, EITHER_NULL(null) ? null : x * y)

static _Thread_local size_t overflow_count;

size_t weir_overflow_count(void) { return overflow_count; }

// The loop also unites the bits of the magnitudes of each side, which bounds them. Null adds only the sign bit.
#define BOUNDED_ROWS(element, null, wrapping, sign, x_of_row, y_of_row) \
  for (size_t row = 0; row < count; row++) { \
    element x = x_of_row, y = y_of_row; \
    results[row] = EITHER_NULL(null) ? null : (element)((wrapping)x sign (wrapping)y); \
    x_bits |= x < 0 ? -(wrapping)x : (wrapping)x; \
    y_bits |= y < 0 ? -(wrapping)y : (wrapping)y; \
  }

// `wrapping` is the unsigned type, which wraps around where a signed one is undefined. The rows are tested one by one
// only if the bounds of the two sides overflow. A result that equals null has overflowed too.
#define WRAPPING(place, name, element, null, wrapping, sign, overflows, bounds_overflow) \
  place static void name( \
      const void *left_rows, bool left_is_one, const void *right_rows, bool right_is_one, void *result_rows, \
      size_t count) { \
    const element *left = left_rows, *right = right_rows; \
    element *restrict results = result_rows, exact; \
    wrapping x_bits = 0, y_bits = 0; \
    if (right_is_one) { \
      const element one = *right; \
      BOUNDED_ROWS(element, null, wrapping, sign, left[row], one) \
    } else if (left_is_one) { \
      const element one = *left; \
      BOUNDED_ROWS(element, null, wrapping, sign, one, right[row]) \
    } else { \
      BOUNDED_ROWS(element, null, wrapping, sign, left[row], right[row]) \
    } \
    if (!bounds_overflow((element)(x_bits & ~null), (element)(y_bits & ~null), &exact)) return; \
    for (size_t row = 0; row < count; row++) { \
      element x = left[left_is_one ? 0 : row], y = right[right_is_one ? 0 : row]; \
      if ((overflows(x, y, &exact) || exact == null) && !EITHER_NULL(null)) { \
        overflow_count++; \
        return; \
      } \
    } \
  }

#define INTEGER_ARITHMETIC(place, type, element, null, wrapping) \
  WRAPPING(place, add_##type, element, null, wrapping, +, __builtin_add_overflow, __builtin_add_overflow) \
  WRAPPING(place, subtract_##type, element, null, wrapping, -, __builtin_sub_overflow, __builtin_add_overflow) \
  WRAPPING(place, multiply_##type, element, null, wrapping, *, __builtin_mul_overflow, __builtin_mul_overflow)

// Quotients are rounded towards minus infinity. Null is the smallest integer: without it, no quotient overflows.
#define INTEGERS(type, element, null, wrapping) \
  static inline element floor_quotient_##type(element x, element y) { \
    if (EITHER_NULL(null) | (y == 0)) return null; \
    element quotient = x / y, remainder = x % y; \
    return remainder != 0 && (remainder ^ y) < 0 ? quotient - 1 : quotient; \
  } \
  static inline element floor_remainder_##type(element x, element y) { \
    if (EITHER_NULL(null) | (y == 0)) return null; \
    element remainder = x % y; \
    return remainder != 0 && (remainder ^ y) < 0 ? remainder + y : remainder; \
  } \
  PAIRS(, minimum_##type, element, element, x == null ? y : y == null ? x : x < y ? x : y) \
  PAIRS(, maximum_##type, element, element, x > y ? x : y) \
  PAIRS(, divide_##type, element, element, floor_quotient_##type(x, y)) \
  PAIRS(, modulo_##type, element, element, floor_remainder_##type(x, y)) \
  PAIRS(, and_##type, element, element, EITHER_NULL(null) ? null : (element)(x & y)) \
  PAIRS(, or_##type, element, element, EITHER_NULL(null) ? null : (element)(x | y)) \
  PAIRS(, xor_##type, element, element, EITHER_NULL(null) ? null : (element)(x ^ y)) \
  PAIRS(, shift_left_##type, element, element, \
    EITHER_NULL(null) ? null : y < 0 || y >= 8 * (int)sizeof x ? 0 : (element)((wrapping)x << y)) \
  PAIRS(, shift_right_##type, element, element, \
    EITHER_NULL(null) ? null : y < 0 || y >= 8 * (int)sizeof x ? 0 : (element)((wrapping)x >> y))

#define FLOATS(place, type, element, null, remainder_of) \
  static inline element floor_remainder_##type(element x, element y) { \
    if (EITHER_NULL(null) | (y == 0)) return null; \
    element remainder = remainder_of(x, y); \
    return remainder != 0 && (remainder < 0) != (y < 0) ? remainder + y : remainder; \
  } \
  PAIRS(place, minimum_##type, element, element, (IS_PRESENT(x, null) & ((!IS_PRESENT(y, null)) | (x < y))) ? x : y) \
  PAIRS(place, maximum_##type, element, element, LESS(y, x, null) ? x : y) \
  PAIRS(place, divide_##type, element, element, (EITHER_NULL(null) | (y == 0)) ? null : x / y) \
  PAIRS(, modulo_##type, element, element, floor_remainder_##type(x, y))

COMPARISONS(, int8, int8_t)
COMPARISONS(WEIR_CLONES, int16, int16_t)
COMPARISONS(WEIR_CLONES, int32, int32_t)
COMPARISONS(WEIR_CLONES, int64, int64_t)
FLOAT_COMPARISONS(WEIR_CLONES, float, -FLT_MAX)
FLOAT_COMPARISONS(WEIR_CLONES, double, -DBL_MAX)
INTEGER_ARITHMETIC(, int8, int8_t, INT8_MIN, uint8_t)
INTEGER_ARITHMETIC(, int16, int16_t, INT16_MIN, uint16_t)
INTEGER_ARITHMETIC(WEIR_CLONES, int32, int32_t, INT32_MIN, uint32_t)
INTEGER_ARITHMETIC(WEIR_CLONES, int64, int64_t, INT64_MIN, uint64_t)
ARITHMETIC(, float, -FLT_MAX)
ARITHMETIC(WEIR_CLONES, double, -DBL_MAX)
INTEGERS(int8, int8_t, INT8_MIN, uint8_t)
INTEGERS(int16, int16_t, INT16_MIN, uint16_t)
INTEGERS(int32, int32_t, INT32_MIN, uint32_t)
INTEGERS(int64, int64_t, INT64_MIN, uint64_t)
FLOATS(WEIR_CLONES, float, float, -FLT_MAX, fmodf)
FLOATS(WEIR_CLONES, double, double, -DBL_MAX, fmod)

#define FOR_INTEGERS(name) {name##_int8, name##_int16, name##_int32, name##_int64}
#define FOR_NUMBERS(name) {name##_int8, name##_int16, name##_int32, name##_int64, name##_float, name##_double}

static const weir_pairs loops[WEIR_OPERATION_COUNT][WEIR_ELEMENT_COUNT] = {
  [WEIR_ADD] = FOR_NUMBERS(add),
  [WEIR_SUBTRACT] = FOR_NUMBERS(subtract),
  [WEIR_MULTIPLY] = FOR_NUMBERS(multiply),
  [WEIR_DIVIDE] = FOR_NUMBERS(divide),
  [WEIR_MODULO] = FOR_NUMBERS(modulo),
  [WEIR_MINIMUM] = FOR_NUMBERS(minimum),
  [WEIR_MAXIMUM] = FOR_NUMBERS(maximum),
  [WEIR_POWER] = {[WEIR_DOUBLE] = weir_powers},
  [WEIR_LESS] = FOR_NUMBERS(less),
  [WEIR_LESS_OR_EQUAL] = FOR_NUMBERS(less_or_equal),
  [WEIR_EQUAL] = FOR_NUMBERS(equal),
  [WEIR_GREATER] = FOR_NUMBERS(greater),
  [WEIR_GREATER_OR_EQUAL] = FOR_NUMBERS(greater_or_equal),
  [WEIR_NOT_EQUAL] = FOR_NUMBERS(not_equal),
  [WEIR_AND] = FOR_INTEGERS(and),
  [WEIR_OR] = FOR_INTEGERS(or),
  [WEIR_XOR] = FOR_INTEGERS(xor),
  [WEIR_SHIFT_LEFT] = FOR_INTEGERS(shift_left),
  [WEIR_SHIFT_RIGHT] = FOR_INTEGERS(shift_right),
};

weir_pairs weir_pairs_for(weir_operation operation, weir_element element) { return loops[operation][element]; }
