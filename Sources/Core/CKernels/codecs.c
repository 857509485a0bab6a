// The block format of Snappy. Source: `format_description.txt` of google/snappy.
#include "include/codecs.h"

#include <string.h>

#define UNLIKELY(condition) __builtin_expect(!!(condition), 0)

static inline uint32_t load32(const uint8_t *bytes) { uint32_t word; memcpy(&word, bytes, 4); return word; }
static inline uint64_t load64(const uint8_t *bytes) { uint64_t word; memcpy(&word, bytes, 8); return word; }

// Returns the first element, or null.
static const uint8_t *read_size(const uint8_t *in, size_t count, uint64_t *size) {
  *size = 0;
  for (size_t index = 0; index < 5 && index < count; index++) {
    *size |= (uint64_t)(in[index] & 0x7F) << (7 * index);
    // The densest element has 3 bytes for 64.
    if (in[index] < 0x80) return *size <= 22 * count ? in + index + 1 : NULL;
  }
  return NULL;
}

int64_t weir_snappy_size(const void *block, size_t count) {
  uint64_t size;
  return read_size(block, count, &size) ? (int64_t)size : -1;
}

// For each tag, the length of its element less the part of the distance that is in the tag; the length is the lowest
// byte. Less the rest of the distance, this is positive unless the element is a short literal or a copy that does not
// overlap itself.
#define ENTRY(tag) \
  ((tag) % 4 == 3 || ((tag) % 4 == 0 && (tag) >= 240) ? 255 \
   : (tag) % 4 == 2 ? (tag) / 4 + 1 \
   : (tag) % 4 == 1 ? (tag) / 4 % 8 + 4 - (tag) / 32 * 256 \
   : (tag) / 4 + 1 - 256)
#define ENTRIES4(tag) ENTRY(tag), ENTRY(tag + 1), ENTRY(tag + 2), ENTRY(tag + 3)
#define ENTRIES16(tag) ENTRIES4(tag), ENTRIES4(tag + 4), ENTRIES4(tag + 8), ENTRIES4(tag + 12)
#define ENTRIES64(tag) ENTRIES16(tag), ENTRIES16(tag + 16), ENTRIES16(tag + 32), ENTRIES16(tag + 48)
static const int16_t entries[256] = {ENTRIES64(0), ENTRIES64(64), ENTRIES64(128), ENTRIES64(192)};

// The bytes that `decompress_short` may touch from the start of an element on, in the block and in the target.
enum { margin = 80 };

// Repeats the last `distance` bytes, and writes up to 15 bytes too many.
static inline void repeat(uint8_t *out, size_t distance, size_t length) {
  const uint8_t *from = out - distance, *end = out + length;
  for (; out - from < 16 && out < end; out += out - from) memmove(out, from, 16);
  for (; out < end; out += 16, from += 16) memcpy(out, from, 16);
}

// Decodes elements of up to 64 bytes by copies of a fixed size. Literals and copies alternate at random, so they share
// one path without a branch. The ends of both buffers, and every fault, are left to the caller.
static inline void decompress_short(
  const uint8_t **position, const uint8_t *in_end, uint8_t *target, size_t *written, size_t size
) {
  const uint8_t *in = *position;
  size_t done = *written;
  if (in_end - in <= margin || size - done <= margin) return;
  const uint8_t *in_limit = in_end - margin;
  size_t limit = size - margin, tag = *in;
  do {
    size_t kind = tag & 3;
    ptrdiff_t entry = entries[tag];
    size_t length = entry & 0xFF;
    ptrdiff_t excess = entry - (ptrdiff_t)(load32(in + 1) & (uint16_t)(0x0000FFFF00FF0000 >> 16 * kind));
    // Where a copy starts in the target. It is 256 bytes back for a literal, which does not use it.
    ptrdiff_t start = (ptrdiff_t)(done - length) + excess;
    const uint8_t *after_literal = in + 2 + (tag >> 2), *after_copy = in + 1 + kind;
    if (UNLIKELY(excess > 0 || start < 0)) {
      if (length > 64 || (kind != 0 && (start < 0 || (size_t)start == done))) break;
      if (kind != 0) {
        repeat(target + done, done - start, length);
        done += length;
        in = after_copy;
        tag = *in;
        continue;
      }
    }
    size_t literal_tag = *(const volatile uint8_t *)after_literal, copy_tag = *(const volatile uint8_t *)after_copy;
    uintptr_t copied = (uintptr_t)target + start;
    const uint8_t *from = (const uint8_t *)(__builtin_unpredictable(kind == 0) ? (uintptr_t)(in + 1) : copied);
    in = __builtin_unpredictable(kind == 0) ? after_literal : after_copy;
    tag = __builtin_unpredictable(kind == 0) ? literal_tag : copy_tag;
    memmove(target + done, from, 16);
    if (UNLIKELY(length > 16)) memmove(target + done + 16, from + 16, 48);
    done += length;
  } while (in < in_limit && done < limit);
  *position = in;
  *written = done;
}

bool weir_snappy_decompress(const void *block, size_t count, void *result, size_t size) {
  uint64_t declared;
  const uint8_t *in = read_size(block, count, &declared);
  if (!in || declared != size) return false;
  const uint8_t *end = (const uint8_t *)block + count;
  uint8_t *target = result;
  size_t done = 0;
  while (in < end) {
    decompress_short(&in, end, target, &done, size);
    size_t tag = *in++, kind = tag & 3, length = (tag >> 2) + 1, number = 0;
    size_t width = kind == 3 ? 4 : kind != 0 ? kind : length > 60 ? length - 60 : 0;
    if ((size_t)(end - in) < width) return false;
    for (size_t index = 0; index < width; index++) number |= (size_t)*in++ << 8 * index;
    if (kind == 0) {
      if (width != 0) length = number + 1;
      if (length > (size_t)(end - in) || length > size - done) return false;
      memcpy(target + done, in, length);
      in += length;
    } else {
      if (kind == 1) length = (tag >> 2 & 7) + 4, number |= tag >> 5 << 8;
      if (number == 0 || number > done || length > size - done) return false;
      for (size_t index = done; index < done + length; index++) target[index] = target[index - number];
    }
    done += length;
  }
  return done == size;
}

// `readable` bytes may be read at `from`. The length is 1 to 65,536.
static inline uint8_t *put_literal(uint8_t *out, const uint8_t *from, size_t length, size_t readable) {
  if (length <= 60) {
    *out++ = (uint8_t)((length - 1) << 2);
  } else {
    *out++ = 61 << 2, *out++ = (uint8_t)(length - 1), *out++ = (uint8_t)((length - 1) >> 8);
  }
  if (length <= 16 && readable >= 16) memcpy(out, from, 16); else memcpy(out, from, length);
  return out + length;
}

static inline uint8_t *put_copy(uint8_t *out, size_t distance, size_t length) {
  while (length > 64) {
    // At least 4 bytes remain.
    size_t part = length < 68 ? 60 : 64;
    *out++ = (uint8_t)((part - 1) << 2 | 2), *out++ = (uint8_t)distance, *out++ = (uint8_t)(distance >> 8);
    length -= part;
  }
  bool is_short = length < 12 && distance < 2048;
  out[0] = (uint8_t)(is_short ? distance >> 8 << 5 | (length - 4) << 2 | 1 : (length - 1) << 2 | 2);
  out[1] = (uint8_t)distance, out[2] = (uint8_t)(distance >> 8);
  return out + 3 - is_short;
}

enum { hash_bits = 14, part_bytes = 1 << 16 };

static inline size_t hash(uint32_t word) { return word * 2654435761u >> (32 - hash_bits); }

// Compresses at most `part_bytes`, so that a position has 16 bits.
static uint8_t *compress_part(const uint8_t *in, size_t size, uint8_t *out) {
  uint16_t places[1 << hash_bits];
  memset(places, 0, sizeof places);
  size_t plain = 0, misses = 32;
  for (size_t at = 1; at + 8 <= size;) {
    uint32_t word = load32(in + at);
    size_t earlier = places[hash(word)];
    places[hash(word)] = (uint16_t)at;
    if (load32(in + earlier) != word) {
      // Where nothing matches for long, the steps grow.
      at += misses++ >> 5;
      continue;
    }
    size_t length = 4;
    uint64_t difference = 0;
    while (at + length + 8 <= size && !(difference = load64(in + at + length) ^ load64(in + earlier + length))) {
      length += 8;
    }
    if (difference) length += __builtin_ctzll(difference) >> 3;
    if (at > plain) out = put_literal(out, in + plain, at - plain, size - plain);
    out = put_copy(out, at - earlier, length);
    plain = at += length;
    misses = 32;
    if (at + 8 <= size) places[hash(load32(in + at - 1))] = (uint16_t)(at - 1);
  }
  return plain < size ? put_literal(out, in + plain, size - plain, size - plain) : out;
}

size_t weir_snappy_compress(const void *source, size_t size, void *block) {
  uint8_t *out = block;
  size_t rest = size;
  for (; rest >= 0x80; rest >>= 7) *out++ = (uint8_t)(rest | 0x80);
  *out++ = (uint8_t)rest;
  for (size_t start = 0; start < size; start += part_bytes) {
    out = compress_part((const uint8_t *)source + start, size - start < part_bytes ? size - start : part_bytes, out);
  }
  return out - (uint8_t *)block;
}
