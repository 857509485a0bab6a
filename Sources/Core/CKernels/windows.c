// Windows over doubles. Every sum adds the same numbers in the same order as `WindowSummary` does row by row.
#include "CKernels.h"
#include "clones.h"
#include "lanes.h"
#include "nulls.h"

/// The least number of rows that go through all steps together, in the first-level cache.
enum { chunk_rows = 512 };

WEIR_INLINE bool is_extreme(weir_window_kind kind) {
  return kind == WEIR_WINDOW_MAXIMUM || kind == WEIR_WINDOW_MINIMUM;
}

WEIR_INLINE double neutral(weir_window_kind kind) { return is_extreme(kind) ? -INFINITY : 0; }

WEIR_INLINE double combined(weir_window_kind kind, double summary, double value) {
  return is_extreme(kind) ? (value > summary ? value : summary) : summary + value;
}

/// Copies values, with the neutral element for missing ones. A minimum is the maximum of the negated values.
/// - Returns: whether any is missing.
WEIR_INLINE bool cleaned(weir_window_kind kind, const double *values, size_t count, double *restrict target) {
  int64_t missing = 0;
  for (size_t row = 0; row < count; row++) {
    double value = values[row];
    missing |= HAS_VALUE(value) ? 0 : -1;
    target[row] = HAS_VALUE(value) ? (kind == WEIR_WINDOW_MINIMUM ? -value : value) : neutral(kind);
  }
  return missing;
}

WEIR_INLINE double result(weir_window_kind kind, double summary, double count, double least) {
  double value = kind == WEIR_WINDOW_MEAN ? summary / count : kind == WEIR_WINDOW_MINIMUM ? -summary : summary;
  return (count >= least) & (is_extreme(kind) | (value == value)) ? value : NULL_DOUBLE;
}

/// The summaries of the windows that end with `rows[length - 1]` and the `length - 1` rows after it. Each is a tail,
/// summed up backwards from that row, and a head of later rows.
WEIR_INLINE void summarize_block(
    weir_window_kind kind, const double *rows, size_t length, double *restrict tails, double *restrict heads) {
  double tail = neutral(kind), head = neutral(kind);
  for (size_t step = 0; step < length; step++) {
    tails[length - 1 - step] = tail = combined(kind, tail, rows[length - 1 - step]);
    heads[step] = head;
    head = combined(kind, head, rows[length + step]);
  }
}

static size_t whole_blocks(size_t length) { return (chunk_rows + length - 1) / length * length; }

size_t weir_window_room(size_t length) { return 3 * whole_blocks(length) + length; }

WEIR_INLINE void slide(
    weir_window_kind kind, const double *values, size_t begin, size_t end, size_t length, double least,
    double *restrict results, double *room) {
  const size_t chunk = whole_blocks(length);
  double *tails = room, *heads = tails + chunk, *rows = heads + chunk;
  size_t row = begin < length ? 0 : begin - length + 1;
  // The first block has heads only.
  size_t count = end - row < length ? end - row : length, present = 0;
  double head = neutral(kind);
  cleaned(kind, values + row, count, rows);
  for (size_t index = 0; index < count; index++, row++) {
    head = combined(kind, head, rows[index]);
    present += HAS_VALUE(values[row]);
    if (row >= begin) results[row] = result(kind, head, (double)(int64_t)present, least);
  }
  for (; row < end; row += count) {
    count = end - row < chunk ? end - row : chunk;
    // The chunk comes after `length - 1` earlier rows. The heads beyond its end are computed, and not used.
    bool has_missing = cleaned(kind, values + row - length + 1, count + length - 1, rows);
    for (size_t index = count + length - 1; index < (count + length - 1) / length * length + length; index++)
      rows[index] = 0;
    double *target = results + row;
    for (size_t block = 0; block < count; block += length) {
      // Memory is idle during the summaries, unless it is asked ahead.
      for (size_t index = block; index < block + length && chunk < 2 * chunk_rows; index += 8) {
        __builtin_prefetch(values + row + chunk + index);
        __builtin_prefetch(target + index);
      }
      summarize_block(kind, rows + block, length, tails + block, heads + block);
    }
    if (!has_missing) {
      present = length;
      for (size_t index = 0; index < count; index++)
        target[index] = result(kind, combined(kind, tails[index], heads[index]), (double)length, least);
      continue;
    }
    for (size_t index = 0; index < count; index++) {
      present += (size_t)HAS_VALUE(values[row + index]) - HAS_VALUE(values[row + index - length]);
      rows[index] = (double)(int64_t)present;
    }
    for (size_t index = 0; index < count; index++)
      target[index] = result(kind, combined(kind, tails[index], heads[index]), rows[index], least);
  }
}

WEIR_CLONES
void weir_slide_window(
    weir_window_kind kind, const double *values, size_t begin, size_t end, size_t length, double least, double *results,
    double *room) {
  // Each call has a constant kind, so that it becomes a loop of its own.
  switch (kind) {
  case WEIR_WINDOW_SUM: slide(WEIR_WINDOW_SUM, values, begin, end, length, least, results, room); break;
  case WEIR_WINDOW_MEAN: slide(WEIR_WINDOW_MEAN, values, begin, end, length, least, results, room); break;
  case WEIR_WINDOW_MAXIMUM: slide(WEIR_WINDOW_MAXIMUM, values, begin, end, length, least, results, room); break;
  case WEIR_WINDOW_MINIMUM: slide(WEIR_WINDOW_MINIMUM, values, begin, end, length, least, results, room); break;
  }
}

/// One addition waits for the previous one, so each lane takes a run of its own.
WEIR_INLINE void add_runs(const double *values, size_t length, weir_window_sum *heads, bool is_mean, double *results) {
  const double4 nulls = {NULL_DOUBLE, NULL_DOUBLE, NULL_DOUBLE, NULL_DOUBLE}, ones = {1, 1, 1, 1};
  double4 sums, counts;
  for (int run = 0; run < 4; run++) sums[run] = heads[run].sum, counts[run] = (double)heads[run].count;
  for (size_t row = 0; row < length; row += 4) {
    double4 tile[4];
    for (int run = 0; run < 4; run++) tile[run] = *(const double4 *)(values + run * length + row);
    transpose(tile);
    for (int step = 0; step < 4; step++) {
      mask4 is_present = (mask4)HAS_VALUE(tile[step]);
      sums += (double4)((mask4)tile[step] & is_present);
      counts += (double4)((mask4)ones & is_present);
      double4 value = is_mean ? sums / counts : sums;
      mask4 is_valid = (mask4)(counts >= ones) & (mask4)(value == value);
      tile[step] = (double4)(((mask4)value & is_valid) | ((mask4)nulls & ~is_valid));
    }
    if (!results) continue;
    transpose(tile);
    for (int run = 0; run < 4; run++) *(double4 *)(results + run * length + row) = tile[run];
  }
  for (int run = 0; run < 4; run++) heads[run] = (weir_window_sum){(int64_t)counts[run], sums[run]};
}

WEIR_CLONES
void weir_add_four_runs(const double *values, size_t length, weir_window_sum *heads, bool is_mean, double *results) {
  if (!results) {
    add_runs(values, length, heads, false, NULL);
  } else if (is_mean) {
    add_runs(values, length, heads, true, results);
  } else {
    add_runs(values, length, heads, false, results);
  }
}

WEIR_CLONES
void weir_count_in_windows(
    const double *keys, size_t first, size_t count, size_t length, int64_t *restrict below, int64_t *restrict equal) {
  for (size_t place = 0; place < count; place++) {
    below[place] = 0;
    equal[place] = 1;
  }
  for (size_t lag = 1; lag < length; lag++) {
    for (size_t place = lag > first ? lag - first : 0; place < count; place++) {
      double own = keys[first + place], other = keys[first + place - lag];
      below[place] += other < own;
      equal[place] += other == own;
    }
  }
}

WEIR_CLONES void weir_weigh_windows(
    const double *values, size_t count, const double *weights, size_t length, double *means) {
  for (size_t first = 0; first < count; first += chunk_rows) {
    size_t rows = count - first < chunk_rows ? count - first : chunk_rows;
    double sums[chunk_rows], totals[chunk_rows];
    for (size_t row = 0; row < rows; row++) sums[row] = totals[row] = 0;
    for (size_t place = 0; place < length; place++) {
      double weight = weights[place];
      if (!HAS_VALUE(weight)) continue;
      for (size_t row = 0; row < rows; row++) {
        double value = values[first + place + row], product = value * weight;
        sums[row] += HAS_VALUE(value) ? product : 0;
        totals[row] += HAS_VALUE(value) ? weight : 0;
      }
    }
    for (size_t row = 0; row < rows; row++) {
      double mean = sums[row] / totals[row];
      means[first + row] = ((mean == mean) & (totals[row] != 0)) ? mean : NULL_DOUBLE;
    }
  }
}
