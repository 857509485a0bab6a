#include "CKernels.h"
#include "clones.h"
#include <string.h>

/// The floor of `value / divisor` for integers below 2^50. Half a unit keeps the product away from all integers.
static inline __attribute__((always_inline)) double quotient(double value, double reciprocal) {
  const double rounder = 0x1.8p52;
  return ((value + 0.5) * reciprocal - 0.5 + rounder) - rounder;
}

WEIR_CLONES
bool weir_clock_part(
    const int64_t *values, size_t count, int64_t unit, int64_t turn, int32_t factor, int32_t *restrict parts) {
  const uint64_t exact = ((uint64_t)1 << 50) - 1;
  const double per_unit = 1.0 / (double)unit, per_turn = 1.0 / (double)turn, units_per_turn = (double)turn;
  // Timestamps in nanoseconds are refused before the loop.
  if (count > 0 && values[0] > (int64_t)exact) return false;
  uint64_t seen = 0;
  for (size_t row = 0; row < count; row++) {
    bool is_null = values[row] == INT64_MIN;
    seen |= is_null ? 0 : (uint64_t)values[row];
    // An integer in the mantissa of 2^52 is converted without the instructions of AVX-512.
    uint64_t bits = ((uint64_t)values[row] & exact) | 0x4330000000000000u;
    double value;
    memcpy(&value, &bits, sizeof value);
    double units = quotient(value - 0x1p52, per_unit);
    int32_t part = (int32_t)(units - quotient(units, per_turn) * units_per_turn) * factor;
    parts[row] = is_null ? INT32_MIN : part;
  }
  return seen <= exact;
}
