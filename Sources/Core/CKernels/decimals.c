#include "CKernels.h"
#include "nulls.h"

typedef __int128 int128;
typedef unsigned __int128 uint128;

#define INLINE static inline __attribute__((always_inline))
#define LARGEST ((int128)(~(uint128)0 >> 1))
#define NULL_DECIMAL (-LARGEST - 1)

static int128 power_of_ten(int exponent) {
  int128 power = 1;
  while (exponent-- > 0) power *= 10;
  return power;
}

INLINE bool is_narrow(int128 value) { return value == (int64_t)value; }
INLINE uint128 magnitude(int128 value) { return value < 0 ? -(uint128)value : (uint128)value; }

/// Reads an element, and returns false for null. The width is the same for all rows, so its branch is predicted.
INLINE bool load(weir_decimals column, size_t row, int128 *value) {
  const char *address = (const char *)column.values + row * column.step;
  if (column.width == 8) return (*value = *(const int64_t *)address) != INT64_MIN;
  if (column.width == 4) return (*value = *(const int32_t *)address) != INT32_MIN;
  if (column.width == 16) {
    memcpy(value, address, sizeof *value);
    return *value != NULL_DECIMAL;
  }
  if (column.width == 2) return (*value = *(const int16_t *)address) != INT16_MIN;
  return (*value = *(const int8_t *)address) != INT8_MIN;
}

INLINE void store(void *results, size_t width, size_t row, int128 value) {
  if (width == 8) ((int64_t *)results)[row] = (int64_t)value;
  else if (width == 4) ((int32_t *)results)[row] = (int32_t)value;
  else if (width == 16) memcpy((char *)results + row * sizeof value, &value, sizeof value);
  else if (width == 2) ((int16_t *)results)[row] = (int16_t)value;
  else ((int8_t *)results)[row] = (int8_t)value;
}

/// The largest value of a width. Its complement is null.
INLINE int128 largest_of(size_t width) { return LARGEST >> (128 - 8 * width); }

/// Returns false after an overflow.
INLINE bool multiply(int128 x, int128 y, int128 *product) {
  if (__builtin_expect(is_narrow(x) && is_narrow(y), true)) {
    *product = (int128)(int64_t)x * (int64_t)y;
    return true;
  }
  // The signed built-in may need a function that libgcc lacks.
  uint128 size;
  if (__builtin_mul_overflow(magnitude(x), magnitude(y), &size) || size > LARGEST) return false;
  *product = (x < 0) != (y < 0) ? -(int128)size : (int128)size;
  return true;
}

/// Rounds towards zero. Dividing integers below 2^53 as doubles gives the same quotient in a fraction of the time.
INLINE int128 divide(int128 x, int128 y) {
  if ((magnitude(x) | magnitude(y)) >> 53) return x / y;
  return (int64_t)((double)(int64_t)x / (double)(int64_t)y);
}

INLINE double to_double(int128 value) { return is_narrow(value) ? (double)(int64_t)value : (double)value; }

double weir_double_of_int128(uint64_t low, uint64_t high) { return to_double((int128)((uint128)high << 64 | low)); }

void weir_decimals_to_doubles(weir_decimals column, size_t start, size_t end, double divisor, double *results) {
  for (size_t row = start; row < end; row++) {
    int128 value;
    results[row] = load(column, row, &value) ? to_double(value) / divisor : NULL_DOUBLE;
  }
}

bool weir_rescale_decimals(
    weir_decimals column, size_t start, size_t end, int dropped_digits, weir_rounding rounding, weir_overflow overflow,
    void *results, size_t width) {
  const int128 unit = power_of_ten(dropped_digits), factor = power_of_ten(column.added_digits);
  const int128 largest = largest_of(width);
  // The remainders from which the quotient moves up or down.
  const int128 up = rounding == WEIR_NEAREST ? unit / 2 : rounding == WEIR_CEILING ? 1 : unit;
  const int128 down = rounding == WEIR_NEAREST ? -unit / 2 : rounding == WEIR_FLOOR ? -1 : -unit;
  for (size_t row = start; row < end; row++) {
    int128 value, result = ~largest;
    if (load(column, row, &value)) {
      if (dropped_digits > 0) {
        int128 whole = divide(value, unit), rest = value - whole * unit;
        value = whole + (rest >= up) - (rest <= down);
      }
      if (!multiply(value, factor, &result) || result > largest || result < -largest) {
        if (overflow == WEIR_FAIL) return false;
        result = overflow == WEIR_GIVE_NULL ? ~largest : value < 0 ? -largest : largest;
      }
    }
    store(results, width, row, result);
  }
  return true;
}

INLINE bool combine(weir_operation operation, int128 x, int128 y, int128 *result) {
  switch (operation) {
    case WEIR_ADD: return !__builtin_add_overflow(x, y, result);
    case WEIR_SUBTRACT: return !__builtin_sub_overflow(x, y, result);
    case WEIR_MULTIPLY: return multiply(x, y, result);
    case WEIR_DIVIDE: *result = divide(x, y); return true;
    case WEIR_MINIMUM: *result = x < y ? x : y; return true;
    case WEIR_MAXIMUM: *result = x > y ? x : y; return true;
    default: {
      int128 rest = x - divide(x, y) * y;
      *result = rest != 0 && (rest < 0) != (y < 0) ? rest + y : rest;
      return true;
    }
  }
}

INLINE bool combine_rows(
    weir_operation operation, bool scales, weir_decimals left, weir_decimals right, size_t start, size_t end,
    void *results, size_t width) {
  const int128 x_factor = power_of_ten(left.added_digits), y_factor = power_of_ten(right.added_digits);
  const int128 largest = largest_of(width);
  const bool divides = operation == WEIR_DIVIDE || operation == WEIR_MODULO;
  for (size_t row = start; row < end; row++) {
    int128 x, y, result = ~largest;
    const bool has_x = load(left, row, &x), has_y = load(right, row, &y);
    if (has_x != has_y && (operation == WEIR_MINIMUM || operation == WEIR_MAXIMUM)) {
      if (!multiply(has_x ? x : y, has_x ? x_factor : y_factor, &result)) return false;
      if (result > largest || result < -largest) return false;
    } else if (has_x && has_y && !(divides && y == 0)) {
      if (scales && !(multiply(x, x_factor, &x) && multiply(y, y_factor, &y))) return false;
      if (!combine(operation, x, y, &result) || result > largest || result < -largest) return false;
    }
    store(results, width, row, result);
  }
  return true;
}

bool weir_combine_decimals(
    weir_operation operation, weir_decimals left, weir_decimals right, size_t start, size_t end, void *results,
    size_t width) {
  const bool scales = left.added_digits > 0 || right.added_digits > 0;
  if (!scales && operation == WEIR_MULTIPLY) {
    return combine_rows(WEIR_MULTIPLY, false, left, right, start, end, results, width);
  }
  return combine_rows(operation, scales, left, right, start, end, results, width);
}

void weir_compare_decimals(
    weir_decimals left, weir_decimals right, size_t start, size_t end, const int8_t *answers, int8_t *results) {
  const int128 x_factor = power_of_ten(left.added_digits), y_factor = power_of_ten(right.added_digits);
  for (size_t row = start; row < end; row++) {
    int128 x, y;
    const bool has_x = load(left, row, &x), has_y = load(right, row, &y);
    int order = has_x - has_y;
    if (has_x && has_y) {
      // Only one side gets more digits. If they do not fit, it is the one further from zero.
      const int x_sign = x < 0 ? -1 : 1, y_sign = y < 0 ? -1 : 1;
      if (left.added_digits > 0 && !multiply(x, x_factor, &x)) {
        order = x_sign;
      } else if (right.added_digits > 0 && !multiply(y, y_factor, &y)) {
        order = -y_sign;
      } else {
        order = (x > y) - (x < y);
      }
    }
    results[row] = answers[order + 1];
  }
}
