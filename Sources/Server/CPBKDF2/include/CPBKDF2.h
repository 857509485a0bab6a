// The slow part of PBKDF2 with HMAC-SHA-256 (RFC 8018, section 5.2), for a result of one block.
#pragma once

#include <stdint.h>

/// `key` is the password as the 64 bytes of an HMAC key. `sum` has the 32 bytes of the first round, and gets those of
/// all `rounds`.
void weir_pbkdf2_continue(const uint8_t *key, uint8_t *sum, uint32_t rounds);
