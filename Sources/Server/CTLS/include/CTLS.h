// TLS over bytes in memory, by OpenSSL 3. The library is loaded at the first use, so other runs do not pay for it.
#pragma once

#include <stdbool.h>
#include <stddef.h>

typedef struct weir_tls_context weir_tls_context;
typedef struct weir_tls_session weir_tls_session;

// The reason of a failure, ended by a zero byte.
typedef struct {
  char text[256];
} weir_tls_error;

typedef enum { WEIR_TLS_NEEDS_INPUT = 0, WEIR_TLS_CLOSED = -1, WEIR_TLS_FAILED = -2 } weir_tls_status;

// Each of these gives NULL or false after a failure, and fills `error`. Certificates and keys are PEM texts.
weir_tls_context *weir_tls_new_context(weir_tls_error *error);
bool weir_tls_use_chain(weir_tls_context *context, const void *pem, int count, weir_tls_error *error);
bool weir_tls_use_key(weir_tls_context *context, const void *pem, int count, weir_tls_error *error);
bool weir_tls_trust(weir_tls_context *context, const void *pem, int count, weir_tls_error *error);
bool weir_tls_trust_system(weir_tls_context *context, weir_tls_error *error);
void weir_tls_free_context(weir_tls_context *context);

// `host` is NULL for the server's side. A client verifies the certificate, and that it names `host`.
weir_tls_session *weir_tls_new_session(weir_tls_context *context, const char *host, weir_tls_error *error);
void weir_tls_free_session(weir_tls_session *session);

// Takes encrypted bytes from the peer.
bool weir_tls_feed(weir_tls_session *session, const void *bytes, int count);
// Goes on with the handshake, and decrypts. Gives a positive count or a `weir_tls_status`.
int weir_tls_read(weir_tls_session *session, void *buffer, int capacity, weir_tls_error *error);
bool weir_tls_is_established(const weir_tls_session *session);
// Encrypts all bytes. The session must be established.
bool weir_tls_write(weir_tls_session *session, const void *bytes, size_t count, weir_tls_error *error);
// Adds the notice that this side sends no more.
void weir_tls_shut_down(weir_tls_session *session);
// The number of encrypted bytes for the peer, and the call that takes them.
int weir_tls_output_count(const weir_tls_session *session);
int weir_tls_take_output(weir_tls_session *session, void *buffer, int capacity);

typedef struct weir_rsa_key weir_rsa_key;

// Generates a key pair. Gives NULL after a failure, and fills `error`.
weir_rsa_key *weir_rsa_new_key(int bits, weir_tls_error *error);
void weir_rsa_free_key(weir_rsa_key *key);
// Writes the public key as PEM text. Gives its length, or -1.
int weir_rsa_public_pem(weir_rsa_key *key, void *buffer, int capacity);
// Decrypts a block with the padding of PKCS #1 v1.5. Block and buffer have `count` bytes. Gives the length, or -1.
int weir_rsa_decrypt(weir_rsa_key *key, const void *block, void *buffer, int count);

// PBKDF2 with HMAC-SHA-256 (RFC 8018). Gives false after a failure, and fills `error`.
bool weir_pbkdf2_sha256(const void *password, int count, const unsigned char *salt, int salt_count, int rounds,
                        unsigned char key[32], weir_tls_error *error);

// Whether a file of keys exists, and gives no permission to its group or to other users.
bool weir_is_private_file(const char *path);
