#pragma once
// Vectors of a fixed number of lanes, for kernels whose results must not depend on the instruction set.
#include <stdint.h>
#include <string.h>

// A fused multiply-add rounds once, and only some processors have it.
#pragma STDC FP_CONTRACT OFF

#define WEIR_INLINE static inline __attribute__((always_inline))

typedef double double4 __attribute__((vector_size(32), aligned(8), may_alias));
typedef int64_t mask4 __attribute__((vector_size(32), aligned(8), may_alias));

WEIR_INLINE uint64_t bits_of(double value) {
  uint64_t bits;
  memcpy(&bits, &value, sizeof bits);
  return bits;
}

WEIR_INLINE double from_bits(uint64_t bits) {
  double value;
  memcpy(&value, &bits, sizeof value);
  return value;
}

/// The root without `errno`, which keeps a loop from being vectorized.
#if __has_builtin(__builtin_elementwise_sqrt)
#define ROOT __builtin_elementwise_sqrt
#else
#define ROOT sqrt
#endif

/// Exchanges the rows and columns of four vectors.
WEIR_INLINE void transpose(double4 tile[4]) {
  double4 even01 = __builtin_shufflevector(tile[0], tile[1], 0, 4, 2, 6);
  double4 odd01 = __builtin_shufflevector(tile[0], tile[1], 1, 5, 3, 7);
  double4 even23 = __builtin_shufflevector(tile[2], tile[3], 0, 4, 2, 6);
  double4 odd23 = __builtin_shufflevector(tile[2], tile[3], 1, 5, 3, 7);
  tile[0] = __builtin_shufflevector(even01, even23, 0, 1, 4, 5);
  tile[1] = __builtin_shufflevector(odd01, odd23, 0, 1, 4, 5);
  tile[2] = __builtin_shufflevector(even01, even23, 2, 3, 6, 7);
  tile[3] = __builtin_shufflevector(odd01, odd23, 2, 3, 6, 7);
}

/// The sum of all lanes of four vectors.
WEIR_INLINE double total(const double4 sums[4]) {
  double4 sum = (sums[0] + sums[1]) + (sums[2] + sums[3]);
  return (sum[0] + sum[2]) + (sum[1] + sum[3]);
}
