#pragma once
// The block format of Snappy, and the functions of libzstd.
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/// The size that a block declares for its result, or -1 if it declares none that its bytes can give.
int64_t weir_snappy_size(const void *block, size_t count);

/// Fills `target` from a block, and touches no byte outside the two.
/// - Returns: false if the block is damaged or has another size.
bool weir_snappy_decompress(const void *block, size_t count, void *target, size_t size);

/// The room that `weir_snappy_compress` needs for `size` bytes.
static inline size_t weir_snappy_bound(size_t size) { return size + size / 6 + 32; }

/// Compresses fewer than 2^32 bytes, and returns the size of the block.
size_t weir_snappy_compress(const void *source, size_t size, void *block);
