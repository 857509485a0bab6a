#pragma once
#include <float.h>

#define NULL_DOUBLE (-DBL_MAX)

/// The opposite of `isNull` in Swift, for numbers and for vectors of them: false for null and NaN, and true for
/// infinities. The two comparisons compile to one instruction.
#define IS_PRESENT(value, null) (((value) < (null)) | ((value) > (null)))
#define HAS_VALUE(value) IS_PRESENT(value, NULL_DOUBLE)
