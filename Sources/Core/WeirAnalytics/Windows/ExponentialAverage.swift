import WeirTables

/// Averages in which the past fades: the state of `ema`, `wilder`, `gema`.
///
/// The first result is the mean of the first `window` values; from there on each value moves it by the share `alpha`.
/// Nulls before the first value are left out; later ones count as 0.
struct ExponentialAverage: WholeState, BitwiseCopyable, Sendable {
  let window: Int
  let alpha: Double
  /// The first value itself is the first result.
  let startsAtOnce: Bool
  private var count = 0
  private var level = 0.0

  init(window: Int, alpha: Double, startsAtOnce: Bool = false) {
    self.window = window
    self.alpha = alpha
    self.startsAtOnce = startsAtOnce
  }

  @inline(__always)
  mutating func step(_ value: Double) -> Double {
    guard value.hasValue || count > 0 else { return .null }
    let value = value.hasValue ? value : 0
    count &+= 1
    if startsAtOnce {
      // The share falls from row to row until the window is full.
      level = count == 1 ? value : level + max(alpha, 2 / Double(count)) * (value - level)
    } else if count > window {
      level += alpha * (value - level)
    } else {
      level += value
      if count == window { level /= Double(window) }
    }
    return hasResult ? level : .null
  }

  private var hasResult: Bool { startsAtOnce ? count > 0 : count >= window }
}
