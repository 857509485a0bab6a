import WeirHost
import WeirRuntime
import WeirTables

/// The `parallelize` of a graph: it deals the rows of a batch out to the copies of the next step, and runs these at
/// once. Their results go on afterwards, in the order of the copies.
final class CopiesCore: RoutingCore {
  let leadingColumnCount: Int = 0
  let metricCount: Int = 0
  let outputs: [EngineOutput]
  private let dealer: DispatchCore
  private let threads: any Threads

  /// - Parameter dealer: one without lanes.
  init(_ outputs: [EngineOutput], by dealer: DispatchCore, on threads: any Threads) {
    self.outputs = outputs
    self.dealer = dealer
    self.threads = threads
  }

  var resultColumns: [Vector] { dealer.resultColumns }
  var groupCount: Int { dealer.groupCount }

  func encode() -> [Vector] { dealer.encode() }

  func decode(_ columns: [Vector]) throws { try dealer.decode(columns) }

  func take(_ rows: TableSnapshot, input: Int, at clock: any Clock, _ results: EngineResults) throws {
    let chosen: [[Int]] = try dealer.rows(of: try dealer.ids(of: rows), among: outputs.count)
    let busy: [Int] = chosen.indices.filter { !chosen[$0].isEmpty }
    func write(_ columns: [Vector], to copy: Int) throws {
      let part: EngineResults = EngineResults()
      try part.add(columns)
      try outputs[copy].write(part, of: self, rowCount: part.rowCount, since: 0, clock)
    }
    guard busy.count > 1 else { return try write(rows.columns, to: busy[0]) }
    let parts: [CopyResults] = busy.map { _ in CopyResults() }
    let author: Principal? = Principal.current
    threads.forEachParallel(busy.count) { index in
      func run() throws { try write(try rows.columns.map { try $0.gather(chosen[busy[index]]) }, to: busy[index]) }
      parts[index].collect { if let author { try author.copy().acting(run) } else { try run() } }
    }
    var branches: Branches = Branches()
    for part in parts { try part.passOn(&branches) }
    try branches.throwFailure()
  }
}

/// The results that one parallel copy leaves for the steps after its `sync`.
final class CopyResults {
  static let current: TaskLocal<CopyResults> = TaskLocal<CopyResults>()

  private var writes: [() throws -> Void] = []
  private let misfits: Misfits = Misfits()
  private var failure: (any Error)?

  func add(_ write: @escaping () throws -> Void) { writes.append(write) }

  fileprivate func collect(_ body: () throws -> Void) {
    do { try Self.current.withValue(self) { try misfits.collecting(body) } } catch { failure = error }
  }

  fileprivate func passOn(_ branches: inout Branches) throws {
    if let failure { try branches.note(failure) }
    try branches.serve(misfits.passOn)
    for write in writes { try branches.serve(write) }
  }
}
