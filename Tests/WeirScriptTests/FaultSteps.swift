import Glibc

/// Returns the changes of the disk at which a fault is tried: each under `WEIR_TEST_SCALE`, and otherwise each fifth.
func faultSteps(through last: Int) -> StrideThrough<Int> {
  stride(from: 1, through: last, by: getenv("WEIR_TEST_SCALE") == nil ? 5 : 1)
}
