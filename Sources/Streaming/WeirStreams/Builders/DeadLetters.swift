import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// Writes the failed and late rows of a stream graph to a persisted stream table, one entry for each row.
///
///     let letters = DeadLetters(of: "orca_graph.bars", to: table, in: session)
///     try letters.write(try letters.entries(for: rows, of: "bars_map_1", .failed, reason: "no zero"))
///
/// A checkpoint syncs the table like any other output. The entries that a replay would add again are `expected`.
/// Those of failed rows also hold them back from the replay, which would count them beside `resendOrcaFailedRows`.
package final class DeadLetters: Sendable {
  package enum Kind: String {
    /// An input row that a step has failed on, or that a table has rejected. No metric has counted it.
    case failed
    case late
    /// A result that could not be computed, such as that of a window. States have counted its rows.
    case result
  }

  /// An entry of an earlier run that the replay has not reached.
  private struct Expected {
    let offset: Int
    let step: String
    let reason: String
    let isFailed: Bool
    /// Whether it was written on the way to the present states, and so by a step that still has this name.
    let isCurrent: Bool

    var isHeld: Bool { isFailed && isCurrent }
  }

  package static let columnNames: [String] = ["time", "graph", "step", "kind", "reason", "row"]
  private static let columnTypes: [ElementType] = [.timestamp, .symbol, .symbol, .symbol, .string, .string]

  package let table: EmbeddedValue
  private let graph: String
  private let clock: any Clock
  /// By the JSON of their rows, newest first.
  private let expected: Mutex<[String: [Expected]]> = Mutex([:])
  /// For each step, the number of those entries that are held.
  private let heldCounts: Mutex<[String: Int]> = Mutex([:])

  package init(of graph: String, to table: EmbeddedValue, in session: SessionContext) {
    self.graph = graph
    self.table = table
    clock = session.host.clock
  }

  package static func shape() throws -> TableSnapshot {
    try TableSnapshot(names: columnNames, columns: columnTypes.map { try Vector.empty($0) })
  }

  // MARK: Writing

  /// Returns the columns of the entries for those rows that no earlier run has recorded.
  package func entries(for rows: TableSnapshot, of step: String, _ kind: Kind, reason: String) throws -> [Vector] {
    var texts: [String] = []
    // A result without columns has one entry.
    for row in 0..<(rows.columns.first?.count ?? 1) {
      let text: String = RowJSON.object(row, of: rows)
      if !takeExpected(text, step: step, reason: reason) { texts.append(text) }
    }
    let now: Int64 = clock.localNanoseconds() / 1_000_000
    var columns: [Vector] = [try Vector.repeating(.integer(now, .timestamp), count: texts.count)]
    for value in [graph, step, kind.rawValue, reason] {
      columns.append(try Vector.repeating(.string(value), count: texts.count))
    }
    return columns + [try StringVector(texts)]
  }

  /// In a pipeline, entries that the disk refuses wait like results, and hold the next checkpoint back.
  package func write(_ entries: [Vector]) throws {
    guard entries.first?.count ?? 0 > 0, let target = table.cell.rowTarget else { return }
    try PipelineOutputs.write(entries, to: table) {
      do { try target.append(entries) } catch { try target.appendWithNulls(entries, after: error) }
    }
  }

  /// Syncs the table, for an offset that is stored without a checkpoint.
  func makeDurable() throws { try (table.cell.table?.sink as? TablePersistence)?.makeDurable(isLarge: false) }

  // MARK: Replay

  /// Reads the entries of this graph that a replay may add again.
  /// - Parameters:
  ///   - offset: that of the first entry since the checkpoint.
  ///   - earlier: the `expectedOffsets` of the checkpoint.
  ///   - limits: for some steps, the number of rows that they get again.
  ///   - firstHeld: the offset of the first entry since the graph has started empty, or was changed.
  package func expect(
    from offset: Int, and earlier: [Int], limits: [String: Int], firstHeld: Int, in session: SessionContext
  ) throws {
    guard let stream = table.cell.table else { return }
    let listed: Set<Int> = Set(earlier)
    var found: [(row: String, entry: Expected)] = []
    _ = try stream.readRetainedRows(from: earlier.min() ?? offset, in: session) { first, columns in
      for index in 0..<columns[0].count where first + index >= offset || listed.contains(first + index) {
        guard columns[1].text(at: index) == graph else { continue }
        let entry: Expected = Expected(
          offset: first + index, step: columns[2].text(at: index), reason: columns[4].text(at: index),
          isFailed: columns[3].text(at: index) == Kind.failed.rawValue, isCurrent: first + index >= firstHeld)
        found.append((columns[5].text(at: index), entry))
      }
    }
    var left: [String: Int] = limits
    var all: [String: [Expected]] = [:]
    var counts: [String: Int] = [:]
    for (row, entry) in found.reversed() where left[entry.step] != 0 {
      if entry.isHeld { counts[entry.step, default: 0] += 1 }
      left[entry.step]? -= 1
      all[row, default: []].append(entry)
    }
    expected.withLock { $0 = all }
    heldCounts.withLock { $0 = counts }
  }

  package var expectedOffsets: [Int] { expected.withLock { $0.values.flatMap { $0.map(\.offset) } } }

  package func endReplay() {
    expected.withLock { all in
      all = [:]
      heldCounts.withLock { $0 = [:] }
    }
  }

  package func holdsRows(of step: String) -> Bool { heldCounts.withLock { $0[step] ?? 0 > 0 } }

  /// Returns the rows without those that have failed in this step before the crash, and strikes their entries off.
  func withoutHeldRows(_ rows: TableSnapshot, of step: String) throws -> TableSnapshot {
    var others: TableSnapshot = rows
    try others.keep(
      (0..<rows.rowCount).filter { row in
        !take(RowJSON.object(row, of: rows)) { entries in entries.lastIndex { $0.isHeld && $0.step == step } }
      })
    return others
  }

  private func takeExpected(_ row: String, step: String, reason: String) -> Bool {
    take(row) { entries in
      // An entry from before a change has a former name of its step, which another step may have now.
      entries.lastIndex { $0.step == step && ($0.isCurrent || $0.reason == reason) }
        ?? entries.lastIndex { !$0.isCurrent && $0.reason == reason } ?? entries.lastIndex { $0.step == step }
    }
  }

  /// Removes one of the expected entries of a row.
  /// - Returns: false if there is none, or if `choose` finds none.
  private func take(_ row: String, choose: ([Expected]) -> Int?) -> Bool {
    expected.withLock { all in
      guard let index = all[row].flatMap(choose), let entry = all[row]?.remove(at: index) else { return false }
      if entry.isHeld { heldCounts.withLock { $0[entry.step]? -= 1 } }
      return true
    }
  }
}
