import Synchronization
import WeirHost
import WeirTables

/// The subscribed tables whose rows have reached an engine. A user needs the privilege to read all of them to see the
/// engine's state.
///
///     RowLineage.ofTask.withValue(RowLineage(of: trades)) { engine.lineage.absorbCurrent() }
///     try engine.lineage.requireRead(unless: author)
///
/// The lineage travels with the task, so it follows rows through script handlers and chains of engines.
package final class RowLineage: Sendable {
  /// The lineage of the rows that the task delivers.
  static let ofTask = TaskLocal<RowLineage>()
  private static let lastVersion = Atomic<Int>(0)

  private let tables = Mutex<[SecuredObject]>([])
  /// Identifies the value of `tables` within the process; 0 while it is empty.
  private let version = Atomic<Int>(0)
  /// The version that was absorbed last, so that further rows of one source take no lock.
  private let absorbedVersion = Atomic<Int>(0)

  package init() {}

  init(of table: Table) { add(table.securedObjects) }

  /// Adds the tables whose rows the task delivers.
  @inline(__always)
  package func absorbCurrent() { if Self.lastVersion.load(ordering: .relaxed) != 0 { absorbLineageOfTask() } }

  private func absorbLineageOfTask() {
    guard let source = Self.ofTask.value else { return }
    let version: Int = source.version.load(ordering: .acquiring)
    guard version != absorbedVersion.load(ordering: .acquiring) else { return }
    add(source.tables.withLock { $0 })
    absorbedVersion.store(version, ordering: .releasing)
  }

  /// Absorbs the lineage of the task, and takes its place.
  /// - Returns: the former lineage of the task, which the caller restores.
  @inline(never)
  func becomeCurrent() -> RowLineage? {
    absorbCurrent()
    defer { Self.ofTask.value = self }
    return Self.ofTask.value
  }

  private func add(_ objects: [SecuredObject]) {
    tables.withLock { tables in
      for object in objects where !tables.contains(object) {
        tables.append(object)
        version.store(Self.lastVersion.add(1, ordering: .relaxed).newValue, ordering: .releasing)
      }
    }
  }

  /// - Parameters:
  ///   - output: a table that the caller must be able to read too.
  ///   - author: the creator of the engine, whose metrics see the rows in any case.
  /// - Throws: `.value` with `<NoPrivilege>`.
  package func requireRead(and output: Table? = nil, unless author: Principal) throws {
    guard AccessGate.isActive, Principal.current?.identity.name != author.identity.name else { return }
    for table in tables.withLock({ $0 }) { try AccessGate.require(.read, to: table) }
    try output?.require(.read)
  }
}
