#pragma once
// Hashing and numbering of byte strings, a batch at a time.
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/// The bytes of one key. `length` is below 2^28.
typedef struct {
  const uint8_t *bytes;
  size_t length;
} weir_span;

/// A key in 16 bytes: up to 15 bytes and their length, or the address, the length and a hash of a longer key.
typedef struct {
  uint64_t low, high;
} weir_packed_key;

/// A hash table from keys to groups, with linear probing. It is small, so that the caches hold much of it.
typedef struct {
  /// `1 << bits` slots: 0 when free, else the group plus one in the lowest `bits` bits, and a part of the hash above.
  uint32_t *slots;
  /// The key of each group. The bytes of long keys must outlive the table.
  weir_packed_key *keys;
  size_t groups;
  /// From 1 to 32.
  int bits;
} weir_span_table;

/// The maximum `count` of `weir_number_spans` and `weir_find_spans`.
#define WEIR_SPAN_BATCH 256

/// Writes a 64-bit hash of each key.
void weir_hash_spans(const weir_span *spans, size_t count, uint64_t *hashes);

/// Whether each key of `left` equals the key of `right` at its index.
bool weir_spans_are_equal(const weir_span *left, const weir_span *right, size_t count);

/// Writes the group of each key to `ids`. A new key gets the next group, and its index is written to `added`.
/// The table must have room for `count` more keys, and more free slots than that.
/// - Returns: the number of new keys.
size_t weir_number_spans(weir_span_table *table, const weir_span *spans, size_t count, int32_t *ids, int32_t *added);

/// Writes the group of each key to `ids`; for a key that the table does not have, the number of groups.
void weir_find_spans(const weir_span_table *table, const weir_span *spans, size_t count, int32_t *ids);

/// Enters the keys of the groups from `first` to `end - 1` into the slots, which do not have them.
void weir_index_spans(weir_span_table *table, size_t first, size_t end);

/// The tokens of a pattern that are no bytes, and the answer for a string that is left to the caller.
enum { WEIR_ANY_TEXT = -1, WEIR_ONE_CHARACTER = -2, WEIR_UNDECIDED = 2 };

/// Writes 1 for each string that matches a pattern of `like`, else 0. Undecided are strings of more than 64 bytes,
/// those that may have foreign bytes, those beyond ASCII for a pattern that counts characters, and neighbours of these.
/// With `ignores_case` the letters of the pattern are small ones.
void weir_match_wildcards(
    const weir_span *spans, size_t count, const int16_t *tokens, size_t token_count, bool ignores_case, int8_t *flags);
