#include "CKernels.h"
#include "clones.h"
#if defined(__x86_64__)
#include <immintrin.h>
#endif

static inline uint64_t word_at(const uint8_t *bytes) {
  uint64_t word;
  memcpy(&word, bytes, sizeof word);
  return word;
}

/// Returns the position after a varint, or null if it does not end before `end`.
static const uint8_t *read_varint(const uint8_t *bytes, const uint8_t *end, uint64_t *number) {
  *number = 0;
  for (unsigned shift = 0; bytes && bytes < end && shift < 64; shift += 7) {
    *number |= (uint64_t)(*bytes & 127) << shift;
    if (*bytes++ < 128) return bytes;
  }
  return NULL;
}

#if defined(__x86_64__)
// Eight values take `width` bytes. Each half of a register gets four, and each value is within four bytes.
__attribute__((target("avx2"))) static void unpack_by_8(const uint8_t *bytes, unsigned width, int32_t *values, size_t count) {
  const int half = (int)width / 2;
  __m256i bits = _mm256_mullo_epi32(_mm256_setr_epi32(0, 1, 2, 3, 4, 5, 6, 7), _mm256_set1_epi32((int)width));
  __m256i firsts = _mm256_sub_epi32(_mm256_srli_epi32(bits, 3), _mm256_setr_epi32(0, 0, 0, 0, half, half, half, half));
  __m256i order = _mm256_add_epi32(_mm256_mullo_epi32(firsts, _mm256_set1_epi32(0x01010101)), _mm256_set1_epi32(0x03020100));
  __m256i shifts = _mm256_and_si256(bits, _mm256_set1_epi32(7)), mask = _mm256_set1_epi32((1 << width) - 1);
  for (size_t index = 0; index < count; index += 8, bytes += width) {
    __m256i words = _mm256_shuffle_epi8(_mm256_loadu2_m128i((const __m128i *)(bytes + half), (const __m128i *)bytes), order);
    _mm256_storeu_si256((__m256i *)(values + index), _mm256_and_si256(_mm256_srlv_epi32(words, shifts), mask));
  }
}
#endif

void weir_unpack_bits(const uint8_t *bytes, unsigned width, int32_t *values, size_t count) {
#if defined(__x86_64__)
  if (width <= 24 && __builtin_cpu_supports("avx2")) return unpack_by_8(bytes, width, values, count);
#endif
  const uint64_t mask = ((uint64_t)1 << width) - 1;
  for (size_t index = 0, bit = 0; index < count; index++, bit += width) {
    values[index] = (int32_t)(word_at(bytes + bit / 8) >> bit % 8 & mask);
  }
}

WEIR_CLONES_256
bool weir_decode_runs(const uint8_t *bytes, size_t size, unsigned width, size_t limit, int32_t *values, size_t count) {
  if (width > 32) return false;
  const uint8_t *end = bytes + size;
  if (width == 0) memset(values, 0, count * sizeof *values);
  for (size_t done = 0; width > 0 && done < count;) {
    uint64_t head;
    if (!(bytes = read_varint(bytes, end, &head)) || head >> 34) return false;
    const size_t left = (size_t)(end - bytes), length = head & 1 ? head / 2 * 8 : head / 2;
    const size_t taken = length < count - done ? length : count - done;
    // The last group of a page may lack its unused values.
    const size_t used = ((head & 1 ? taken : 1) * width + 7) / 8;
    if (used > left) return false;
    if (head & 1) {
      weir_unpack_bits(bytes, width, values + done, taken);
    } else {
      const int32_t value = (int32_t)(word_at(bytes) & (((uint64_t)1 << 8 * used) - 1));
      for (size_t index = 0; index < taken; index++) values[done + index] = value;
    }
    bytes += used;
    done += taken;
  }
  uint32_t greatest = 0;
  for (size_t index = 0; index < count; index++) {
    greatest = (uint32_t)values[index] > greatest ? (uint32_t)values[index] : greatest;
  }
  return count == 0 || greatest < limit;
}

bool weir_is_run(const uint8_t *bytes, size_t size, uint8_t value, size_t count) {
  uint64_t head;
  const uint8_t *next = read_varint(bytes, bytes + size, &head);
  return next && next < bytes + size && head % 2 == 0 && head / 2 >= count && *next == value;
}

static inline uint64_t unzigzag(uint64_t number) { return number >> 1 ^ (0 - (number & 1)); }

static inline void store(void *values, size_t width, size_t index, uint64_t value) {
  if (width == 4) ((uint32_t *)values)[index] = (uint32_t)value;
  else ((uint64_t *)values)[index] = value;
}

size_t weir_decode_deltas(const uint8_t *bytes, size_t size, void *values, size_t width, size_t count) {
  const uint8_t *next = bytes, *end = bytes + size;
  uint64_t block, parts, total, value, least;
  next = read_varint(read_varint(next, end, &block), end, &parts);
  next = read_varint(read_varint(next, end, &total), end, &value);
  if (!next || total != count || count == 0 || block == 0 || block >> 31 || parts == 0 || parts > block) return 0;
  const size_t length = block / parts;
  if (block % parts || length % 8) return 0;
  store(values, width, 0, value = unzigzag(value));
  for (size_t done = 1; done < count;) {
    if (!(next = read_varint(next, end, &least)) || parts > (size_t)(end - next)) return 0;
    least = unzigzag(least);
    const uint8_t *widths = next;
    next += parts;
    for (size_t part = 0; part < parts && done < count; part++) {
      const size_t bits = widths[part], left = (size_t)(end - next);
      const size_t taken = length < count - done ? length : count - done;
      if (bits > 64 || (taken * bits + 7) / 8 > left) return 0;
      const uint64_t mask = bits == 64 ? UINT64_MAX : ((uint64_t)1 << bits) - 1;
      for (size_t index = 0, bit = 0; index < taken; index++, bit += bits) {
        uint64_t delta = word_at(next + bit / 8) >> bit % 8;
        if (bits > 56) delta |= (uint64_t)next[bit / 8 + 8] << 1 << (63 - bit % 8);
        store(values, width, done++, value += least + (delta & mask));
      }
      next += length / 8 * bits < left ? length / 8 * bits : left;
    }
  }
  return (size_t)(next - bytes);
}

// The first element is read for a negative index too, so that there is no branch to mispredict.
#define GATHER(word, words) \
  for (size_t place = 0; place < count; place++) { \
    const word mask = (word)0 - (indices[place] >= 0); \
    word element[words]; \
    memcpy(element, (const uint8_t *)elements + ((size_t)indices[place] & mask) * sizeof element, sizeof element); \
    for (size_t part = 0; part < words; part++) ((word *)results)[place * words + part] = element[part] & mask; \
  }

void weir_gather_elements(const void *elements, size_t width, const int32_t *indices, size_t count, void *results) {
  if (width == 4) GATHER(uint32_t, 1)
  if (width == 8) GATHER(uint64_t, 1)
  if (width == 12) GATHER(uint32_t, 3)
  if (width == 16) GATHER(uint64_t, 2)
}

size_t weir_number_levels(int32_t *levels, size_t count, int32_t present) {
  int32_t found = 0;
  for (size_t index = 0; index < count; index++) {
    const int32_t is_present = levels[index] == present;
    levels[index] = found | (is_present - 1);
    found += is_present;
  }
  return (size_t)found;
}
