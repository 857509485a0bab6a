import Glibc
import TestSamples

/// Returns the changes of the disk at which a fault is tried: each under `WEIR_TEST_SCALE`, and otherwise a few.
func faultSteps(through last: Int) -> StrideThrough<Int> {
  stride(from: 1, through: last, by: getenv("WEIR_TEST_SCALE") == nil ? Sample.count(5, small: max(5, last / 3)) : 1)
}
