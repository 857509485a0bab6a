// The licences of Weir and of all that is linked into it, for `weir --licenses`.
#include "CManual.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const unsigned char text[] = {
#embed "../../LICENSE" suffix(, '\n',)
#embed "../../NOTICES" suffix(, 0)
};

const unsigned char *weir_licenses(void) { return text; }
