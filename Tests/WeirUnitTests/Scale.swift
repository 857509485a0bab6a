import Glibc

/// The cases of a test whose model is slow in unoptimised code.
enum Scale {
  /// Returns all cases under `WEIR_TEST_SCALE`, and otherwise the first and each `step`th one after it.
  static func cases<Case>(_ all: some Sequence<Case>, step: Int) -> [Case] {
    let step = getenv("WEIR_TEST_SCALE") == nil ? step : 1
    return all.enumerated().filter { $0.offset % step == 0 }.map(\.element)
  }

  /// Returns the large cases too only under `WEIR_TEST_SCALE`.
  static func cases<Case>(_ small: [Case], large: [Case]) -> [Case] {
    getenv("WEIR_TEST_SCALE") == nil ? small : small + large
  }
}
