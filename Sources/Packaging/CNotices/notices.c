// The licences of all that is linked into the single file of `scripts/release`, for `weir --licenses`.
#include "../../Command/CManual/include/CManual.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const unsigned char text[] = {
#embed "../../../LICENSE" suffix(, '\n',)
// `.ci/notices` writes this file.
#embed "../../../.build/NOTICES" suffix(, 0)
};

const unsigned char *weir_licenses(void) { return text; }
