import Glibc
import TestSamples
import WeirHost

/// How much the generated tests do, and from which numbers they start.
enum Scale {
  /// `WEIR_TEST_SCALE`: 1 for a change, 100 for a night.
  static let factor = max(number("WEIR_TEST_SCALE") ?? 1, 1)

  /// Scales a number of rounds. Without `WEIR_TEST_SCALE`, a quarter of them run, or an eighth of a `Sample`.
  static func rounds(_ count: Int) -> Int {
    number("WEIR_TEST_SCALE") == nil ? max(count / Sample.count(4, small: 8), 1) : count * factor
  }

  /// The distance between the places at which a fault is tried. Without `WEIR_TEST_SCALE`, most places are left out.
  static let faultStride = number("WEIR_TEST_SCALE") == nil ? Sample.count(5, small: 17) : 1

  /// `WEIR_TEST_SEED` tries other cases; without it they are the same in every run.
  static let seed = UInt64(number("WEIR_TEST_SEED") ?? 1)

  private static func number(_ variable: String) -> Int? { getenv(variable).flatMap { Int(String(cString: $0)) } }
}

extension SeededRandom {
  mutating func below(_ bound: Int) -> Int { Int(next(below: UInt64(bound))) }

  mutating func element<Element>(of list: [Element]) -> Element { list[below(list.count)] }
}
