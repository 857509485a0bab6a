import WeirRuntime
import WeirTables

/// A likely mistake in the definition of an engine, which only its rows show.
struct EngineWarning {
  let kind: Warning
  /// Continues "the engine `name`".
  let predicate: String
  let hint: String
  /// The predicate for a user who may see the rows, if it quotes them.
  var quotingPredicate: String?

  func text(of engine: String, quotes: Bool = false) -> String {
    "the engine `\(engine)` \((quotes ? quotingPredicate : nil) ?? predicate)"
  }
}

/// The facts about the windows of a core that `EngineChecks` judges.
struct WindowFacts {
  /// The rows whose distance from the previous row of their key is known. Others have shared its window.
  var measuredRowCount: Int = 0
  /// The smallest of these distances.
  var gapMin: Int64 = .max
}

/// Looks at an engine after its batches, until each check has given its warning or cannot give it any more. Used under
/// the lock of the engine.
///
///     if let warning = checks.next(of: core, rowCount: rowCount, isFinal: false) { … }
final class EngineChecks {
  /// An argument in milliseconds that may have been meant in seconds.
  var shortWindow: (parameter: String, length: Int64)?
  /// The core, if it is a join that may keep rows for ever.
  var join: (any WaitingJoin)?
  private let type: ElementType

  /// The number of gaps that show a window to be too short while rows still come, and at the end of a script.
  private static let gapsMin: (running: Int, final: Int) = (8, 2)

  /// - Parameter type: that of the times.
  init(type: ElementType) { self.type = type }

  var isDone: Bool { shortWindow == nil && join == nil }

  /// - Parameters:
  ///   - rowCount: of all batches so far.
  ///   - isFinal: whether no more rows will come.
  func next(of core: any EngineCore, rowCount: Int, isFinal: Bool) -> EngineWarning? {
    if let warning = join?.stallWarning(isFinal: isFinal) {
      join = nil
      return warning
    }
    guard let (parameter, length) = shortWindow, let facts = core.windowFacts else { return nil }
    guard facts.measuredRowCount == rowCount, facts.gapMin >= length else {
      shortWindow = nil
      return nil
    }
    let gapCount: Int = rowCount - core.groupCount
    // Rows within one second show that their author thinks in milliseconds.
    guard gapCount >= (isFinal ? Self.gapsMin.final : Self.gapsMin.running),
      facts.gapMin.clampedProduct(Int64(gapCount)) >= 1000
    else { return nil }
    shortWindow = nil
    return EngineWarning(
      kind: .shortWindow,
      predicate: "has \(type.name) times, so `\(parameter)=\(length)` means \(length) milliseconds, and no window "
        + "has got a second row",
      hint: "write a duration, such as `\(length)s` or `\(length)ms`")
  }
}

extension EngineWarning {
  /// A length of time as a duration in its largest whole unit, such as `90m`.
  static func lengthText(_ length: Int64, of type: ElementType) -> String {
    guard type.nanosecondsPerUnit > 0 else { return "\(length)M" }
    let nanoseconds: Int64 = length.clampedProduct(type.nanosecondsPerUnit)
    let units: [(name: String, nanoseconds: Int64)] = [
      ("H", 3_600_000_000_000), ("m", 60_000_000_000), ("s", 1_000_000_000), ("ms", 1_000_000), ("us", 1000),
    ]
    let unit = units.first { nanoseconds % $0.nanoseconds == 0 } ?? ("ns", 1)
    return "\(nanoseconds / unit.nanoseconds)\(unit.name)"
  }
}
