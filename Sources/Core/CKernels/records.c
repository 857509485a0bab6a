// Scans CSV 64 bytes at a time, with a bit for each byte.
// Source: Langdale and Lemire, "Parsing Gigabytes of JSON per Second" (2019), section 3.1.
#include "CKernels.h"
#include "clones.h"

typedef uint8_t byte_block __attribute__((ext_vector_type(64)));
typedef bool bit_block __attribute__((ext_vector_type(64)));

/// A bit for each of the 64 bytes that is equal to `wanted`.
static inline __attribute__((always_inline)) uint64_t bits_of(const uint8_t *bytes, uint8_t wanted) {
    byte_block block;
    memcpy(&block, bytes, sizeof block);
    bit_block matches = __builtin_convertvector(block == wanted, bit_block);
    uint64_t bits;
    memcpy(&bits, &matches, sizeof bits);
    return bits;
}

WEIR_CLONES_256
int weir_count_bytes(const uint8_t *bytes, size_t count, uint8_t first, uint8_t second, size_t *counts) {
    size_t firsts = 0, seconds = 0, offset = 0;
    byte_block all = 0;
    for (; offset + 64 <= count; offset += 64) {
        byte_block block;
        memcpy(&block, bytes + offset, sizeof block);
        all |= block;
        firsts += (size_t)__builtin_popcountll(bits_of(bytes + offset, first));
        seconds += (size_t)__builtin_popcountll(bits_of(bytes + offset, second));
    }
    uint8_t bits = __builtin_reduce_or(all);
#pragma clang loop vectorize(disable) unroll(disable)
    for (; offset < count; offset++) {
        bits |= bytes[offset];
        firsts += bytes[offset] == first;
        seconds += bytes[offset] == second;
    }
    counts[0] = firsts;
    counts[1] = seconds;
    return bits < 0x80;
}

WEIR_CLONES_256
size_t weir_split_records(
    const uint8_t *text, size_t count, uint8_t delimiter, size_t cell_count, size_t records_max, uint32_t *record_ends,
    uint32_t *cell_ends
) {
    size_t records = 0, cells = 0;
    // The state after the last byte of the previous block. `in_quotes` has all bits or none, the others have bit 0.
    uint64_t in_quotes = 0, after_cell = 1, after_closing = 0, after_return = 0;
    for (size_t offset = 0; offset < count; offset += 64) {
        uint64_t line_feeds = bits_of(text + offset, '\n');
        uint64_t ends = line_feeds | bits_of(text + offset, delimiter);
        uint64_t quotes = bits_of(text + offset, '"');
        uint64_t irregular = count - offset < 64 ? ~0ull << (count - offset) : 0;
        if (quotes | in_quotes | after_closing | after_return) {
            // From each opening quote up to its closing one. A doubled quote closes the cell and opens it again.
            uint64_t quoted = quotes;
            for (int shift = 1; shift < 64; shift *= 2) quoted ^= quoted << shift;
            quoted ^= in_quotes;
            ends &= ~quoted;
            uint64_t closing = quotes & ~quoted;
            uint64_t follows_closing = closing << 1 | after_closing;
            uint64_t returns = follows_closing & bits_of(text + offset, '\r');
            irregular |= quotes & quoted & ~(ends << 1 | after_cell | follows_closing);
            irregular |= follows_closing & ~(ends | quotes | returns);
            irregular |= (returns << 1 | after_return) & ~line_feeds;
            in_quotes = 0 - (quoted >> 63);
            after_closing = closing >> 63;
            after_return = returns >> 63;
        }
        after_cell = ends >> 63;
        ends &= (irregular - 1) & ~irregular;
        if (cell_ends) {
            // Groups of eight save mispredicted branches. The next block overwrites the surplus.
            uint32_t *target = cell_ends + cells;
            for (uint64_t rest = ends; rest; target += 8) {
#pragma clang loop vectorize(disable) unroll(full)
                for (int index = 0; index < 8; index++, rest &= rest - 1) {
                    *(volatile uint32_t *)(target + index) = (uint32_t)offset + __builtin_ctzll(rest | 1ull << 63);
                }
            }
        }
        for (uint64_t rest = line_feeds & ends; rest; rest &= rest - 1) {
            size_t total = cells + (size_t)__builtin_popcountll(ends & (rest ^ (rest - 1)));
            if (cell_count && total != (records + 1) * cell_count) return records;
            record_ends[records++] = (uint32_t)offset + __builtin_ctzll(rest);
            if (records == records_max) return records;
        }
        cells += (size_t)__builtin_popcountll(ends);
        if (irregular || (cell_count && cells >= (records + 1) * cell_count)) return records;
    }
    return records;
}
