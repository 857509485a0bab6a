import Glibc

/// Shrinks long tests in the unoptimised build, which is some ten times slower. `WEIR_TEST_SCALE` turns that off.
package enum Sample {
  #if DEBUG
    package static let isSmall: Bool = getenv("WEIR_TEST_SCALE") == nil
  #else
    package static let isSmall: Bool = false
  #endif

  package static func count<Number>(_ full: Number, small: Number) -> Number { isSmall ? small : full }
}

extension Sequence {
  /// All cases, or in a small run the first and each `step`th one after it.
  package func sampled(every step: Int) -> [Element] {
    enumerated().filter { !Sample.isSmall || $0.offset % step == 0 }.map(\.element)
  }
}
