#pragma once
// The encodings of Parquet's pages. Source: `Encodings.md` of apache/parquet-format.
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/// The bytes after each input that these functions may read, and after each output that they may overwrite.
#define WEIR_PAGE_PADDING 64

/// Unpacks integers of 1 to 32 bits, which begin at the lowest bit of the first byte.
void weir_unpack_bits(const uint8_t *bytes, unsigned width, int32_t *values, size_t count);

/// Decodes the hybrid of run lengths and bit packing. False if `size` bytes have fewer values, or one is not below `limit`.
bool weir_decode_runs(const uint8_t *bytes, size_t size, unsigned width, size_t limit, int32_t *values, size_t count);

/// Whether such a hybrid, of at most 8 bits, begins with a run of `count` times `value`.
bool weir_is_run(const uint8_t *bytes, size_t size, uint8_t value, size_t count);

/// Decodes DELTA_BINARY_PACKED into integers of 4 or 8 bytes.
/// Returns the number of bytes that they took, or 0 unless there are exactly `count` values, which is not 0.
size_t weir_decode_deltas(const uint8_t *bytes, size_t size, void *values, size_t width, size_t count);

/// Copies the elements of 4, 8, 12 or 16 bytes at some indices. A negative index gives zeros.
void weir_gather_elements(const void *elements, size_t width, const int32_t *indices, size_t count, void *results);

/// Replaces each level that equals `present` by the number of such levels before it, and all others by -1.
/// Returns their number.
size_t weir_number_levels(int32_t *levels, size_t count, int32_t present);
