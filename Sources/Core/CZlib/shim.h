// The system's zlib. Only WeirHost imports this module.
#include <zlib.h>
