import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// The computation of an engine that another module defines. One task calls it at a time.
package protocol BatchFunction: AnyObject {
  /// Returns the columns of the results, or none.
  func results(for rows: TableSnapshot) throws -> [Vector]
  func encode() throws -> [Vector]
  func decode(_ columns: [Vector]) throws
  /// Nil unless the function may reorder rows before a step that needs the order of time.
  var orderRepair: OrderRepair? { get }
  /// Whether each row gives at most one result, whatever the other rows are. Such a function has no effect.
  var isRowwise: Bool { get }
  /// For such a function, the index of the row from which each of so many results comes.
  func sourceRows(of resultCount: Int, in rows: TableSnapshot) throws -> [Int]
}

extension BatchFunction {
  package func encode() -> [Vector] { [] }
  package func decode(_ columns: [Vector]) {}
  package var orderRepair: OrderRepair? { nil }
  package var isRowwise: Bool { false }
  package func sourceRows(of resultCount: Int, in rows: TableSnapshot) -> [Int] { Array(0..<resultCount) }

  /// Creates an engine that passes each batch through this function.
  /// - Parameter directory: the place of its snapshots; nil if it is only saved with other engines.
  package func makeEngine(
    _ name: String, input: TableSnapshot, results: [Vector], to output: EmbeddedValue?,
    savingIn directory: String? = nil, in session: SessionContext
  ) throws -> EmbeddedValue {
    var definition: StreamEngine.Definition = StreamEngine.Definition(
      name: name, kind: .function, inputs: [input],
      output: try output.map { try EngineOutput(to: $0) } ?? EngineOutput(),
      origin: WarningOrigin(session, at: .none))
    definition.hasPureCode = isRowwise
    definition.snapshots = try EngineRequest(for: name, savingIn: directory).snapshots(in: session)
    let engine: StreamEngine = try StreamEngine(definition, FunctionCore(self, results), in: session)
    try EngineBoard.of(session).add(engine)
    return EmbeddedValue(.engine(engine))
  }
}

/// The core around a `BatchFunction`. It is no `SavedCore`, because the effects of a function cannot be undone.
final class FunctionCore: EngineCore, SavedStates {
  let resultColumns: [Vector]
  let leadingColumnCount: Int = 0
  let metricCount: Int = 0
  let groupCount: Int = 0
  let function: any BatchFunction
  /// The monotonic time at which the running call has begun; `Int64.max` between calls.
  let busySince: Atomic<Int64> = Atomic(.max)

  init(_ function: any BatchFunction, _ resultColumns: [Vector]) {
    self.function = function
    self.resultColumns = resultColumns
  }

  func take(_ rows: TableSnapshot, input: Int, at clock: any Clock, _ results: EngineResults) throws {
    busySince.store(clock.monotonicNanoseconds(), ordering: .relaxed)
    defer { busySince.store(.max, ordering: .relaxed) }
    let columns: [Vector] = try function.results(for: rows)
    if results.isAttributing {
      let kept: [Int] = try function.sourceRows(of: columns.first?.count ?? 0, in: rows)
      results.attribute(to: Array(0..<rows.rowCount), kept: kept)
    }
    try results.add(columns)
  }

  var ignoresBatches: Bool { function.isRowwise }

  func encode() throws -> [Vector] { try function.encode() }
  func decode(_ columns: [Vector]) throws { try function.decode(columns) }
}
