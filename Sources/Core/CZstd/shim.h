// The system's libzstd. Only WeirArrow imports this module.
#include <zstd.h>
