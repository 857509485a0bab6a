import WeirHost
import WeirRunning
import WeirRuntime
import WeirTables

/// Chooses the groups of an engine that are no longer needed: those whose last row of results fulfils a condition.
final class StatePurging {
  private let condition: RowProgram
  /// The last results of the group in each slot.
  private var latest: [Vector]
  /// The indices of the results whose types only real rows can tell.
  private let unknown: [Int]

  /// - Parameters:
  ///   - results: the columns of the results, without rows, under the names of the output table.
  /// - Throws: `ScriptError` for a condition over other columns.
  init(_ filter: CodeObject, over results: TableSnapshot, in session: SessionContext) throws {
    let builder = try RowProgramBuilder(results, author: session)
    let samples = try builder.add(filter)
    guard samples.count == 1 else { throw KernelError.value("a filter must be one condition") }
    try RowConditions.requireTruthValues(samples, of: filter, in: session)
    condition = builder.program()
    latest = try results.columns.map { try $0.emptyLike(capacity: 16) }
    unknown = results.columns.indices.filter { results.columns[$0].type == .void }
  }

  /// Remembers the last row of each group.
  func take(_ results: [Vector], _ rows: BatchGroups, without failed: Set<Int>) throws {
    for index in unknown where index < results.count { latest[index] = try latest[index].widened(for: results[index]) }
    for (index, slot) in rows.groups.enumerated() {
      let places = rows.offsets[index]..<rows.offsets[index + 1]
      guard let row = places.last(where: { !failed.contains(rows.row($0)) }).map(rows.row) else { continue }
      for (own, column) in zip(latest, results) {
        while own.count <= slot { try own.append(.null(own.type, scale: own.scale)) }
        try own.set(slot, column.cell(at: row))
      }
    }
  }

  /// The slots whose groups may go, if they are a tenth of all at least; none otherwise.
  func removableSlots(_ groups: StateGroups) throws -> Set<Int> {
    let count = latest.first?.count ?? 0
    let chosen = try RowConditions.rows(try condition.run(latest, BatchGroups(rowCount: count))[0])
    let removable = groups.takenSlots.intersection(chosen ?? Array(0..<count))
    return removable.count * 10 >= groups.count ? removable : []
  }

  func encode() -> [Vector] { latest }

  func decode(_ columns: [Vector]) throws {
    guard columns.count == latest.count,
      latest.indices.allSatisfy({ unknown.contains($0) || columns[$0].type == latest[$0].type })
    else { throw RunningFunction.damaged }
    latest = columns
  }
}

enum RowConditions {
  /// - Parameter samples: of the values of `code`; VOID where only real rows can tell the type.
  /// - Throws: `.type` for values of another type than BOOL.
  static func requireTruthValues(_ samples: [Vector], of code: CodeObject, in session: SessionContext) throws {
    guard !session.legacy.acceptsNumericConditions else { return }
    guard let other = samples.first(where: { $0.type != .bool && $0.type != .void }) else { return }
    throw KernelError.type("`\(code.plainText)` must be a condition, got \(other.type.name)")
  }

  /// The rows for which a condition holds; nil for all.
  /// - Throws: `.type` for what is no condition.
  static func rows(_ condition: Vector) throws -> [Int]? {
    guard condition.type == .bool || condition.type.isNumeric else {
      throw KernelError.type("`filter` must be a condition, got \(condition.type.name)")
    }
    let chosen = (0..<condition.count).filter { !condition.isNull(at: $0) && condition.cell(at: $0).isTrue }
    return chosen.count == condition.count ? nil : chosen
  }
}
