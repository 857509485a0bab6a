// Links OpenSSL into the single file of `scripts/release`, which cannot load a library.
#include "../../Server/CTLS/functions.h"

#define WEIR_TLS_ADDRESS(name) name,
static const weir_tls_functions functions = {WEIR_TLS_FUNCTIONS(WEIR_TLS_ADDRESS)};

__attribute__((constructor)) static void offer_functions(void) { weir_tls_linked = &functions; }
