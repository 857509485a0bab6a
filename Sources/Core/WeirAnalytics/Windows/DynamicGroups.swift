import WeirTables

/// Totals of groups whose members change groups: `dynamicGroupCumsum`.
package enum DynamicGroups {
  /// For each group its total after each row. A row adds its value to the group that it belongs to now, and takes its
  /// former value from the group that it belonged to before; null is no group.
  /// - Parameters:
  ///   - columns: vectors of the types that are to come: value, former value, group, former group.
  ///   - count: of the groups, which are numbered from 0.
  package static func totals(like columns: [Vector], count: Int) throws -> RunningFunction {
    let isInteger = columns[0].type.isIntegerLike
    return .tuple(
      of: try (0..<count).map { group in
        try .states(
          of: GroupTotal(group: Int64(group)), common: (), like: columns, type: .double,
          convert: { try Memberships.converted($0) },
          rows: { Memberships($0) }, check: { _, columns, _ in try check(columns, count: count) },
          finish: { isInteger ? try $0.cast(to: .long) : $0 })
      })
  }

  /// The same for the number of members.
  /// - Parameter columns: group and former group.
  package static func sizes(like columns: [Vector], count: Int) throws -> RunningFunction {
    let ones = try FixedVector(.int, count: 0)
    let totals = try totals(like: [ones, ones] + columns, count: count)
    return .composed(of: [totals], partCount: count) { columns, rows in
      let ones = try Vector.repeating(.int(1), count: rows.rowCount)
      return try totals.step([ones, ones] + columns, rows)
    }
  }

  private static func check(_ columns: [Vector], count: Int) throws {
    for (column, isFormer) in [(columns[2], false), (columns[3], true)] {
      let groups = try column.longs()
      let isValid = withExtendedLifetime(groups) {
        (0..<groups.count).allSatisfy { row in
          let group = groups.pointer(Int64.self)[row]
          return 0..<Int64(count) ~= group || isFormer && group.isNull
        }
      }
      guard isValid else { throw KernelError.value("a group must be from 0 to \(count - 1)") }
    }
  }
}

private struct GroupTotal: WholeState, BitwiseCopyable {
  let group: Int64
  private var total = 0.0

  init(group: Int64) { self.group = group }

  mutating func step(_ row: GroupMembership) -> Double {
    if row.group == group, row.value.hasValue { total += row.value }
    if row.formerGroup == group, row.formerValue.hasValue { total -= row.formerValue }
    return total
  }
}

private struct GroupMembership: BitwiseCopyable {
  let value: Double
  let formerValue: Double
  let group: Int64
  let formerGroup: Int64
}

private struct Memberships: ColumnRows {
  private let values: WindowDoublePairs
  private let groups: UnsafePointer<Int64>
  private let formerGroups: UnsafePointer<Int64>

  init(_ columns: [Vector]) {
    values = WindowDoublePairs(columns)
    let (now, before) = (columns[2], columns[3])
    groups = UnsafePointer(now.pointer(Int64.self))
    formerGroups = UnsafePointer(before.pointer(Int64.self))
  }

  static func converted(_ columns: [Vector]) throws -> [Vector] {
    [try columns[0].doubles(), try columns[1].doubles(), try columns[2].longs(), try columns[3].longs()]
  }

  func row(_ index: Int) -> GroupMembership {
    let pair = values.row(index)
    return GroupMembership(value: pair.x, formerValue: pair.y, group: groups[index], formerGroup: formerGroups[index])
  }
}
