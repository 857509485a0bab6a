import WeirHost
import WeirRuntime
import WeirTables

/// Reads the changes of all partitions of a wide table in the order of their times, for the mirror table of streams.
final class ChangeFollower: NumberedChanges, @unchecked Sendable {
  // Unchecked: its owner uses it in one task at a time.
  private let table: WideTable
  private let notify: @Sendable (String) -> Void
  /// The last number that it has returned, and where each partition goes on after it.
  private var known: (number: Int, positions: [ChangePosition])?

  private static let batchLinesMin: Int = 1 << 16

  init(_ table: WideTable, notify: @escaping @Sendable (String) -> Void) {
    self.table = table
    self.notify = notify
  }

  func lastNumber() throws -> Int {
    let log = try onDisk { try table.beginFollowing() }
    defer { table.endReading() }
    return LineNumber.first(atMicrosecond: log.shards.reduce(0) { max($0, $1.lastTime) } + 1) - 1
  }

  func lines(after number: Int) throws -> (numbers: [Int], columns: [Vector])? {
    let log = try onDisk { try table.beginFollowing() }
    defer { table.endReading() }
    let isResumed: Bool = known?.number == number
    // Without positions it reads the records of that time again, whose lines get the same numbers as before.
    let time: Int64 = max(LineNumber.microsecond(of: number + 1), log.settings.startTime, 1)
    var positions: [ChangePosition] = log.shards.map { _ in ChangePosition(time: time - 1) }
    if isResumed, let known { positions = known.positions }
    if known == nil, log.shards.contains(where: { $0.logTimes.first ?? 0 >= time }) {
      notify("weir: changes of `\(table.publishedName)` have expired before the streams on it have got them")
    }
    let cursors: [ChangeCursor] = zip(log.shards, positions).map { ChangeCursor($0, after: $1) }
    var next: [WriteRecord?] = try onDisk { try cursors.map { try $0.next() } }
    let lines: ChangeLines = ChangeLines(table.schema, hasSequence: false)
    let columns: LineColumns = try LineColumns(lines)
    var numbers: [Int] = []
    var last: Int = isResumed ? number : 0
    func oldest() -> Int? { next.indices.min { next[$0]?.time ?? .max < next[$1]?.time ?? .max } }
    while let shard = oldest(), let record = next[shard] {
      let first: Int = LineNumber.first(atMicrosecond: record.time)
      if numbers.count >= Self.batchLinesMin, first > last { break }
      try lines.lines(of: record, shard: shard) { line in
        last = max(last + 1, first)
        guard last > number else { return }
        numbers.append(last)
        try columns.add(line)
      }
      positions[shard] = cursors[shard].position
      next[shard] = try onDisk { try cursors[shard].next() }
      try Interruption.check()
    }
    known = (max(last, number), positions)
    return numbers.isEmpty ? nil : (numbers, columns.columns)
  }
}
