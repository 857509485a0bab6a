// Links libzstd into the static binary, which cannot load a library, and into the wheel, whose users may not have it.
#include <string.h>
#include <zstd.h>

#include "../../Core/CKernels/include/codecs.h"

// These are the functions that Zstd.swift calls.
static void *find(const char *name) {
  if (strcmp(name, "ZSTD_compress") == 0) return ZSTD_compress;
  if (strcmp(name, "ZSTD_createDCtx") == 0) return ZSTD_createDCtx;
  if (strcmp(name, "ZSTD_decompressDCtx") == 0) return ZSTD_decompressDCtx;
  return NULL;
}

__attribute__((constructor)) static void offer_functions(void) { weir_zstd_finder = find; }
