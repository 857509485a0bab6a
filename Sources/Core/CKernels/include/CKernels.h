#pragma once
// Swift gets the functions of <math.h>, <stdlib.h> and <string.h> with this header: only WeirHost imports the C
// library.
#include <math.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "codecs.h"
#include "pages.h"
#include "segments.h"

/// The lowest address of the calling thread's stack, or 0 when the system does not say. Asked once for each thread: the
/// system reads a file for the first one.
uintptr_t weir_stack_lowest_address(void);

/// Whether the processor and the system run the instructions of AVX2.
bool weir_has_avx2(void);

/// How many bytes the calling thread's stack has, or 0.
size_t weir_stack_size(void);

/// A release on a stack that has grown below this address has to wait. `UINTPTR_MAX` until `ReleaseQueue` sets it, and
/// while releases wait.
/// With the model `initial-exec`, all thread-local variables of the shared library would have to fit into the small
/// reserve that `dlopen` has for them, and each file with a `Mutex` adds one.
extern _Thread_local uintptr_t weir_release_limit;

static inline bool weir_release_must_wait(void) { return (uintptr_t)__builtin_frame_address(0) < weir_release_limit; }
static inline uintptr_t weir_frame_address(void) { return (uintptr_t)__builtin_frame_address(0); }
static inline void weir_set_release_limit(uintptr_t address) { weir_release_limit = address; }

/// The natural logarithm of `count` numbers, to less than one unit in the last place but one; `-DBL_MAX`, which is
/// null, for those that have none and for infinity.
void weir_natural_log(const double *values, double *results, size_t count);

/// The natural logarithm of one number, bit for bit as in a vector.
double weir_natural_log_of(double value);

/// The rows of a panel in `weir_multiply_panel`.
#define WEIR_PANEL_ROWS 16

/// Rows `first_row` to `first_row + WEIR_PANEL_ROWS - 1`, or to the last one, of the product of two matrices that lie
/// in memory column by column.
///
/// `left` has `rows` rows and `inner` columns, `right` has `inner` rows and `columns` columns. `panel` is room for
/// `inner * WEIR_PANEL_ROWS` numbers.
void weir_multiply_panel(
    const double *left, size_t rows, size_t inner, const double *right, size_t columns, double *product, size_t first_row, double *panel);

/// `sum` plus the inner product of `count` pairs.
double weir_dot(const double *x, const double *y, size_t count, double sum);

/// Multiplies the `count + 1` numbers of `column` by `I - factor * v * v'`, where `v` is 1 followed by `tail`.
void weir_reflect(const double *tail, size_t count, double factor, double *column);

/// Whether a long kernel should return early, with incomplete results.
typedef bool (*weir_stop_test)(void);

/// The number of doubles, all zero, that the two functions below need as `room`. Their matrices lie in memory column by
/// column, and the largest element is between 2^-100 and 2^100.
size_t weir_jacobi_room(size_t rows, size_t columns);

/// The eigenvalues, not sorted, and eigenvectors of the symmetric matrix with the lower triangle of `matrix`.
void weir_jacobi_eigen(
    const double *matrix, size_t size, double *values, double *vectors, double *room, weir_stop_test is_stopped);

/// Rotates the columns of `matrix` until they are orthogonal. `vectors`, unless NULL, gets the rotations' product.
void weir_jacobi_orthogonalize(
    double *matrix, size_t rows, size_t columns, double *vectors, double *room, weir_stop_test is_stopped);

typedef enum { WEIR_WINDOW_SUM, WEIR_WINDOW_MEAN, WEIR_WINDOW_MAXIMUM, WEIR_WINDOW_MINIMUM } weir_window_kind;

/// The number of doubles that `weir_slide_window` needs as `room`.
size_t weir_window_room(size_t length);

/// Writes `results[row]`, for the rows from `begin` up to `end`, from the `length` values that end with that row. Nulls
/// are skipped. The result is null for fewer than `least` values, at least 1, and for a sum that is not finite.
void weir_slide_window(
    weir_window_kind kind, const double *values, size_t begin, size_t end, size_t length, double least, double *results,
    double *room);

typedef struct {
  int64_t count;
  double sum;
} weir_window_sum;

/// Adds each of four consecutive runs of `length` values, a multiple of 4, to one of `heads`. Nulls are skipped.
/// `results`, unless NULL, gets the sum or the mean up to each value.
void weir_add_four_runs(const double *values, size_t length, weir_window_sum *heads, bool is_mean, double *results);

/// Makes `malloc` keep large blocks that are freed, up to so many bytes, instead of giving each back to the system at
/// once: touching fresh pages costs more than what is done on them.
void weir_keep_freed_memory(size_t bytes_max);

/// Limits the arenas of `malloc`. Each takes 64 MiB of address space.
void weir_limit_arenas(int count);

/// The bytes that `malloc` holds for reuse; 0 where it does not report them.
size_t weir_freed_bytes(void);

/// Gives back to the system what `malloc` keeps.
void weir_give_back_freed_memory(void);

/// Maps memory for a large block, in pages of 2 MiB where the system has them: they cause fewer page faults and TLB
/// misses. NULL when the system refuses.
/// - Parameter bytes: a multiple of the size of a page.
void *weir_map_huge_pages(size_t bytes);

/// Address space for such a block, without memory. NULL when the system refuses.
void *weir_reserve_pages(size_t bytes);

/// Makes a part of that space writable.
/// - Returns: 0 when the system refuses.
int weir_commit_pages(void *start, size_t bytes);

/// Asks the system for the pages of memory that is about to be written, unless it has them.
void weir_populate_pages(void *start, size_t bytes);

/// Gives a block of `weir_map_huge_pages` back to the system.
void weir_unmap_pages(void *base, size_t bytes);

/// Gives such a block more room. Its pages move, if need be, without a copy.
/// - Returns: the block's new address; NULL, with nothing done, where the system cannot.
void *weir_grow_pages(void *base, size_t bytes, size_t larger);

typedef enum {
  WEIR_ADD,
  WEIR_SUBTRACT,
  WEIR_MULTIPLY,
  /// Integers are divided with rounding towards minus infinity.
  WEIR_DIVIDE,
  /// The result has the sign of the divisor.
  WEIR_MODULO,
  /// Null only where both sides are null.
  WEIR_MINIMUM,
  WEIR_MAXIMUM,
  /// For doubles only.
  WEIR_POWER,
  WEIR_LESS,
  WEIR_LESS_OR_EQUAL,
  WEIR_EQUAL,
  WEIR_GREATER,
  WEIR_GREATER_OR_EQUAL,
  WEIR_NOT_EQUAL,
  /// Bits, for integers only. Shifts fill up with zeros.
  WEIR_AND,
  WEIR_OR,
  WEIR_XOR,
  WEIR_SHIFT_LEFT,
  WEIR_SHIFT_RIGHT,
  WEIR_OPERATION_COUNT
} weir_operation;

typedef enum {
  WEIR_INT8,
  WEIR_INT16,
  WEIR_INT32,
  WEIR_INT64,
  WEIR_FLOAT,
  WEIR_DOUBLE,
  WEIR_ELEMENT_COUNT
} weir_element;

/// For `count` rows from `first`: how many keys in the window of `length` rows that ends with the row are below its
/// own, and how many equal it. The row counts itself; another NaN does not count.
void weir_count_in_windows(
    const double *keys, size_t first, size_t count, size_t length, int64_t *below, int64_t *equal);

/// The weighted means of `count` windows of `length` rows, of which the first begins at `values`. Missing values and
/// weights are left out.
void weir_weigh_windows(const double *values, size_t count, const double *weights, size_t length, double *means);

typedef enum {
  WEIR_SAMPLE_VARIANCE,
  WEIR_POPULATION_VARIANCE,
  WEIR_SAMPLE_DEVIATION,
  WEIR_POPULATION_DEVIATION,
  WEIR_SAMPLE_COVARIANCE,
  WEIR_POPULATION_COVARIANCE,
  WEIR_CORRELATION,
  WEIR_SLOPE,
  WEIR_INTERCEPT_AT_START,
} weir_moment_kind;

/// Writes the results of whole blocks of `length` rows from `begin` on, for as long as the first row of a block has
/// finite values. `y` is `x` for a function of one column. `begin` is at least `length - 1`.
/// Returns the first row without a result.
size_t weir_slide_moments(
    weir_moment_kind kind, const double *x, const double *y, size_t begin, size_t end, size_t length, double least,
    double *results);

/// Takes an element of `chosen` for a flag of 1, of `other` for 0, and `null` for a negative flag. A step is 0 for one
/// element that stands for all, else 1.
void weir_blend(
    const int8_t *flags, const uint64_t *chosen, size_t chosen_step, const uint64_t *other, size_t other_step,
    uint64_t null, uint64_t *results, size_t count);

/// -1, 0 or 1 for each value; null for null and NaN.
void weir_signs(const double *values, int32_t *results, size_t count);

/// `pow`, for scalars and vectors alike. A square and a root are rounded as well by one instruction.
static inline double weir_power(double x, double y) { return y == 2 ? x * x : y == 0.5 && x > 0 ? sqrt(x) : pow(x, y); }

/// A `weir_pairs` with the results of `weir_power`, and null in place of NaN.
void weir_powers(const void *left, bool left_is_one, const void *right, bool right_is_one, void *results, size_t count);

/// `exp` and `sqrt` of each value; null for null, and where the result is not finite. The arrays must not overlap.
void weir_exponentials(const double *values, double *results, size_t count);
void weir_roots(const double *values, double *results, size_t count);

/// A loop over `count` pairs of numbers of one type. A side whose flag is true has one number, for all rows.
///
/// Null is the smallest integer, or the most negative finite float. Arithmetic with null and division by zero give
/// null; comparisons take null as that number, and give 0 or 1 of one byte. Integers wrap around.
typedef void (*weir_pairs)(
    const void *left, bool left_is_one, const void *right, bool right_is_one, void *results, size_t count);

/// NULL where the operation is not defined for the type.
weir_pairs weir_pairs_for(weir_operation operation, weir_element element);
/// The number of calls of such loops, on this thread, in which a sum, difference or product of integers has overflowed.
size_t weir_overflow_count(void);

/// Writes `first` plus the number of each row whose flag is above zero. `rows` has room for `count`.
/// Returns how many there are.
size_t weir_true_rows(const int8_t *flags, size_t count, int32_t first, int32_t *rows);

/// The number of flags that are above zero.
size_t weir_count_true(const int8_t *flags, size_t count);

/// Keeps of `rows` those whose flag is above zero, in their order.
/// Returns how many there are.
size_t weir_keep_rows(const int8_t *flags, size_t count, int32_t *rows);

/// The elements, of so many bytes each, of some rows.
void weir_pick_1(const uint8_t *elements, const int32_t *rows, size_t count, uint8_t *results);
void weir_pick_2(const uint16_t *elements, const int32_t *rows, size_t count, uint16_t *results);
void weir_pick_4(const uint32_t *elements, const int32_t *rows, size_t count, uint32_t *results);
void weir_pick_8(const uint64_t *elements, const int32_t *rows, size_t count, uint64_t *results);

/// The values where the flag is above zero, null elsewhere.
void weir_mask(const double *values, const int8_t *flags, double *results, size_t count);

/// Adds `8 * chunks` numbers to eight sums, each eighth number to one, leaving out nulls and what is no number; those
/// are counted in `missing`.
void weir_add_up(const double *values, size_t chunks, double *sums, int64_t *missing);

/// Deals out `count` elements to groups: each goes to the next of its group's `places` in `target`, which are counted
/// up. Elements of a group keep their order.
void weir_deal_4(const uint32_t *elements, const int32_t *group_of, size_t count, size_t *places, size_t groups, uint32_t *target);
void weir_deal_8(const uint64_t *elements, const int32_t *group_of, size_t count, size_t *places, size_t groups, uint64_t *target);

/// The same where an element's group is the digit of its code above `shift`; `groups` is the number of digits, a power
/// of two. Of elements of 16 bytes, the first eight are the code.
void weir_deal_digits_4(const uint32_t *elements, uint64_t shift, size_t count, size_t *places, size_t groups, uint32_t *target);
void weir_deal_digits_8(const uint64_t *elements, uint64_t shift, size_t count, size_t *places, size_t groups, uint64_t *target);
void weir_deal_digits_16(const void *elements, uint64_t shift, size_t count, size_t *places, size_t groups, void *target);

/// The sum, which wraps around, and the number of the integers of `width` bytes that are not null.
typedef struct {
  int64_t sum;
  size_t count;
} weir_total;
weir_total weir_total_of_integers(const void *values, size_t width, size_t count);

/// Replaces each key by a hash that no other key has, writes its highest `part_bits` bits to `parts`, and adds 1 to
/// that element of `counts`.
void weir_hash_to_parts(uint64_t *keys, size_t count, unsigned part_bits, int32_t *parts, size_t *counts);

/// A hash table for one part, with linear probing. A slot is 0, or one more than an index of `hashes`.
typedef struct {
  uint64_t *hashes;
  uint32_t *slots;
  unsigned part_bits, slot_bits;
} weir_part_table;

/// Gives each of `table.hashes[begin..<end]` a group, the new ones from `next` on, and moves the hash of a group to its
/// index. A mark is the group, or its complement where it occurs first. `next` is at most `begin`, and the table never
/// becomes full. Returns the next free group.
size_t weir_number_hashes(weir_part_table table, size_t begin, size_t end, size_t next, int32_t *marks);

/// Undoes a deal: replaces the part of each row by the group in the part's next mark, and lists the rows that are the
/// first of their groups. `first_rows` has room for `count`. Returns their number.
size_t weir_collect_marks(const int32_t *marks, size_t *places, size_t count, int32_t *rows, int32_t *first_rows);

/// Where `wanted` first lies in `bytes`, in time linear in both; null where it does not.
const uint8_t *weir_find_bytes(const uint8_t *bytes, size_t count, const uint8_t *wanted, size_t wanted_count);

/// Counts the occurrences of two bytes, into `counts[0]` and `counts[1]`. Returns whether all bytes are ASCII.
int weir_count_bytes(const uint8_t *bytes, size_t count, uint8_t first, uint8_t second, size_t *counts);

/// Splits the CSV records at the start of `text`, and stops before the first irregular one. A regular record ends with
/// a line feed, has `cell_count` cells (any number if that is 0), and has quotes only where RFC 4180 allows them.
/// 63 bytes after the text must be readable, and `count` must be below 2^31.
/// - Parameters:
///   - record_ends: gets the offset of the line feed of each record.
///   - cell_ends: null, or room for `records_max * cell_count + 72` offsets: those of the byte after each cell.
/// - Returns: the number of records, at most `records_max`, which must be positive.
size_t weir_split_records(
    const uint8_t *text, size_t count, uint8_t delimiter, size_t cell_count, size_t records_max, uint32_t *record_ends,
    uint32_t *cell_ends);

#include "spans.h"

/// The CRC-32 of IEEE 802.3, of `count` bytes after others whose checksum is `start`; 0 where there are none.
uint32_t weir_crc32(const uint8_t *bytes, size_t count, uint32_t start);

/// The CRC-32C of `count` bytes behind others whose checksum is `start`; 0 where there are none.
uint32_t weir_crc32c(const uint8_t *bytes, size_t count, uint32_t start);

/// The same for processors without an instruction for it.
uint32_t weir_crc32c_portable(const uint8_t *bytes, size_t count, uint32_t start);

/// The CRC-32C of each of `blocks` blocks of `block` bytes, a multiple of 8, that lie one behind the other.
void weir_crc32c_blocks(const uint8_t *bytes, size_t block, size_t blocks, uint32_t *checksums);

/// A column whose values are added to the sums of their groups.
typedef struct {
  /// NULL for no column.
  const void *values;
  /// For each group, the number of rows whose value is null or NaN; these are not added.
  int32_t *missing;
} weir_summand;

/// Adds the values of each row to two adjacent sums of 8 bytes: those at `stride` times the row's group. Both columns
/// have the same type: integers, whose sums are integers and wrap around, or doubles. Without `y`, the second sum is an
/// integer that counts the rows.
void weir_sum_by_group(weir_element element, const int32_t *groups, weir_summand x, weir_summand y, size_t count,
                       int64_t *sums, size_t stride);

/// Asks for the memory at an address that will soon be read. Any address will do.
static inline void weir_prefetch(const void *address) { __builtin_prefetch(address); }

/// The number of values that are neither null nor NaN.
size_t weir_count_present_i16(const int16_t *values, size_t count);
size_t weir_count_present_i32(const int32_t *values, size_t count);
size_t weir_count_present_i64(const int64_t *values, size_t count);
size_t weir_count_present_f64(const double *values, size_t count);

/// Converts integers to 32 bits; null, and what does not fit, becomes null.
void weir_narrow_i64_i32(const int64_t *values, size_t count, int32_t *target);

/// Rounds to integers; null, NaN and what does not fit become null.
/// - Parameter direction: negative for down, positive for up, and 0 for the nearest, with halves away from zero.
void weir_round_f64_i64(const double *values, size_t count, int direction, int64_t *target);

/// Converts integers to doubles; null stays null.
void weir_widen_i32_f64(const int32_t *values, size_t count, double *target);

/// Writes `value / unit % turn * factor` for each value, and null for null.
/// - Returns: false, with arbitrary results, unless all other values lie from 0 to 2^50.
bool weir_clock_part(const int64_t *values, size_t count, int64_t unit, int64_t turn, int32_t factor, int32_t *parts);

/// The lowest and the highest of integers; of none, the highest and the lowest that there can be.
void weir_extremes_i32(const int32_t *values, size_t count, int32_t *lowest, int32_t *highest);
void weir_extremes_i64(const int64_t *values, size_t count, int64_t *lowest, int64_t *highest);

/// A column of unscaled decimals or of integers. The kernels on it compute the rows from `start` up to `end`, and
/// return false after an overflow.
typedef struct {
  const void *values;
  /// The bytes of an element: 1, 2, 4, 8 or 16.
  size_t width;
  /// The bytes from one row to the next; 0 for a scalar.
  size_t step;
  /// The power of ten, up to 38, by which a kernel multiplies the values.
  int added_digits;
} weir_decimals;

/// `WEIR_NEAREST` rounds half away from zero.
typedef enum { WEIR_TRUNCATE, WEIR_NEAREST, WEIR_FLOOR, WEIR_CEILING } weir_rounding;
typedef enum { WEIR_FAIL, WEIR_GIVE_NULL, WEIR_SATURATE } weir_overflow;

/// The double that is nearest to a signed integer of two words.
double weir_double_of_int128(uint64_t low, uint64_t high);

/// Ignores `added_digits`.
void weir_decimals_to_doubles(weir_decimals column, size_t start, size_t end, double divisor, double *results);

/// Rounds the last digits away, and then applies `added_digits`. A result has `width` bytes.
bool weir_rescale_decimals(
    weir_decimals column, size_t start, size_t end, int dropped_digits, weir_rounding rounding, weir_overflow overflow,
    void *results, size_t width);

/// The operations from `WEIR_ADD` to `WEIR_MAXIMUM`. Quotients are truncated. The minimum and the maximum skip a null.
/// Otherwise a null, or a divisor of zero, gives null.
bool weir_combine_decimals(
    weir_operation operation, weir_decimals left, weir_decimals right, size_t start, size_t end, void *results,
    size_t width);

/// `answers` has the results for less, equal and greater. Null is less than all numbers.
void weir_compare_decimals(
    weir_decimals left, weir_decimals right, size_t start, size_t end, const int8_t *answers, int8_t *results);
