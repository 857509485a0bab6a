import WeirRuntime
import WeirStreams
import WeirTables

/// The rows that a caller has selected from a dead-letter table, and may have edited.
///
///     let selection = try EntrySelection(table, of: graph)
///     try selection.match(with: letters, in: session)
///
/// A selection has no offsets, so its rows are matched with the entries by their step, their JSON and their time.
final class EntrySelection {
  struct Row {
    var step: String
    let text: String
    /// Nil for a selection without that column.
    fileprivate let time: Int64?
    /// The entry that it settles; nil for an edited row.
    var entry: DeadLetters.Entry?
  }

  /// The entries with one step and one JSON.
  private final class Candidates {
    /// The entries that no row has claimed, by their time; all under nil for a selection without times.
    var unsettled: [Int64?: ArraySlice<DeadLetters.Entry>] = [:]
    var replacedCounts: [Int64?: Int] = [:]
    var times: Set<Int64?> = []
    var hasTaken: Bool = false
  }

  /// The rows to send.
  private(set) var rows: [Row] = []
  private var skippedCount: Int = 0
  /// The owed entries that no row has claimed, and that a query does not see.
  private var hiddenCount: Int = 0
  private let graph: String

  /// - Throws: `.value` for an entry of another graph, or of a result.
  init(_ table: TableSnapshot, of graph: String) throws {
    self.graph = graph
    let steps: Vector = table.columns[try Table.require("step", in: table)]
    let texts: Vector = table.columns[try Table.require("row", in: table)]
    let kinds: Vector? = table.columnIndex("kind").map { table.columns[$0] }
    let graphs: Vector? = table.columnIndex("graph").map { table.columns[$0] }
    var times: Vector? = table.columnIndex("time").map { table.columns[$0] }
    times = try times.flatMap { [.timestamp, .nanotimestamp].contains($0.type) ? try $0.cast(to: .timestamp) : nil }
    for index in 0..<table.rowCount {
      guard kinds?.text(at: index) != DeadLetters.Kind.result.rawValue, graphs?.text(at: index) ?? graph == graph else {
        throw KernelError(
          .value, "entry \(index) has no input row of \(graph)",
          hint: "select the entries of the graph with `kind != \"result\"`")
      }
      rows.append(
        Row(step: steps.text(at: index), text: texts.text(at: index), time: times?.cell(at: index).rawInteger))
    }
  }

  /// Gives the rows their entries, and removes those whose entries are settled.
  func match(with letters: DeadLetters, in session: SessionContext) throws {
    let firstInMemory: Int = letters.table?.cell.table?.memorySnapshot.firstOffset ?? 0
    let texts: Set<String> = Set(rows.map(\.text))
    let hasTimes: Bool = rows.first?.time != nil
    // By the present name of the step, or by its stored name if it is gone, and the JSON.
    var all: [[String]: Candidates] = [:]
    // The first of these names for an entry that a row names by its stored step, its JSON and its time.
    var presentSteps: [[String]: String] = [:]
    try letters.read(from: 0, in: session) { part in
      hiddenCount += part.count { $0.isOwed && $0.offset < firstInMemory }
      for entry in part where entry.kind != .result && texts.contains(entry.row) {
        let step: String = entry.presentStep.isEmpty ? entry.step : entry.presentStep
        let time: Int64? = hasTimes ? entry.time : nil
        if step != entry.step { presentSteps[[entry.step, entry.row, String(time ?? 0)]] = step }
        let own: Candidates = all[[step, entry.row]] ?? Candidates()
        all[[step, entry.row]] = own
        own.times.insert(time)
        if entry.state == .taken { own.hasTaken = true }
        if entry.state == .replaced { own.replacedCounts[time, default: 0] += 1 }
        if !entry.state.isSettled { own.unsettled[time, default: []].append(entry) }
      }
    }
    var unclaimed: [(index: Int, candidates: Candidates)] = []
    for (index, row) in rows.enumerated() {
      rows[index].step = presentSteps[[row.step, row.text, String(row.time ?? 0)]] ?? row.step
      guard let own = all[[rows[index].step, row.text]], own.times.contains(row.time) else { continue }
      rows[index].entry = own.unsettled[row.time]?.popFirst()
      if own.unsettled[row.time]?.isEmpty == true { own.unsettled[row.time] = nil }
      if rows[index].entry == nil { unclaimed.append((index, own)) }
    }
    var skipped: Set<Int> = []
    for (index, own) in unclaimed {
      let isReplaced: Bool = own.replacedCounts[rows[index].time] ?? 0 > 0
      own.replacedCounts[rows[index].time]? -= 1
      // An entry whose row has failed again stands for the newer one.
      guard isReplaced, let time = own.unsettled.keys.max(by: { $0 ?? 0 < $1 ?? 0 }) else {
        skipped.insert(index)
        if own.hasTaken || !isReplaced { skippedCount += 1 }
        continue
      }
      rows[index].entry = own.unsettled[time]?.popFirst()
      if own.unsettled[time]?.isEmpty == true { own.unsettled[time] = nil }
    }
    rows = rows.indices.filter { !skipped.contains($0) }.map { rows[$0] }
    hiddenCount -= rows.count { $0.entry.map { $0.isOwed && $0.offset < firstInMemory } == true }
  }

  func warnings(_ warn: (Warning, _ text: String, _ hint: String) throws -> Void) throws {
    func phrase(_ count: Int) -> String { count == 1 ? "1 entry" : "\(count) entries" }
    let hint: String = "`resendOrcaFailedRows(name)` sends exactly the rows that are still owed"
    if skippedCount > 0 {
      try warn(.takenEntries, "the call skips \(phrase(skippedCount)) that \(graph) has already taken", hint)
    }
    if hiddenCount > 0 {
      let text: String = "\(graph) also owes \(phrase(hiddenCount)) before the cache of its table, which are not sent"
      try warn(.owedEntries, text, hint)
    }
  }
}
