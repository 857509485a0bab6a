import Synchronization
import WeirHost

/// How far one call of a pipeline's function has come: its statement, and the calls and turns of loops around that.
///
///     let call: ScriptPlace = ScriptPlace.root(key, in: round)
///     try ScriptPlace.current.withValue(call.nextCall().statement(before: 0)) { try append() }
///
/// A path begins with the key of that call, and ascends in lexicographic order while the call runs. A table that has
/// the change of one place thus has those of all earlier places, whatever values a replay computes for them. Statements
/// and turns are counted from the end, so they keep their places when a replay leaves out the work that it finds done.
package final class ScriptPlace: Sendable {
  package static let current: TaskLocal<ScriptPlace> = TaskLocal<ScriptPlace>()

  let round: WriteRound
  /// Whether changes and calls get places within it. Otherwise it only encloses statements.
  package let isStatement: Bool
  private let path: [UInt32]
  private let partCount: Atomic<UInt32> = Atomic(0)

  private init(_ path: [UInt32], in round: WriteRound, isStatement: Bool) {
    self.path = path
    self.round = round
    self.isStatement = isStatement
  }

  /// Returns the place from which a pipeline calls a function.
  /// - Parameter key: tells the call from the others of the round, which a replay may leave out.
  package static func root(_ key: UInt64, in round: WriteRound) -> ScriptPlace {
    ScriptPlace([round.unusedCallKey(from: key)], in: round, isStatement: true)
  }

  /// - Parameter count: the most statements that may write after it, or the number of later turns.
  package func statement(before count: Int) -> ScriptPlace {
    ScriptPlace(path + [Self.step(count)], in: round, isStatement: true)
  }

  /// Returns the place of one turn of the loop that is this statement.
  package func turn(before count: Int) -> ScriptPlace {
    ScriptPlace(path + [Self.step(count)], in: round, isStatement: false)
  }

  /// Returns the place of the next call in this statement.
  package func nextCall() -> ScriptPlace { ScriptPlace(nextPart(), in: round, isStatement: false) }

  /// The place for code in this statement whose changes have no fixed order.
  package var unordered: ScriptPlace { ScriptPlace(path, in: round, isStatement: false) }

  func nextPart() -> [UInt32] { path + [partCount.wrappingAdd(1, ordering: .relaxed).newValue] }

  private static func step(_ laterCount: Int) -> UInt32 { .max - UInt32(clamping: laterCount) }
}
