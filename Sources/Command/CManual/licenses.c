// Weir's licence, for `weir --licenses`. The single file links the function of CNotices in the place of this one.
#include "CManual.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const unsigned char text[] = {
#embed "../../../LICENSE" suffix(, 0)
};

__attribute__((weak)) const unsigned char *weir_licenses(void) { return text; }
