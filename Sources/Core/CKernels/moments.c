// Variances and regressions of windows. A lane takes a block of `slideRows` in Swift, and adds the same numbers in the
// same order, so both give the same bits.
#include "CKernels.h"
#include "clones.h"
#include "lanes.h"
#include "nulls.h"

#define CHOOSE(mask, chosen, other) ((double4)(((mask4)(mask) & (mask4)(chosen)) | (~(mask4)(mask) & (mask4)(other))))
#define ALL(value) ((double4){value, value, value, value})
#define OR_NULL(value) CHOOSE((double4)((mask4)(value) & INT64_MAX) <= DBL_MAX, value, ALL(NULL_DOUBLE))
#define AT_LEAST_ZERO(value) CHOOSE((value) <= 0, ALL(0), value)
#define GATHER(values, turns, offset) \
  ((double4){values[turns[0] + offset], values[turns[1] + offset], values[turns[2] + offset], \
             values[turns[3] + offset]})

/// The fields of `WindowPairMoments`.
typedef struct {
  double4 count, x, y, xx, yy, xy;
} moments;

WEIR_INLINE void add(moments *sums, const double *x, const double *y, const size_t *turns, size_t offset) {
  double4 own_x = GATHER(x, turns, offset), own_y = GATHER(y, turns, offset);
  mask4 is_present = (mask4)HAS_VALUE(own_x) & (mask4)HAS_VALUE(own_y);
  double4 dx = (double4)((mask4)(own_x - GATHER(x, turns, 0)) & is_present);
  double4 dy = (double4)((mask4)(own_y - GATHER(y, turns, 0)) & is_present);
  sums->count += (double4)((mask4)ALL(1) & is_present);
  sums->x += dx;
  sums->y += dy;
  sums->xx += dx * dx;
  sums->yy += dy * dy;
  sums->xy += dx * dy;
}

/// Four blocks, which begin at the rows `turns`.
WEIR_INLINE void slide(
    weir_moment_kind kind, const double *restrict x, const double *restrict y, const size_t *restrict turns,
    size_t length, double least, double *restrict results, moments *restrict tails) {
  moments tail = {0}, head = {0};
  for (size_t back = 0; back < length; back++) {
    add(&tail, x, y, turns, -back);
    tails[length - 1 - back] = tail;
  }
  for (size_t step = 0; step < length; step++) {
    if (step > 0) add(&head, x, y, turns, step);
    double4 count = tails[step].count + head.count, sx = tails[step].x + head.x, sy = tails[step].y + head.y;
    double4 xx = tails[step].xx + head.xx - sx * sx / count, yy = tails[step].yy + head.yy - sy * sy / count;
    double4 xy = tails[step].xy + head.xy - sx * sy / count, value;
    xx = AT_LEAST_ZERO(xx);
    yy = AT_LEAST_ZERO(yy);
    bool is_sample = kind == WEIR_SAMPLE_VARIANCE || kind == WEIR_SAMPLE_DEVIATION || kind == WEIR_SAMPLE_COVARIANCE;
    double4 divisor = is_sample ? count - 1 : count;
    switch (kind) {
    case WEIR_SAMPLE_COVARIANCE:
    case WEIR_POPULATION_COVARIANCE: value = xy / divisor; break;
    case WEIR_CORRELATION: value = xx * yy; break;
    case WEIR_SLOPE:
    case WEIR_INTERCEPT_AT_START: value = xy / xx; break;
    default: value = xx / divisor;
    }
    if (kind == WEIR_SAMPLE_DEVIATION || kind == WEIR_POPULATION_DEVIATION || kind == WEIR_CORRELATION)
      value = (double4){ROOT(value[0]), ROOT(value[1]), ROOT(value[2]), ROOT(value[3])};
    if (kind == WEIR_CORRELATION) value = xy / value;
    value = OR_NULL(value);
    if (kind == WEIR_INTERCEPT_AT_START) {
      double4 intercept = GATHER(y, turns, 0) + sy / count - value * (GATHER(x, turns, 0) + sx / count);
      double4 start = (double4){(int64_t)turns[0], (int64_t)turns[1], (int64_t)turns[2], (int64_t)turns[3]};
      start += (double)(int64_t)(step + 1 - length);
      mask4 has_value = (mask4)(value > NULL_DOUBLE) & (mask4)(OR_NULL(intercept) > NULL_DOUBLE);
      value = CHOOSE(has_value, intercept + value * start, ALL(NULL_DOUBLE));
    }
    value = CHOOSE((mask4)(count >= least) & (mask4)(divisor > 0), value, ALL(NULL_DOUBLE));
    for (int lane = 0; lane < 4; lane++) results[turns[lane] + step] = value[lane];
  }
}

WEIR_INLINE bool can_be_origin(double value) { return value > NULL_DOUBLE && value <= DBL_MAX; }

WEIR_CLONES
size_t weir_slide_moments(
    weir_moment_kind kind, const double *x, const double *y, size_t begin, size_t end, size_t length, double least,
    double *results) {
  size_t last = begin;
  while (end - last >= length && can_be_origin(x[last]) && can_be_origin(y[last])) last += length;
  // A single block would leave three lanes idle.
  moments *tails = last - begin > length ? malloc(length * sizeof *tails) : NULL;
  if (!tails) return begin;
  for (size_t first = begin; first < last; first += 4 * length) {
    size_t turns[4];
    for (size_t lane = 0; lane < 4; lane++) turns[lane] = first + lane * length < last ? first + lane * length : first;
    // Each call has a constant kind, so that it becomes a loop of its own.
#define SLIDE(kind, y) \
  case kind: slide(kind, x, y, turns, length, least, results, tails); break;
    switch (kind) {
      SLIDE(WEIR_SAMPLE_VARIANCE, x)
      SLIDE(WEIR_POPULATION_VARIANCE, x)
      SLIDE(WEIR_SAMPLE_DEVIATION, x)
      SLIDE(WEIR_POPULATION_DEVIATION, x)
      SLIDE(WEIR_SAMPLE_COVARIANCE, y)
      SLIDE(WEIR_POPULATION_COVARIANCE, y)
      SLIDE(WEIR_CORRELATION, y)
      SLIDE(WEIR_SLOPE, y)
      SLIDE(WEIR_INTERCEPT_AT_START, y)
    }
  }
  free(tails);
  return last;
}
