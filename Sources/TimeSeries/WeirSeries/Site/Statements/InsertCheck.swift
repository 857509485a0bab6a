import WeirHost
import WeirRuntime
import WeirTables

/// Finds different rows with one key among those that one statement inserts.
///
///     try InsertCheck(zone: zone).report(parts)
struct InsertCheck {
  /// The zone of the times in messages.
  let zone: TimeZone

  /// - Throws: `.value` when all warnings are errors.
  func report(_ parts: [InsertPart]) throws {
    guard LossReceiver.ofTask.value != nil else { return }
    guard parts.count > 1 else { return try checkKeys(of: parts) }
    var stores: [ObjectIdentifier: Int] = [:]
    var groups: [[InsertPart]] = []
    for part in parts {
      // Rows with other columns complete each other.
      if let known = stores[ObjectIdentifier(part.store)], groups[known][0].rows.omitted == part.rows.omitted {
        groups[known].append(part)
      } else {
        stores[ObjectIdentifier(part.store)] = groups.count
        groups.append([part])
      }
    }
    try groups.forEach(checkKeys)
  }

  /// - Parameter parts: of one store.
  private func checkKeys(of parts: [InsertPart]) throws {
    guard let first = parts.first, parts.count > 1 || first.rows.count > 1 else { return }
    let tables: [Int32] = Self.tables(of: parts)
    func column(_ index: Int) throws -> Vector { try .concatenated(parts.map { $0.rows.columns[index] }) }
    let times: Vector = try column(0)
    guard !Self.ascend(times, in: tables) else { return }
    var keys: [Vector] = first.store.hasSecondKey ? [times, try column(1)] : [times]
    let keyCount: Int = keys.count
    if tables.count > 1 { keys.append(try FixedVector.ofIntegers(.int, count: tables.count) { Int64(tables[$0]) }) }
    let byKey: RowGrouping = try RowGrouping.make(keys: keys, threads: SerialThreads())
    guard byKey.groupCount < times.count else { return }
    // A row that is repeated with the same values loses nothing.
    let values: [Vector] = try first.rows.columns.indices.dropFirst(keyCount).map(column)
    let distinct: [Int] = try RowGrouping.make(keys: [byKey.ids] + values, threads: SerialThreads()).firstRows
    guard let row = distinct.first(where: { byKey.firstRows[Int(byKey.ids.pointer(Int32.self)[$0])] != $0 }) else {
      return
    }
    let time: Vector = try ZoneConversion.convert(times.slice(row, 1), from: .utc, to: zone)
    try Loss(
      .replacedRows, count: distinct.count - byKey.groupCount, target: "the same key of `\(first.target.name)`",
      example: time.text(at: 0),
      hint: "a table keeps one row for each timestamp, so give each source its own table, or add a `composite key`"
    ).report()
  }

  /// A number for the table of each row; one element if a single part has a single table.
  private static func tables(of parts: [InsertPart]) -> [Int32] {
    guard parts.count > 1 else { return parts[0].tables }
    var newChildren: [String: Int32] = [:]
    return parts.flatMap { (part: InsertPart) -> [Int32] in
      let numbers: [Int32] = part.newChildren.map { child in
        let number: Int32 = newChildren[child.name] ?? Int32(-1 - newChildren.count)
        newChildren[child.name] = number
        return number
      }
      let own: [Int32] = part.tables.map { $0 < 0 ? numbers[Int(-1 - $0)] : $0 }
      return own.count == 1 ? Array(repeating: own[0], count: part.rows.count) : own
    }
  }

  /// Whether the times of each table are known to ascend, as they do in most statements.
  private static func ascend(_ times: Vector, in tables: [Int32]) -> Bool {
    guard let least = tables.min(), let most = tables.max() else { return true }
    guard Int(most) - Int(least) < 8 * times.count + 1024 else { return false }
    let ticks: UnsafeMutablePointer<Int64> = times.pointer(Int64.self)
    var latest: [Int64] = Array(repeating: .min, count: Int(most - least) + 1)
    for row in 0..<times.count {
      let table: Int = least == most ? 0 : Int(tables[row] - least)
      guard ticks[row] > latest[table] else { return false }
      latest[table] = ticks[row]
    }
    return withExtendedLifetime(times) { true }
  }
}
