#include "CKernels.h"
#include "clones.h"
#include "lanes.h"

/// Fewer numbers are added in their order.
enum { lanes_count_min = 32 };

WEIR_INLINE double dot(const double *x, const double *y, size_t count, double sum) {
  size_t row = 0;
  if (count >= lanes_count_min) {
    double4 sums[4] = {{0}};
    for (; row + 16 <= count; row += 16) {
      for (int part = 0; part < 4; part++) sums[part] += ((double4 *)(x + row))[part] * ((double4 *)(y + row))[part];
    }
    sum += total(sums);
  }
  for (; row < count; row++) sum += x[row] * y[row];
  return sum;
}

WEIR_CLONES
double weir_dot(const double *x, const double *y, size_t count, double sum) { return dot(x, y, count, sum); }

WEIR_CLONES
void weir_reflect(const double *restrict tail, size_t count, double factor, double *restrict column) {
  double product = dot(tail, column + 1, count, column[0]) * factor;
  column[0] -= product;
  for (size_t row = 0; row < count; row++) column[row + 1] -= tail[row] * product;
}
