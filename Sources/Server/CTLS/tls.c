#include "CTLS.h"

#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "functions.h"

const weir_tls_functions *weir_tls_linked;

static weir_tls_functions ssl;
static weir_tls_error load_failure;

static bool fail(weir_tls_error *error, const char *text) {
  snprintf(error->text, sizeof error->text, "%s", text);
  return false;
}

static bool fail_with_reason(weir_tls_error *error) {
  const char *reason = ssl.ERR_reason_error_string(ssl.ERR_peek_error());
  return fail(error, reason ? reason : "OpenSSL names no reason");
}

static void load(void) {
  // The event loops may still run when the process exits, so OpenSSL must not clean up then.
  uint64_t options = OPENSSL_INIT_LOAD_SSL_STRINGS | OPENSSL_INIT_LOAD_CRYPTO_STRINGS | OPENSSL_INIT_NO_ATEXIT;
  if (weir_tls_linked) {
    ssl = *weir_tls_linked;
    // The system's configuration may name modules, which a static program cannot load.
    options |= OPENSSL_INIT_NO_LOAD_CONFIG;
  } else {
    void *library = dlopen("libssl.so.3", RTLD_NOW | RTLD_LOCAL);
    bool is_complete = library != NULL;
#define WEIR_TLS_LOAD(name) is_complete = is_complete && (ssl.name = (__typeof__(name) *)dlsym(library, #name));
    WEIR_TLS_FUNCTIONS(WEIR_TLS_LOAD)
    if (!is_complete) {
      snprintf(load_failure.text, sizeof load_failure.text, "OpenSSL 3 (the package libssl3) is missing: %s", dlerror());
      return;
    }
  }
  if (!ssl.OPENSSL_init_ssl(options, NULL)) fail_with_reason(&load_failure);
}

static bool is_loaded(weir_tls_error *error) {
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  pthread_once(&once, load);
  if (load_failure.text[0]) *error = load_failure;
  return !load_failure.text[0];
}

// Contexts

weir_tls_context *weir_tls_new_context(weir_tls_error *error) {
  if (!is_loaded(error)) return NULL;
  ssl.ERR_clear_error();
  SSL_CTX *context = ssl.SSL_CTX_new(ssl.TLS_method());
  if (!context) {
    fail_with_reason(error);
    return NULL;
  }
  if (ssl.SSL_CTX_ctrl(context, SSL_CTRL_GET_MIN_PROTO_VERSION, 0, NULL) < TLS1_2_VERSION) {
    ssl.SSL_CTX_ctrl(context, SSL_CTRL_SET_MIN_PROTO_VERSION, TLS1_2_VERSION, NULL);
  }
  ssl.SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE);
  ssl.SSL_CTX_ctrl(context, SSL_CTRL_MODE, SSL_MODE_RELEASE_BUFFERS, NULL);
  // A client that only writes would never read its tickets, and its close would then reset the connection.
  ssl.SSL_CTX_set_num_tickets(context, 0);
  return (weir_tls_context *)context;
}

void weir_tls_free_context(weir_tls_context *context) { ssl.SSL_CTX_free((SSL_CTX *)context); }

// Keeps OpenSSL from asking at the terminal.
static int refuse_passphrase(char *buffer, int size, int writes, void *was_asked) {
  if (was_asked) *(bool *)was_asked = true;
  return -1;
}

typedef bool certificate_user(SSL_CTX *context, X509 *certificate, int index, weir_tls_error *error);

static bool for_each_certificate(
  weir_tls_context *context, const void *pem, int count, certificate_user *use, weir_tls_error *error) {
  ssl.ERR_clear_error();
  BIO *input = count > 0 ? ssl.BIO_new_mem_buf(pem, count) : NULL;
  int index = 0;
  bool is_good = true;
  X509 *certificate;
  while (input && is_good && (certificate = ssl.PEM_read_bio_X509(input, NULL, refuse_passphrase, NULL))) {
    is_good = use((SSL_CTX *)context, certificate, index++, error);
    ssl.X509_free(certificate);
  }
  ssl.BIO_free(input);
  if (!is_good) return false;
  if (input && ERR_GET_REASON(ssl.ERR_peek_last_error()) != PEM_R_NO_START_LINE) {
    return fail(error, "it has a damaged certificate");
  }
  return index > 0 || fail(error, "it has no certificate in PEM format");
}

static bool add_to_chain(SSL_CTX *context, X509 *certificate, int index, weir_tls_error *error) {
  if (index > 0) return ssl.SSL_CTX_ctrl(context, SSL_CTRL_CHAIN_CERT, 1, certificate) || fail_with_reason(error);
  if (ssl.X509_cmp_current_time(ssl.X509_get0_notAfter(certificate)) < 0) {
    return fail(error, "the certificate has expired");
  }
  if (ssl.X509_cmp_current_time(ssl.X509_get0_notBefore(certificate)) > 0) {
    return fail(error, "the certificate is not yet valid");
  }
  return ssl.SSL_CTX_use_certificate(context, certificate) || fail_with_reason(error);
}

static bool add_to_store(SSL_CTX *context, X509 *certificate, int index, weir_tls_error *error) {
  return ssl.X509_STORE_add_cert(ssl.SSL_CTX_get_cert_store(context), certificate) || fail_with_reason(error);
}

bool weir_tls_use_chain(weir_tls_context *context, const void *pem, int count, weir_tls_error *error) {
  return for_each_certificate(context, pem, count, add_to_chain, error);
}

bool weir_tls_trust(weir_tls_context *context, const void *pem, int count, weir_tls_error *error) {
  return for_each_certificate(context, pem, count, add_to_store, error);
}

bool weir_tls_trust_system(weir_tls_context *context, weir_tls_error *error) {
  ssl.ERR_clear_error();
  if (!ssl.SSL_CTX_set_default_verify_paths((SSL_CTX *)context)) return fail_with_reason(error);
  if (!weir_tls_linked || getenv("SSL_CERT_FILE") || getenv("SSL_CERT_DIR")) return true;
  // The linked library knows only the paths of the system that it was built on.
  static const char *const bundles[] = {
    "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem",
    "/etc/ssl/cert.pem"};
  for (size_t index = 0; index < sizeof bundles / sizeof *bundles; index++) {
    if (access(bundles[index], R_OK) != 0) continue;
    return ssl.SSL_CTX_load_verify_file((SSL_CTX *)context, bundles[index]) || fail_with_reason(error);
  }
  return true;
}

bool weir_tls_use_key(weir_tls_context *context, const void *pem, int count, weir_tls_error *error) {
  ssl.ERR_clear_error();
  bool is_encrypted = false;
  BIO *input = count > 0 ? ssl.BIO_new_mem_buf(pem, count) : NULL;
  EVP_PKEY *key = input ? ssl.PEM_read_bio_PrivateKey(input, NULL, refuse_passphrase, &is_encrypted) : NULL;
  ssl.BIO_free(input);
  if (!key) return fail(error, is_encrypted ? "the key has a passphrase" : "it has no private key in PEM format");
  bool fits = ssl.SSL_CTX_use_PrivateKey((SSL_CTX *)context, key) && ssl.SSL_CTX_check_private_key((SSL_CTX *)context);
  ssl.EVP_PKEY_free(key);
  return fits || fail(error, "the key does not match the certificate");
}

// Sessions

static bool expect_host(SSL *session, const char *host) {
  ssl.SSL_set_verify(session, SSL_VERIFY_PEER, NULL);
  if (ssl.X509_VERIFY_PARAM_set1_ip_asc(ssl.SSL_get0_param(session), host)) return true;
  return ssl.SSL_set1_host(session, host)
    && ssl.SSL_ctrl(session, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, (void *)host);
}

weir_tls_session *weir_tls_new_session(weir_tls_context *context, const char *host, weir_tls_error *error) {
  ssl.ERR_clear_error();
  SSL *session = ssl.SSL_new((SSL_CTX *)context);
  if (session) ssl.SSL_set_bio(session, ssl.BIO_new(ssl.BIO_s_mem()), ssl.BIO_new(ssl.BIO_s_mem()));
  if (!session || !ssl.SSL_get_rbio(session) || !ssl.SSL_get_wbio(session) || (host && !expect_host(session, host))) {
    fail_with_reason(error);
    ssl.SSL_free(session);
    return NULL;
  }
  (host ? ssl.SSL_set_connect_state : ssl.SSL_set_accept_state)(session);
  return (weir_tls_session *)session;
}

void weir_tls_free_session(weir_tls_session *session) { ssl.SSL_free((SSL *)session); }

bool weir_tls_feed(weir_tls_session *session, const void *bytes, int count) {
  return count == 0 || ssl.BIO_write(ssl.SSL_get_rbio((SSL *)session), bytes, count) == count;
}

int weir_tls_read(weir_tls_session *session, void *buffer, int capacity, weir_tls_error *error) {
  ssl.ERR_clear_error();
  int count = ssl.SSL_read((SSL *)session, buffer, capacity);
  if (count > 0) return count;
  int code = ssl.SSL_get_error((SSL *)session, count);
  if (code == SSL_ERROR_WANT_READ) return WEIR_TLS_NEEDS_INPUT;
  if (code == SSL_ERROR_ZERO_RETURN) return WEIR_TLS_CLOSED;
  long verdict = ssl.SSL_get_verify_result((SSL *)session);
  if (verdict == X509_V_OK) {
    fail_with_reason(error);
  } else {
    snprintf(
      error->text, sizeof error->text, "the certificate of the server is refused: %s",
      ssl.X509_verify_cert_error_string(verdict));
  }
  return WEIR_TLS_FAILED;
}

bool weir_tls_is_established(const weir_tls_session *session) { return ssl.SSL_is_init_finished((const SSL *)session); }

bool weir_tls_write(weir_tls_session *session, const void *bytes, size_t count, weir_tls_error *error) {
  ssl.ERR_clear_error();
  size_t written;
  return count == 0 || ssl.SSL_write_ex((SSL *)session, bytes, count, &written) || fail_with_reason(error);
}

void weir_tls_shut_down(weir_tls_session *session) { ssl.SSL_shutdown((SSL *)session); }

int weir_tls_output_count(const weir_tls_session *session) {
  return (int)ssl.BIO_ctrl(ssl.SSL_get_wbio((const SSL *)session), BIO_CTRL_PENDING, 0, NULL);
}

int weir_tls_take_output(weir_tls_session *session, void *buffer, int capacity) {
  int count = ssl.BIO_read(ssl.SSL_get_wbio((SSL *)session), buffer, capacity);
  return count > 0 ? count : 0;
}

// RSA

weir_rsa_key *weir_rsa_new_key(int bits, weir_tls_error *error) {
  if (!is_loaded(error)) return NULL;
  ssl.ERR_clear_error();
  EVP_PKEY *key = ssl.EVP_PKEY_Q_keygen(NULL, NULL, "RSA", (size_t)bits);
  if (!key) fail_with_reason(error);
  return (weir_rsa_key *)key;
}

void weir_rsa_free_key(weir_rsa_key *key) { ssl.EVP_PKEY_free((EVP_PKEY *)key); }

int weir_rsa_public_pem(weir_rsa_key *key, void *buffer, int capacity) {
  BIO *output = ssl.BIO_new(ssl.BIO_s_mem());
  int count = output && ssl.PEM_write_bio_PUBKEY(output, (EVP_PKEY *)key) ? ssl.BIO_read(output, buffer, capacity) : -1;
  ssl.BIO_free(output);
  return count > 0 && count < capacity ? count : -1;
}

int weir_rsa_decrypt(weir_rsa_key *key, const void *block, void *buffer, int count) {
  size_t length = (size_t)count;
  EVP_PKEY_CTX *context = ssl.EVP_PKEY_CTX_new((EVP_PKEY *)key, NULL);
  bool is_good = context && ssl.EVP_PKEY_decrypt_init(context) > 0
    && ssl.EVP_PKEY_CTX_set_rsa_padding(context, RSA_PKCS1_PADDING) > 0
    && ssl.EVP_PKEY_decrypt(context, buffer, &length, block, (size_t)count) > 0;
  ssl.EVP_PKEY_CTX_free(context);
  ssl.ERR_clear_error();
  return is_good ? (int)length : -1;
}

// Passwords

bool weir_pbkdf2_sha256(const void *password, int count, const unsigned char *salt, int salt_count, int rounds,
                        unsigned char key[32], weir_tls_error *error) {
  if (!is_loaded(error)) return false;
  ssl.ERR_clear_error();
  return ssl.PKCS5_PBKDF2_HMAC(password, count, salt, salt_count, rounds, ssl.EVP_sha256(), 32, key) ||
         fail_with_reason(error);
}
