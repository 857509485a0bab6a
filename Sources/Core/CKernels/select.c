#include "CKernels.h"
#include "clones.h"
#if defined(__x86_64__)
#include <immintrin.h>
#endif

// A row is written always and kept only when it is wanted: no branch to mispredict.
static size_t rows_from(const int8_t *flags, size_t row, size_t count, int32_t first, int32_t *rows, size_t found) {
  for (; row < count; row++) {
    rows[found] = first + (int32_t)row;
    found += flags[row] > 0;
  }
  return found;
}

#if defined(__x86_64__)
__attribute__((target("avx512f,avx512bw,popcnt"))) static size_t rows_by_64(const int8_t *flags, size_t count, int32_t first, int32_t *rows) {
  const __m512i sixteen = _mm512_set1_epi32(16);
  __m512i numbers = _mm512_add_epi32(_mm512_set1_epi32(first), _mm512_setr_epi32(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15));
  size_t found = 0, row = 0;
  for (; row + 64 <= count; row += 64) {
    uint64_t wanted = _mm512_cmpgt_epi8_mask(_mm512_loadu_si512(flags + row), _mm512_setzero_si512());
    for (int part = 0; part < 4; part++) {
      __mmask16 of_part = (__mmask16)(wanted >> 16 * part);
      // To a register and from there to memory: compressing into memory is many times slower on some processors. What
      // is written behind the rows that are wanted lies within the room, because no more were found than were seen.
      _mm512_storeu_si512(rows + found, _mm512_maskz_compress_epi32(of_part, numbers));
      found += (size_t)_mm_popcnt_u32(of_part);
      numbers = _mm512_add_epi32(numbers, sixteen);
    }
  }
  return rows_from(flags, row, count, first, rows, found);
}

// For each byte the indices of its set bits, one in each byte of a word, from the lowest on.
#define INDEX(m, bit) ((uint64_t)((m) >> (bit) & 1) * (bit) << 8 * __builtin_popcount((m) & ((1 << (bit)) - 1)))
#define INDICES(m) (INDEX(m, 1) | INDEX(m, 2) | INDEX(m, 3) | INDEX(m, 4) | INDEX(m, 5) | INDEX(m, 6) | INDEX(m, 7))
#define INDICES_4(m) INDICES(m), INDICES(m + 1), INDICES(m + 2), INDICES(m + 3)
#define INDICES_16(m) INDICES_4(m), INDICES_4(m + 4), INDICES_4(m + 8), INDICES_4(m + 12)
#define INDICES_64(m) INDICES_16(m), INDICES_16(m + 16), INDICES_16(m + 32), INDICES_16(m + 48)
static const uint64_t set_bits[256] = {INDICES_64(0), INDICES_64(64), INDICES_64(128), INDICES_64(192)};

__attribute__((target("avx2,popcnt"))) static size_t rows_by_32(
    const int8_t *flags, size_t count, int32_t first, int32_t *rows) {
  __m256i start = _mm256_set1_epi32(first);
  size_t found = 0, row = 0;
  for (; row + 32 <= count; row += 32) {
    __m256i some = _mm256_loadu_si256((const __m256i *)(flags + row));
    uint32_t wanted = (uint32_t)_mm256_movemask_epi8(_mm256_cmpgt_epi8(some, _mm256_setzero_si256()));
    for (int part = 0; part < 4; part++) {
      uint32_t of_part = wanted >> 8 * part & 0xFF;
      __m256i indices = _mm256_cvtepu8_epi32(_mm_loadl_epi64((const __m128i *)(set_bits + of_part)));
      _mm256_storeu_si256((__m256i *)(rows + found), _mm256_add_epi32(start, indices));
      found += (size_t)_mm_popcnt_u32(of_part);
      start = _mm256_add_epi32(start, _mm256_set1_epi32(8));
    }
  }
  return rows_from(flags, row, count, first, rows, found);
}
#endif

bool weir_has_avx2(void) {
#if defined(__x86_64__)
  return __builtin_cpu_supports("avx2");
#else
  return false;
#endif
}

size_t weir_true_rows(const int8_t *flags, size_t count, int32_t first, int32_t *rows) {
#if defined(__x86_64__)
  if (__builtin_cpu_supports("avx512bw")) return rows_by_64(flags, count, first, rows);
  if (__builtin_cpu_supports("avx2")) return rows_by_32(flags, count, first, rows);
#endif
  return rows_from(flags, 0, count, first, rows, 0);
}

WEIR_CLONES
size_t weir_count_true(const int8_t *flags, size_t count) {
  size_t found = 0, row = 0;
  // Sums of one byte fill a vector with the most rows.
  for (; row + 128 <= count; row += 128) {
    uint8_t of_part = 0;
    for (size_t index = 0; index < 128; index++) of_part += flags[row + index] > 0;
    found += of_part;
  }
  for (; row < count; row++) found += flags[row] > 0;
  return found;
}

#define BLEND(chosen_of_row, other_of_row) \
  for (size_t row = 0; row < count; row++) { \
    uint64_t first = chosen_of_row, second = other_of_row; \
    results[row] = flags[row] < 0 ? null : flags[row] ? first : second; \
  }

WEIR_CLONES
void weir_blend(
    const int8_t *flags, const uint64_t *chosen, size_t chosen_step, const uint64_t *other, size_t other_step,
    uint64_t null, uint64_t *restrict results, size_t count) {
  if (chosen_step && other_step) {
    BLEND(chosen[row], other[row])
  } else if (chosen_step) {
    BLEND(chosen[row], *other)
  } else if (other_step) {
    BLEND(*chosen, other[row])
  } else {
    BLEND(*chosen, *other)
  }
}

size_t weir_keep_rows(const int8_t *flags, size_t count, int32_t *rows) {
  size_t kept = 0;
  for (size_t place = 0; place < count; place++) {
    rows[kept] = rows[place];
    kept += flags[place] > 0;
  }
  return kept;
}

#define PICK(name, element) \
  void name(const element *elements, const int32_t *rows, size_t count, element *restrict results) { \
    for (size_t place = 0; place < count; place++) results[place] = elements[rows[place]]; \
  }

PICK(weir_pick_1, uint8_t)
PICK(weir_pick_2, uint16_t)
PICK(weir_pick_4, uint32_t)
PICK(weir_pick_8, uint64_t)
