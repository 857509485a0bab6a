#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/// Writes `base` plus each of `count` codes of `bits` bits: 1 to 56, or 64. Eight bytes of padding follow the codes.
void weir_unpack(const uint8_t *packed, size_t bits, int64_t base, size_t count, int64_t *target);

/// Writes `before + step`, `before + 2 * step` and so on.
void weir_fill_steps(int64_t before, int64_t step, size_t count, int64_t *target);

/// Replaces integers below 2^51 by the doubles that they give when divided by `power`. Null stays null.
/// - Parameter is_float: whether the results are rounded to floats.
void weir_units_to_numbers(int64_t *words, size_t count, double power, bool is_float);

/// Writes the integers from which `weir_units_to_numbers` gets exactly these numbers, and null where there is none.
/// - Returns: how many numbers, nulls aside, have none.
size_t weir_numbers_to_units(const double *values, size_t count, double power, bool is_float, int64_t *units);

/// The extremes of the values that are not missing. Without any value they are the wrong way round.
typedef struct { int64_t least, greatest; size_t missing; } weir_integer_range;
typedef struct { double least, greatest; size_t missing; } weir_double_range;

weir_integer_range weir_range_of_integers(const int64_t *values, size_t count);
weir_double_range weir_range_of_doubles(const double *values, size_t count);

/// The range of the differences from the value before. It is missing for the first value, where it is negative, and
/// where it overflows.
weir_integer_range weir_range_of_steps(const int64_t *values, size_t count);

/// Adds `8 * chunks` numbers in eight lanes by Knuth's TwoSum: `lows` collects the rounding errors of `highs`.
/// - Returns: how many numbers were null or NaN, and left out.
size_t weir_add_up_exactly(const double *values, size_t chunks, double *highs, double *lows);
