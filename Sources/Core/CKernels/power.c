// Powers, exponentials and roots of several numbers at a time, with the bits that the C library gives.
//
// Pairs of doubles (Dekker 1971) give a result within 0.035 units of the last place, and glibc rounds one that is
// within 0.02. So both round alike unless the result is nearly halfway between two doubles (Ziv 1991). The library
// computes those results, one in nine, and all that are out of the usual range.
#include "CKernels.h"
#include "clones.h"
#include "lanes.h"
#include <float.h>

#define NULL_DOUBLE (-DBL_MAX)

/// Pairs need a fused multiply-add, and only the error of glibc is known.
#if defined(__x86_64__) && defined(__GLIBC__)
#define WITH_FMA __attribute__((target("avx2,fma")))
#define USES_PAIRS (__builtin_cpu_supports("avx2") && __builtin_cpu_supports("fma"))
#else
#define WITH_FMA
#define USES_PAIRS false
#endif

/// The number `high + low`, where `low` is far smaller.
typedef struct {
  double high, low;
} pair;

static const double log2_high = 0x1.62e42fefa3800p-1, log2_low = 0x1.ef35793c76730p-45;
/// An integer below 2^51 that is added to this number is in the low bits of the sum.
static const double integer_shift = 0x1.8p52;
/// Rows that go through one step together. A loop over both steps would wait for its long chain of results.
enum { block_rows = 64 };

/// The exact sum, where `large` has no smaller exponent than `small`, or is zero.
WEIR_INLINE pair sum(double large, double small) {
  double high = large + small;
  return (pair){high, small - (high - large)};
}

WITH_FMA WEIR_INLINE pair product(pair x, double y) {
  double high = x.high * y;
  return (pair){high, fma(x.low, y, fma(x.high, y, -high))};
}

/// The logarithm of a normal positive number to 64 bits, by the series of log.c.
WITH_FMA WEIR_INLINE pair logarithm(double x) {
  const uint64_t root_half = 0x3fe6a09e667f3bcd;
  uint64_t shifted = bits_of(x) + (0x3ff0000000000000 - root_half);
  double f = from_bits((shifted & 0x000fffffffffffff) + root_half) - 1;
  double k = from_bits(bits_of(integer_shift) + (shifted >> 52)) - (integer_shift + 1023);
  pair divisor = sum(2, f);
  double inverse = 1 / divisor.high, s = f * inverse;
  double s_low = fma(-s, divisor.low, fma(-s, divisor.high, f)) * inverse;
  pair square = product((pair){s, 0}, s), cube = product(square, s);
  pair third = product(cube, 2.0 / 3);
  double z = square.high, zz = z * z;
  double even = fma(fma(fma(fma(fma(2.0 / 25, zz, 2.0 / 21), zz, 2.0 / 17), zz, 2.0 / 13), zz, 2.0 / 9), zz, 2.0 / 5);
  double odd = fma(fma(fma(fma(2.0 / 23, zz, 2.0 / 19), zz, 2.0 / 15), zz, 2.0 / 11), zz, 2.0 / 7);
  // The constant is the rounding error of 2 / 3. The derivative of the series takes in the low part of s.
  double rest = fma(cube.high, fma(fma(odd, z, even), z, 0x1.5555555555555p-55), third.low);
  rest = fma(2 * s_low, 1 + (z + zz), rest);
  pair series = sum(2 * s, third.high), all = sum(k * log2_high, series.high);
  return sum(all.high, all.low + fma(k, log2_low, series.low + rest));
}

/// e to the power of a number; NaN where the library has to compute it.
WITH_FMA WEIR_INLINE double exponential(pair x) {
  double shifted = fma(x.high, 0x1.71547652b82fep0, integer_shift), k = shifted - integer_shift;
  pair reduced = sum(fma(-k, log2_high, x.high), fma(-k, log2_low, x.low));
  double r = reduced.high;
  pair half = product((pair){r, 0}, 0.5 * r);
  double z = 2 * half.high;
  double even = fma(fma(fma(1.0 / 6227020800, z, 1.0 / 39916800), z, 1.0 / 362880), z, 1.0 / 5040);
  double odd = fma(fma(fma(1.0 / 87178291200, z, 1.0 / 479001600), z, 1.0 / 3628800), z, 1.0 / 40320);
  even = fma(fma(even, z, 1.0 / 120), z, 1.0 / 6);
  odd = fma(fma(odd, z, 1.0 / 720), z, 1.0 / 24);
  pair linear = sum(1, r), all = sum(linear.high, half.high);
  double rest = fma(fma(odd, r, even), z * r, fma(reduced.low, all.high, linear.low + all.low + half.low));
  pair value = sum(all.high, rest);
  bool is_certain = (fma(value.low, 1.125, value.high) == value.high) & (fabs(x.high) < 200);
  return is_certain ? from_bits(bits_of(value.high) + (bits_of(shifted) << 52)) : NAN;
}

WITH_FMA static void power_of_block(const double *x, const double *y, double *restrict results, size_t count) {
  double highs[block_rows], lows[block_rows];
  for (size_t row = 0; row < count; row++) {
    double magnitude = fabs(x[row]);
    bool is_real = (x[row] > 0) | (y[row] + integer_shift - integer_shift == y[row]);
    bool is_usual = is_real & (magnitude >= DBL_MIN) & (magnitude < DBL_MAX) & (fabs(y[row]) <= 64);
    pair exponent = product(logarithm(magnitude), y[row]);
    highs[row] = is_usual ? exponent.high : NAN;
    lows[row] = exponent.low;
  }
  for (size_t row = 0; row < count; row++) {
    uint64_t sign = bits_of(x[row]) & bits_of(y[row] + integer_shift) << 63;
    results[row] = from_bits(bits_of(exponential((pair){highs[row], lows[row]})) | sign);
  }
}

WITH_FMA static void exponential_of_block(const double *values, double *restrict results, size_t count) {
  for (size_t row = 0; row < count; row++) results[row] = exponential((pair){values[row], 0});
}

/// Lists the rows of a block that have no result yet.
WEIR_INLINE size_t open_rows(const double *results, size_t count, uint8_t *rows) {
  size_t found = 0;
  bool uses_pairs = USES_PAIRS;
  for (size_t row = 0; row < count; row++) {
    rows[found] = (uint8_t)row;
    found += !uses_pairs || isnan(results[row]);
  }
  return found;
}

WEIR_CLONES static void square_or_root(const double *x, bool is_root, double *restrict results, size_t count) {
  for (size_t row = 0; row < count; row++) {
    double value = is_root ? (x[row] == -INFINITY ? INFINITY : ROOT(x[row] + 0.0)) : x[row] * x[row];
    results[row] = (x[row] == NULL_DOUBLE) | isnan(value) ? NULL_DOUBLE : value;
  }
}

void weir_powers(const void *left, bool left_is_one, const void *right, bool right_is_one, void *all, size_t count) {
  const double *bases = left, *exponents = right;
  if (right_is_one && !left_is_one && (*exponents == 2 || *exponents == 0.5))
    return square_or_root(bases, *exponents == 0.5, all, count);
  double same_bases[block_rows], same_exponents[block_rows];
  for (size_t row = 0; row < block_rows && row < count; row++) {
    same_bases[row] = *bases;
    same_exponents[row] = *exponents;
  }
  for (size_t first = 0; first < count; first += block_rows) {
    size_t rows = count - first < block_rows ? count - first : block_rows;
    const double *x = left_is_one ? same_bases : bases + first, *y = right_is_one ? same_exponents : exponents + first;
    double *results = (double *)all + first;
    if (USES_PAIRS) power_of_block(x, y, results, rows);
    uint8_t open[block_rows];
    for (size_t index = open_rows(results, rows, open); index-- > 0;) {
      size_t row = open[index];
      double value = x[row] == NULL_DOUBLE || y[row] == NULL_DOUBLE ? NAN : weir_power(x[row], y[row]);
      results[row] = isnan(value) ? NULL_DOUBLE : value;
    }
  }
}

void weir_exponentials(const double *values, double *results, size_t count) {
  for (size_t first = 0; first < count; first += block_rows) {
    size_t rows = count - first < block_rows ? count - first : block_rows;
    if (USES_PAIRS) exponential_of_block(values + first, results + first, rows);
    uint8_t open[block_rows];
    for (size_t index = open_rows(results + first, rows, open); index-- > 0;) {
      size_t row = first + open[index];
      double value = values[row] == NULL_DOUBLE ? NAN : exp(values[row]);
      results[row] = isfinite(value) ? value : NULL_DOUBLE;
    }
  }
}

WEIR_CLONES void weir_roots(const double *values, double *results, size_t count) {
  for (size_t row = 0; row < count; row++) {
    double root = ROOT(values[row]);
    results[row] = root <= DBL_MAX ? root : NULL_DOUBLE;
  }
}
