import Synchronization
import WeirStorage
import WeirSyntax
import WeirTables

/// A data source: metacode that is run when a function needs its rows, and functions that transform them (`transDS!`).
package final class DataSource: HeapObject, TextRepresentable, @unchecked Sendable {
  // Unchecked: belongs to one session; `cache` is guarded.
  package let code: CodeObject
  /// The partition that the code reads, for display.
  private let partition: String?
  /// The stored table of that partition.
  let table: DatabaseTable?
  private(set) var steps: [Function]
  private let cache: DataSourceCache

  package init(_ code: CodeObject, partition: String? = nil, of table: DatabaseTable? = nil) {
    self.code = code
    self.table = table
    self.partition = partition
    steps = []
    cache = DataSourceCache()
  }

  /// The same source in another session, with `steps` made there. Both share the cache.
  init(_ source: DataSource, steps: [Function]) {
    code = source.code
    partition = source.partition
    table = source.table
    cache = source.cache
    self.steps = steps
  }

  package func copiedForAssignment() -> Cell { .dataSource(self) }

  package var displayText: String {
    let text = code.displayText.dropFirst(2).dropLast(2)
    return "DataSource< \(text)\(partition.map { " [partition = \($0)]" } ?? "") >"
  }

  /// Adds a function that transforms the rows.
  package func addStep(_ function: Function) {
    steps.append(function)
    cache.clear()
  }

  /// Whether other sessions can load it.
  package var isPortable: Bool { !code.holdsScriptFunctions }

  package func load(in session: SessionContext) throws -> Cell {
    if let known = cache.rows() { return known }
    var rows = try session.evaluate(code)
    for step in steps { rows = try FunctionCall.apply(step, session, rows) }
    cache.keep(rows)
    return rows
  }

  /// Turns caching on or off: with caching, the rows of the next `load` are kept for later ones.
  package func setCaching(_ isOn: Bool) { isOn ? cache.begin() : cache.end() }

  /// `load` as a function, for calls in other sessions.
  package static let loader = BuiltinFunction(
    Builtin("loadDataSource(ds)") { call in
      guard let source = call[0].dataSource else { throw call.expected(0, "a data source") }
      return try source.load(in: call.session)
    })
}

extension Cell {
  package static func dataSource(_ source: DataSource) -> Cell { Cell(object: source, kind: .resource) }

  package var dataSource: DataSource? { heapKind == .resource ? object as? DataSource : nil }
}

/// The rows of a data source that stay in memory between two calls.
private final class DataSourceCache: Sendable {
  private struct State {
    var isOn = false
    var rows: EmbeddedValue?
  }

  private let state = Mutex(State())

  /// Gives a new table each time, so that changes do not affect the cache.
  func rows() -> Cell? {
    guard let value = state.withLock({ $0.rows }) else { return nil }
    return value.cell.table.map { .table(Table($0.snapshot)) } ?? value.cell.copiedForAssignment()
  }

  func keep(_ rows: borrowing Cell) {
    let value = EmbeddedValue(rows.table.map { .table(Table($0.snapshot)) } ?? rows.copiedForAssignment())
    state.withLock { if $0.isOn { $0.rows = value } }
  }

  func begin() { state.withLock { $0.isOn = true } }
  func end() { state.withLock { $0 = State() } }
  func clear() { state.withLock { $0.rows = nil } }
}
