#include "spans.h"
#include "clones.h"
#include <string.h>

enum { short_bytes_max = 15, length_bits = 28 };

static inline uint64_t load_8(const uint8_t *bytes) {
  uint64_t word;
  memcpy(&word, bytes, sizeof word);
  return word;
}

static inline uint64_t load_4(const uint8_t *bytes) {
  uint32_t word;
  memcpy(&word, bytes, sizeof word);
  return word;
}

/// Combines both halves of a 128-bit product: each bit of the result depends on all bits of the words.
static inline uint64_t fold(uint64_t low, uint64_t high) {
  __uint128_t product = (__uint128_t)(low ^ 0xA0761D6478BD642Fu) * (high ^ 0xE7037ED1A0B428DBu);
  return (uint64_t)product ^ (uint64_t)(product >> 64);
}

static inline uint64_t hash_long(weir_span span) {
  const uint8_t *bytes = span.bytes, *last = bytes + span.length - 16;
  uint64_t hash = span.length * 0x9E3779B97F4A7C15u;
  for (; bytes < last; bytes += 16) hash = fold(load_8(bytes), load_8(bytes + 8) ^ hash);
  return fold(load_8(last), load_8(last + 8) ^ hash);
}

/// The loads overlap, so that none reads beyond the key. The length replaces a byte that both of them have read.
static inline weir_packed_key pack_short(weir_span span) {
  const uint8_t *bytes = span.bytes, *end = bytes + span.length;
  uint64_t length = (uint64_t)span.length << 56;
  if (span.length >= 8) return (weir_packed_key){load_8(bytes), load_8(end - 8) >> 8 | length};
  if (span.length >= 4) return (weir_packed_key){load_4(bytes) | load_4(end - 4) << 32, length};
  if (span.length == 0) return (weir_packed_key){0, 0};
  return (weir_packed_key){(uint64_t)bytes[0] << 16 | (uint64_t)bytes[span.length / 2] << 8 | end[-1], length};
}

/// The highest bit marks a long key.
static inline weir_packed_key pack_long(weir_span span) {
  return (weir_packed_key){(uintptr_t)span.bytes, (uint64_t)1 << 63 | hash_long(span) << length_bits | span.length};
}

static inline bool is_long(weir_packed_key key) { return key.high >> 63; }
static inline const uint8_t *long_bytes(weir_packed_key key) { return (const uint8_t *)(uintptr_t)key.low; }
static inline size_t long_length(weir_packed_key key) { return key.high & ((1 << length_bits) - 1); }

/// The hash for the table: its highest bits choose the slot, and the bits below them are stored in the slot.
static inline uint32_t hash_packed(weir_packed_key key) {
  return (uint32_t)(fold(is_long(key) ? 0 : key.low, key.high) * 0x9E3779B97F4A7C15u >> 32);
}

static inline bool are_equal(weir_packed_key left, weir_packed_key right) {
  if (left.high != right.high) return false;
  return left.low == right.low || (is_long(left) && !memcmp(long_bytes(left), long_bytes(right), long_length(left)));
}

void weir_hash_spans(const weir_span *spans, size_t count, uint64_t *hashes) {
  for (size_t index = 0; index < count; index++) {
    if (spans[index].length > short_bytes_max) {
      hashes[index] = hash_long(spans[index]);
    } else {
      weir_packed_key key = pack_short(spans[index]);
      hashes[index] = fold(key.low, key.high);
    }
  }
}

bool weir_spans_are_equal(const weir_span *left, const weir_span *right, size_t count) {
  for (size_t index = 0; index < count; index++) {
    weir_span one = left[index], other = right[index];
    if (one.length != other.length) return false;
    if (one.bytes != other.bytes && memcmp(one.bytes, other.bytes, one.length)) return false;
  }
  return true;
}

static inline size_t home_of(uint32_t hash, int bits) { return hash >> (32 - bits); }
static inline uint32_t tag_of(uint32_t hash, int bits) { return (uint32_t)((uint64_t)hash << bits); }
static inline uint32_t mask_of(int bits) { return UINT32_MAX >> (32 - bits); }

/// The slot of a key, or the free slot for it.
static uint32_t *slot_of(const weir_span_table *table, weir_packed_key key, uint32_t hash) {
  uint32_t mask = mask_of(table->bits), tag = tag_of(hash, table->bits);
  for (size_t place = home_of(hash, table->bits);; place = (place + 1) & mask) {
    uint32_t slot = table->slots[place];
    if (!slot || ((slot ^ tag) <= mask && are_equal(table->keys[(slot & mask) - 1], key))) return table->slots + place;
  }
}

/// The keys of a batch, prepared for look-ups.
typedef struct {
  weir_packed_key keys[WEIR_SPAN_BATCH];
  uint32_t hashes[WEIR_SPAN_BATCH];
} span_batch;

/// Fills the batch, and writes the likely group of each key, or -1, to `ids`. Each loop prefetches the memory that the
/// next one reads, so that the cache misses overlap.
WEIR_CLONES
static void guess_groups(weir_span_table table, const weir_span *spans, size_t count, span_batch *batch, int32_t *ids) {
  const uint32_t mask = mask_of(table.bits);
  bool has_long = false;
  for (size_t index = 0; index < count; index++) {
    weir_packed_key key;
    if (spans[index].length > short_bytes_max) {
      key = pack_long(spans[index]);
      has_long = true;
    } else {
      key = pack_short(spans[index]);
    }
    uint32_t hash = hash_packed(key);
    __builtin_prefetch(table.slots + home_of(hash, table.bits));
    batch->keys[index] = key;
    batch->hashes[index] = hash;
  }
  for (size_t index = 0; index < count; index++) {
    // Most keys are in one of their first two slots, which are tested without a branch to mispredict.
    size_t home = home_of(batch->hashes[index], table.bits);
    uint32_t tag = tag_of(batch->hashes[index], table.bits);
    uint32_t first = table.slots[home] ^ tag, second = table.slots[(home + 1) & mask] ^ tag;
    uint32_t mark = first < second ? first : second;
    mark &= -(uint32_t)(mark <= mask);
    __builtin_prefetch((const void *)((uintptr_t)table.keys + ((uintptr_t)mark - 1) * sizeof *table.keys));
    ids[index] = (int32_t)(mark - 1);
  }
  for (size_t index = 0; has_long && index < count; index++) {
    if (ids[index] < 0 || !is_long(table.keys[ids[index]])) continue;
    weir_packed_key key = table.keys[ids[index]];
    __builtin_prefetch(long_bytes(key));
    __builtin_prefetch(long_bytes(key) + long_length(key) - 1);
  }
}

size_t weir_number_spans(weir_span_table *table, const weir_span *spans, size_t count, int32_t *ids, int32_t *added) {
  span_batch batch;
  guess_groups(*table, spans, count, &batch, ids);
  weir_packed_key *known = table->keys;
  size_t added_count = 0;
  for (size_t index = 0; index < count; index++) {
    if (__builtin_expect(ids[index] >= 0 && are_equal(known[ids[index]], batch.keys[index]), 1)) continue;
    uint32_t *slot = slot_of(table, batch.keys[index], batch.hashes[index]);
    if (!*slot) {
      known[table->groups++] = batch.keys[index];
      *slot = tag_of(batch.hashes[index], table->bits) | (uint32_t)table->groups;
      added[added_count++] = (int32_t)index;
    }
    ids[index] = (int32_t)((*slot & mask_of(table->bits)) - 1);
  }
  return added_count;
}

void weir_find_spans(const weir_span_table *table, const weir_span *spans, size_t count, int32_t *ids) {
  span_batch batch;
  guess_groups(*table, spans, count, &batch, ids);
  const weir_packed_key *known = table->keys;
  for (size_t index = 0; index < count; index++) {
    if (ids[index] >= 0 && are_equal(known[ids[index]], batch.keys[index])) continue;
    uint32_t slot = *slot_of(table, batch.keys[index], batch.hashes[index]);
    ids[index] = (int32_t)(slot ? (slot & mask_of(table->bits)) - 1 : table->groups);
  }
}

void weir_index_spans(weir_span_table *table, size_t first, size_t end) {
  for (size_t group = first; group < end; group++) {
    uint32_t hash = hash_packed(table->keys[group]);
    size_t place = home_of(hash, table->bits);
    while (table->slots[place]) place = (place + 1) & mask_of(table->bits);
    table->slots[place] = tag_of(hash, table->bits) | (uint32_t)(group + 1);
  }
}
