import WeirHost
import WeirTables

extension TimePrecision {
  /// Whether a written time has a digit other than 0 after those of a tick.
  func dropsDigits(of text: TextBytes) -> Bool {
    // Dates may have points too.
    let fraction: Slice<TextBytes> = text.drop { $0 != UInt8(ascii: ":") }.drop { $0 != UInt8(ascii: ".") }
    let kept: Int = self == .milliseconds ? 3 : self == .microseconds ? 6 : 9
    return fraction.dropFirst().prefix { $0 &- 48 <= 9 }.dropFirst(kept).contains { $0 != 48 }
  }
}
