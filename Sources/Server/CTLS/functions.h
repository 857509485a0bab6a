// The functions of OpenSSL that Weir calls, as a table of pointers.
#pragma once

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#define WEIR_TLS_FUNCTIONS(F) \
  F(BIO_ctrl) F(BIO_free) F(BIO_new) F(BIO_new_mem_buf) F(BIO_read) F(BIO_s_mem) F(BIO_write) \
  F(ERR_clear_error) F(ERR_peek_error) F(ERR_peek_last_error) F(ERR_reason_error_string) F(EVP_PKEY_free) \
  F(EVP_PKEY_CTX_free) F(EVP_PKEY_CTX_new) F(EVP_PKEY_CTX_set_rsa_padding) F(EVP_PKEY_Q_keygen) \
  F(EVP_PKEY_decrypt) F(EVP_PKEY_decrypt_init) F(EVP_sha256) \
  F(OPENSSL_init_ssl) F(PEM_read_bio_PrivateKey) F(PEM_read_bio_X509) F(PEM_write_bio_PUBKEY) F(PKCS5_PBKDF2_HMAC) \
  F(SSL_CTX_check_private_key) F(SSL_CTX_ctrl) F(SSL_CTX_free) F(SSL_CTX_get_cert_store) F(SSL_CTX_load_verify_file) \
  F(SSL_CTX_new) F(SSL_CTX_set_default_verify_paths) F(SSL_CTX_set_num_tickets) F(SSL_CTX_set_options) \
  F(SSL_CTX_use_PrivateKey) F(SSL_CTX_use_certificate) \
  F(SSL_ctrl) F(SSL_free) F(SSL_get0_param) F(SSL_get_error) F(SSL_get_rbio) F(SSL_get_verify_result) F(SSL_get_wbio) \
  F(SSL_is_init_finished) F(SSL_new) F(SSL_read) F(SSL_set1_host) F(SSL_set_accept_state) F(SSL_set_bio) \
  F(SSL_set_connect_state) F(SSL_set_verify) F(SSL_shutdown) F(SSL_write_ex) F(TLS_method) \
  F(X509_STORE_add_cert) F(X509_VERIFY_PARAM_set1_ip_asc) F(X509_cmp_current_time) F(X509_free) \
  F(X509_get0_notAfter) F(X509_get0_notBefore) F(X509_verify_cert_error_string)

typedef struct {
#define WEIR_TLS_FIELD(name) __typeof__(name) *name;
  WEIR_TLS_FUNCTIONS(WEIR_TLS_FIELD)
} weir_tls_functions;

// Set at the start of the single file, by `CLinkedTLS`; NULL in every other program.
extern const weir_tls_functions *weir_tls_linked;
