// A password costs 1.2 million compressions of SHA-256 (FIPS 180-4), so they use the processor's instructions for it.
#include "CPBKDF2.h"

#include <string.h>

typedef void Compression(uint32_t state[8], const uint32_t block[16]);

static const uint32_t first_state[8] = {
  0x6A09E667, 0xBB67AE85, 0x3C6EF372, 0xA54FF53A, 0x510E527F, 0x9B05688C, 0x1F83D9AB, 0x5BE0CD19,
};

static const uint32_t constants[64] = {
  0x428A2F98, 0x71374491, 0xB5C0FBCF, 0xE9B5DBA5, 0x3956C25B, 0x59F111F1, 0x923F82A4, 0xAB1C5ED5,
  0xD807AA98, 0x12835B01, 0x243185BE, 0x550C7DC3, 0x72BE5D74, 0x80DEB1FE, 0x9BDC06A7, 0xC19BF174,
  0xE49B69C1, 0xEFBE4786, 0x0FC19DC6, 0x240CA1CC, 0x2DE92C6F, 0x4A7484AA, 0x5CB0A9DC, 0x76F988DA,
  0x983E5152, 0xA831C66D, 0xB00327C8, 0xBF597FC7, 0xC6E00BF3, 0xD5A79147, 0x06CA6351, 0x14292967,
  0x27B70A85, 0x2E1B2138, 0x4D2C6DFC, 0x53380D13, 0x650A7354, 0x766A0ABB, 0x81C2C92E, 0x92722C85,
  0xA2BFE8A1, 0xA81A664B, 0xC24B8B70, 0xC76C51A3, 0xD192E819, 0xD6990624, 0xF40E3585, 0x106AA070,
  0x19A4C116, 0x1E376C08, 0x2748774C, 0x34B0BCB5, 0x391C0CB3, 0x4ED8AA4A, 0x5B9CCA4F, 0x682E6FF3,
  0x748F82EE, 0x78A5636F, 0x84C87814, 0x8CC70208, 0x90BEFFFA, 0xA4506CEB, 0xBEF9A3F7, 0xC67178F2,
};

#define TURN(word, count) __builtin_rotateright32(word, count)

static void compress_portably(uint32_t state[8], const uint32_t block[16]) {
  uint32_t words[64];
  memcpy(words, block, 64);
  uint32_t a = state[0], b = state[1], c = state[2], d = state[3];
  uint32_t e = state[4], f = state[5], g = state[6], h = state[7];
#pragma unroll
  for (int round = 0; round < 64; round++) {
    if (round >= 16) {
      uint32_t early = words[round - 15], late = words[round - 2];
      words[round] = words[round - 16] + (TURN(early, 7) ^ TURN(early, 18) ^ early >> 3) + words[round - 7]
                     + (TURN(late, 17) ^ TURN(late, 19) ^ late >> 10);
    }
    uint32_t sum = h + (TURN(e, 6) ^ TURN(e, 11) ^ TURN(e, 25)) + (g ^ (e & (f ^ g))) + constants[round] + words[round];
    uint32_t next = sum + (TURN(a, 2) ^ TURN(a, 13) ^ TURN(a, 22)) + ((a & b) | (c & (a | b)));
    h = g, g = f, f = e, e = d + sum, d = c, c = b, b = a, a = next;
  }
  uint32_t added[8] = {a, b, c, d, e, f, g, h};
  for (int index = 0; index < 8; index++) state[index] += added[index];
}

#if defined(__x86_64__)
#include <cpuid.h>
#include <immintrin.h>

__attribute__((target("sha,sse4.1")))
static void compress_by_instructions(uint32_t state[8], const uint32_t block[16]) {
  // The instructions want the words of the state in the orders ABEF and CDGH, from the highest lane down.
  __m128i first_abef = _mm_set_epi32(state[0], state[1], state[4], state[5]), abef = first_abef;
  __m128i first_cdgh = _mm_set_epi32(state[2], state[3], state[6], state[7]), cdgh = first_cdgh;
  __m128i words[16];
  memcpy(words, block, 64);
#pragma unroll
  for (int step = 0; step < 16; step++) {
    if (step >= 4) {
      __m128i early = _mm_sha256msg1_epu32(words[step - 4], words[step - 3]);
      __m128i middle = _mm_alignr_epi8(words[step - 1], words[step - 2], 4);
      words[step] = _mm_sha256msg2_epu32(_mm_add_epi32(early, middle), words[step - 1]);
    }
    __m128i sums = _mm_add_epi32(words[step], _mm_loadu_si128((const __m128i *)constants + step));
    cdgh = _mm_sha256rnds2_epu32(cdgh, abef, sums);
    abef = _mm_sha256rnds2_epu32(abef, cdgh, _mm_shuffle_epi32(sums, 0x0E));
  }
  abef = _mm_add_epi32(abef, first_abef);
  cdgh = _mm_add_epi32(cdgh, first_cdgh);
  _mm_storeu_si128((__m128i *)state, _mm_shuffle_epi32(_mm_unpackhi_epi64(cdgh, abef), 0x1B));
  _mm_storeu_si128((__m128i *)state + 1, _mm_shuffle_epi32(_mm_unpacklo_epi64(cdgh, abef), 0x1B));
}
#endif

static Compression *fastest_compression(void) {
#if defined(__x86_64__)
  unsigned a, b, c, d;
  if (__get_cpuid_count(7, 0, &a, &b, &c, &d) && b & bit_SHA) return compress_by_instructions;
#endif
  return compress_portably;
}

static uint32_t big_endian_word(const uint8_t *bytes) {
  return (uint32_t)bytes[0] << 24 | bytes[1] << 16 | bytes[2] << 8 | bytes[3];
}

void weir_pbkdf2_continue(const uint8_t *key, uint8_t *sum, uint32_t rounds) {
  Compression *compress = fastest_compression();
  // The states of the inner and the outer hash after their first block, which is the same in all rounds.
  uint32_t keyed[2][8], state[8], total[8];
  for (int side = 0; side < 2; side++) {
    uint32_t padded[16], mask = side == 0 ? 0x36363636 : 0x5C5C5C5C;
    for (int index = 0; index < 16; index++) padded[index] = big_endian_word(key + 4 * index) ^ mask;
    memcpy(keyed[side], first_state, 32);
    compress(keyed[side], padded);
  }
  // The second block has a digest, and the padding of a message of 96 bytes.
  uint32_t block[16] = {[8] = 0x80000000, [15] = 96 * 8};
  for (int index = 0; index < 8; index++) block[index] = total[index] = big_endian_word(sum + 4 * index);
  for (uint32_t round = 1; round < rounds; round++) {
    for (int side = 0; side < 2; side++) {
      memcpy(state, keyed[side], 32);
      compress(state, block);
      memcpy(block, state, 32);
    }
    for (int index = 0; index < 8; index++) total[index] ^= block[index];
  }
  for (int index = 0; index < 32; index++) sum[index] = (uint8_t)(total[index / 4] >> (24 - index % 4 * 8));
}
