import WeirLog
import WeirRuntime
import WeirSyntax
import WeirTables

/// Replays a journal of format 2, which stores statements as text and no output of streams.
///
/// The statements run by the rules of that release. A process that may write then replaces the file by one of format 3.
struct Format2Replay {
  /// The error of the last statement. That release wrote a statement before it ran, and removed it when it failed, so
  /// only a statement that other records follow has to succeed.
  private var failure: (any Error)?

  mutating func run(_ record: JournalRecord, at place: FilePlace, in site: SeriesSite) throws {
    if let failure { throw failure }
    switch record {
    case .settled(let now, let reads):
      site.now = now
      try site.letStreamsWrite(reads: reads)
    case .effects(let effects, let now):
      site.now = now
      try site.letStreamsWrite(reads: false)
      // Rows have no table when a lost stream would have made it, or when a program appended them after `drop table`.
      let parts = try effects.compactMap { effect -> InsertPart? in
        guard case .insert(let rows) = effect, site.found(rows.path) != nil else { return nil }
        return try site.part(rows)
      }
      try site.store(parts)
    case .statement(let statement):
      site.now = statement.now
      try site.letStreamsWrite(reads: true)
      try site.binding(statement) { run, parsed in
        do { _ = try run.run(parsed) } catch { try note(error, of: statement, parsed, at: place, in: site) }
      }
    case .image, .imageEnd: return
    }
  }

  private mutating func note(
    _ error: any Error, of definition: JournalStatement, _ statement: Statement, at place: FilePlace,
    in site: SeriesSite
  ) throws {
    try SeriesSite.rethrowShortage(error)
    let text = ScriptError(error, at: .none).text
    var isSkipped = !site.lostStreams.isEmpty
    switch statement.kind {
    case .createStream(let create) where !site.streams.contains(where: { $0.name == create.name.seriesText }):
      return site.lose(definition, number: site.nextStreamNumber, named: create.name.seriesText, error)
    // Its condition read a table of the script. Keeping the rows is better than refusing the home.
    case .delete: isSkipped = true
    default: break
    }
    guard !isSkipped else { return site.tell("`\(definition.text)` cannot be run again: \(text)") }
    failure = place.damaged("a statement cannot be run again: \(text)")
  }
}
