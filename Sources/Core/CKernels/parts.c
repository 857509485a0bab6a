// Loops of `PartedNumbering`. None has a branch on whether a key is new: that cannot be predicted.
#include "CKernels.h"
#include "clones.h"

void weir_hash_to_parts(uint64_t *keys, size_t count, unsigned part_bits, int32_t *parts, size_t *counts) {
  for (size_t row = 0; row < count; row++) {
    // Both steps can be undone. The highest bits of a product depend on all bits of its factor.
    uint64_t hash = (keys[row] ^ keys[row] >> 32) * 0x9E3779B97F4A7C15;
    keys[row] = hash;
    parts[row] = (int32_t)(hash >> (64 - part_bits));
    counts[hash >> (64 - part_bits)]++;
  }
}

size_t weir_number_hashes(weir_part_table table, size_t begin, size_t end, size_t next, int32_t *restrict marks) {
  const size_t mask = ((size_t)1 << table.slot_bits) - 1;
  for (size_t index = begin; index < end; index++) {
    uint64_t hash = table.hashes[index];
    // An empty slot stands for the next group, which then has this hash.
    table.hashes[next] = hash;
    size_t place = hash << table.part_bits >> (64 - table.slot_bits), group, is_new;
    for (;; place = (place + 1) & mask) {
      size_t slot = table.slots[place];
      is_new = (slot - 1) >> 63;
      group = slot - 1 + (-is_new & (next + 1));
      if (__builtin_expect(table.hashes[group] == hash, 1)) break;
    }
    table.slots[place] = (uint32_t)group + 1;
    marks[index] = (int32_t)(group ^ -is_new);
    next += is_new;
  }
  return next;
}

size_t weir_collect_marks(const int32_t *marks, size_t *places, size_t count, int32_t *rows, int32_t *first_rows) {
  size_t found = 0;
  for (size_t row = 0; row < count; row++) {
    const int32_t *mark = marks + places[rows[row]]++;
    __builtin_prefetch(mark + 16);
    rows[row] = *mark ^ *mark >> 31;
    first_rows[found] = (int32_t)row;
    found += (uint32_t)*mark >> 31;
  }
  return found;
}
