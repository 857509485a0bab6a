// Runs the C kernels on seeded inputs: see `.ci/aarch64`.
//
// It prints a digest of the results of each kernel, which must not depend on the processor or on optimisation. Kernels
// with code for one processor, or with fused multiply-add, are compared with plain loops instead.
#include "CKernels.h"
#include <float.h>
#include <inttypes.h>
#include <stdio.h>

#pragma STDC FP_CONTRACT OFF

// Odd, so that each loop has a remainder.
enum { count = 4099, groups = 64 };

static double x[count], y[count], results[count];
static int64_t longs[count], words[count];
static int32_t ints[count], group_of[count], rows[count];
static int8_t flags[count];
static int failures;

static uint64_t next_random(void) {
  static uint64_t state = 1;
  state ^= state << 13;
  state ^= state >> 7;
  return state ^= state << 17;
}

static void digest(const char *name, const void *bytes, size_t size) {
  uint64_t hash = 0xcbf29ce484222325;
  for (size_t index = 0; index < size; index++) hash = (hash ^ ((const uint8_t *)bytes)[index]) * 0x100000001b3;
  printf("%s %016" PRIx64 "\n", name, hash);
}

static void expect(const char *name, bool holds) {
  printf("%s %s\n", name, holds ? "agrees with its plain loop" : "DIFFERS from its plain loop");
  failures += !holds;
}

static bool never_stops(void) { return false; }

static void make_inputs(void) {
  for (size_t row = 0; row < count; row++) {
    bool is_null = next_random() % 16 == 0;
    x[row] = is_null ? -DBL_MAX : (double)(next_random() % 2000001) / 1000 - 1000;
    y[row] = (double)(next_random() % 2000001) / 1000 - 1000;
    longs[row] = is_null ? INT64_MIN : (int64_t)next_random() >> next_random() % 64;
    ints[row] = is_null ? INT32_MIN : (int32_t)next_random() >> next_random() % 32;
    flags[row] = is_null ? INT8_MIN : (int8_t)(next_random() % 2);
    group_of[row] = (int32_t)(next_random() % groups);
  }
}

static void run_pairs(void) {
  static float floats[count];
  for (size_t row = 0; row < count; row++) floats[row] = x[row] == -DBL_MAX ? -FLT_MAX : (float)x[row];
  const void *inputs[WEIR_ELEMENT_COUNT] = {ints, ints, ints, longs, floats, x};
  const size_t widths[WEIR_ELEMENT_COUNT] = {1, 2, 4, 8, 4, 8};
  for (int operation = 0; operation < WEIR_OPERATION_COUNT; operation++) {
    // `pow` is the C library's.
    if (operation == WEIR_POWER) continue;
    for (int element = 0; element < WEIR_ELEMENT_COUNT; element++) {
      weir_pairs loop = weir_pairs_for(operation, element);
      for (int sides = 0; loop && sides < 3; sides++) {
        char name[40];
        snprintf(name, sizeof name, "pairs %d %d %d", operation, element, sides);
        memset(results, 0, sizeof results);
        const char *left = inputs[element];
        loop(left, sides == 1, left + widths[element], sides == 2, results, count - 1);
        digest(name, results, sizeof results);
      }
    }
  }
}

static void run_selections(void) {
  size_t found = weir_true_rows(flags, count, 0, rows), next = 0;
  bool holds = found == weir_count_true(flags, count);
  for (int32_t row = 0; row < count; row++) holds &= flags[row] <= 0 || rows[next++] == row;
  expect("true_rows", holds && next == found);
  for (int32_t row = 0; row < count; row++) rows[row] = row;
  holds = weir_keep_rows(flags, count, rows) == found;
  weir_pick_8((const uint64_t *)longs, rows, found, (uint64_t *)words);
  next = 0;
  for (size_t row = 0; row < count; row++) holds &= flags[row] <= 0 || words[next++] == longs[row];
  expect("keep_rows and pick", holds);

  size_t places[groups] = {0}, plain[groups];
  for (size_t row = 0; row < count; row++) {
    for (size_t later = (size_t)group_of[row] + 1; later < groups; later++) places[later]++;
  }
  memcpy(plain, places, sizeof places);
  weir_deal_8((const uint64_t *)longs, group_of, count, places, groups, (uint64_t *)words);
  holds = true;
  for (size_t row = 0; row < count; row++) holds &= words[plain[group_of[row]]++] == longs[row];
  expect("deal", holds);
  weir_mask(x, flags, results, count);
  digest("mask", results, sizeof results);
}

static void run_sums(void) {
  struct {
    double sums[8], highs[8], lows[8];
    int64_t missing[8], by_group[2 * groups], extremes[2];
    int32_t missing_by_group[groups];
    size_t present[3];
  } all;
  memset(&all, 0, sizeof all);
  weir_add_up(x, count / 8, all.sums, all.missing);
  weir_add_up_exactly(x, count / 8, all.highs, all.lows);
  weir_sum_by_group(
      WEIR_DOUBLE, group_of, (weir_summand){x, all.missing_by_group}, (weir_summand){0}, count, all.by_group, 2);
  weir_extremes_i64(longs, count, all.extremes, all.extremes + 1);
  all.present[0] = weir_count_present_i32(ints, count);
  all.present[1] = weir_count_present_i64(longs, count);
  all.present[2] = weir_count_present_f64(x, count);
  digest("sums", &all, sizeof all);
  weir_widen_i32_f64(ints, count, results);
  digest("widen", results, sizeof results);

  double *room = calloc(weir_window_room(37), sizeof(double));
  for (int kind = WEIR_WINDOW_SUM; kind <= WEIR_WINDOW_MINIMUM; kind++) {
    weir_slide_window(kind, x, 36, count, 37, 1, results, room);
    digest("slide_window", results, sizeof results);
  }
  free(room);
  weir_window_sum heads[4] = {{0}};
  weir_add_four_runs(x, 1024, heads, true, results);
  digest("add_four_runs", results, sizeof results);
}

static void run_segments(void) {
  for (size_t bits = 1; bits <= 56; bits += 11) {
    weir_unpack((const uint8_t *)longs, bits, -5, count - 2, words);
    digest("unpack", words, (count - 2) * sizeof *words);
  }
  weir_numbers_to_units(x, count, 1000, false, words);
  digest("numbers_to_units", words, sizeof words);
  weir_units_to_numbers(words, count, 1000, false);
  digest("units_to_numbers", words, sizeof words);
  weir_integer_range ranges[2] = {weir_range_of_integers(longs, count), weir_range_of_steps(longs, count)};
  digest("integer ranges", ranges, sizeof ranges);
  weir_double_range range = weir_range_of_doubles(x, count);
  digest("double range", &range, sizeof range);
}

static void run_algebra(void) {
  enum { size = 37 };
  results[0] = weir_dot(y, y + 1, count - 1, 0);
  digest("dot", results, sizeof *results);
  memcpy(results, y, sizeof y);
  weir_reflect(y, count - 1, 1e-9, results);
  digest("reflect", results, sizeof results);
  double *room = calloc(weir_jacobi_room(size, size), sizeof(double));
  weir_jacobi_eigen(y, size, results, results + size, room, never_stops);
  digest("jacobi_eigen", results, (size + size * size) * sizeof *results);
  free(room);

  static double panel[size * WEIR_PANEL_ROWS];
  const double *right = y + size * size;
  for (size_t row = 0; row < size; row += WEIR_PANEL_ROWS) {
    weir_multiply_panel(y, size, size, right, size, results, row, panel);
  }
  bool holds = true;
  for (size_t index = 0; index < size * size; index++) {
    double sum = 0;
    for (size_t inner = 0; inner < size; inner++) {
      sum += y[inner * size + index % size] * right[index / size * size + inner];
    }
    holds &= fabs(results[index] - sum) < 1e-7;
  }
  expect("multiply_panel", holds);
  weir_natural_log(x, results, count);
  holds = true;
  for (size_t row = 0; row < count; row++) {
    holds &= x[row] > 0 ? fabs(results[row] - log(x[row])) <= 2 * DBL_EPSILON * fabs(log(x[row])) : results[row] < -1e308;
    holds &= results[row] == weir_natural_log_of(x[row]);
  }
  expect("natural_log", holds);
}

static void run_bytes(void) {
  const uint8_t *bytes = (const uint8_t *)longs;
  expect("crc32c", weir_crc32c((const uint8_t *)"123456789", 9, 0) == 0xE3069283);
  uint32_t checksums[32] = {0};
  for (size_t size = 0, index = 0; size < 30000; size += 1 + size / 2) {
    checksums[index++] = weir_crc32c(bytes + 1, size, 7);
  }
  digest("crc32c_sizes", checksums, sizeof checksums);
  weir_crc32c_blocks(bytes, 512, 7, checksums);
  digest("crc32c_blocks", checksums, 7 * sizeof *checksums);

  static uint8_t text[count];
  for (size_t index = 0; index < count; index++) text[index] = (uint8_t)"abAB"[next_random() % 4];
  weir_span spans[WEIR_SPAN_BATCH];
  for (size_t index = 0; index < WEIR_SPAN_BATCH; index++) spans[index] = (weir_span){text + 9 * index, index % 40};
  weir_hash_spans(spans, WEIR_SPAN_BATCH, (uint64_t *)words);
  digest("hash_spans", words, WEIR_SPAN_BATCH * sizeof *words);
  static uint32_t slots[1 << 10];
  weir_packed_key keys[WEIR_SPAN_BATCH];
  weir_span_table table = {slots, keys, 0, 10};
  weir_number_spans(&table, spans, WEIR_SPAN_BATCH, rows, rows + WEIR_SPAN_BATCH);
  digest("number_spans", rows, WEIR_SPAN_BATCH * sizeof *rows);
  const int16_t pattern[] = {WEIR_ANY_TEXT, 'a', WEIR_ONE_CHARACTER, 'b', 'b', WEIR_ANY_TEXT};
  weir_match_wildcards(spans, WEIR_SPAN_BATCH, pattern, 6, true, flags);
  digest("match_wildcards", flags, WEIR_SPAN_BATCH);
}

int main(void) {
  make_inputs();
  run_pairs();
  run_selections();
  run_sums();
  run_segments();
  run_algebra();
  run_bytes();
  return failures > 0;
}
