// The system's liblz4. Only WeirLog imports this module.
#include <lz4.h>
