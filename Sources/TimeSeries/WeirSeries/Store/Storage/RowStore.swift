import WeirTables

/// The rows of a normal table, or of all children of a super table. The head has the newest in the order in which they
/// came; `segments` have the others (`RowStore+Segments`). Row numbers are those of the head.
///
/// A row keeps its number until `compact`. A row that is replaced or deleted stays in the columns until then, so that
/// streams can still read its old values.
final class RowStore {
  /// What belongs to one table.
  struct Line {
    /// The time of the last row by key, as it is stored; `.min` without rows.
    var lastTime = Int64.min
    /// No row of the segments is later.
    fileprivate(set) var sealedTime = Int64.min
    /// The newest row that is not in `order` yet, and through `RowStore.previous` those before it; -1 for none.
    fileprivate(set) var newest: Int32 = -1
    /// Whether a row was removed, replaced or inserted out of order since `freeze`.
    fileprivate var isReordered = false
    fileprivate(set) var order = KeyOrder()
  }

  /// As they are stored; all have `count` elements. A column of integers widens with its values.
  private(set) var columns: [Vector]
  private(set) var count = 0
  /// Rows that were replaced or deleted.
  private(set) var deadCount = 0
  /// By the ordinal of the table; one for a normal table.
  private(set) var lines: [Line]
  /// The ordinal of each row's table; empty for a normal table.
  private(set) var owners: [Int32] = []
  /// For a row that is not in `order` yet: the one before it in its table. Empty for a normal table.
  private var previous: [Int32] = []
  /// The name of its database.
  let database: String
  let isFamily: Bool
  /// Whether its tables are virtual ones. It has no rows then.
  var isVirtual = false
  /// Whether the second column belongs to the key.
  let hasSecondKey: Bool
  /// Streams have been told of the rows before this one.
  var announcedCount = 0
  /// Whether rows wait for streams that need no single statements.
  var isNoted = false
  /// Grows when columns change.
  private(set) var version = 0
  /// By the time of their first row.
  var segments: [SegmentView] = []
  /// Why the table is refused: see `SeriesSite+Damage`.
  var failure: (any Error)?
  /// By table, the rows of the head that had expired when they were inserted. Queries see these rows
  /// until the head is flushed, so that a script with fixed timestamps finds the rows that it has just written.
  var shownExpiredRows: [Int: ShownKeys] = [:]
  /// Whether a row has come whose effect on streams depends on the statement that brought it.
  var needsAnnouncing = false
  /// While a flush writes a copy of the store: for each column its index in that copy, or nil for a later one.
  private(set) var frozenColumns: [Int?]?
  /// Nil for a copy, and for the store of a dropped table.
  private var meter: HeadMeter?
  /// The share of this head in the meter.
  private(set) var meteredBytes = 0
  private var meteredRowBytes = 0

  init(_ columns: [SeriesColumn], in database: SeriesDatabase, isFamily: Bool, hasSecondKey: Bool) throws {
    self.columns = try columns.map { try $0.type.storage(database.precision).empty() }
    (self.database, self.isFamily, self.hasSecondKey) = (database.name, isFamily, hasSecondKey)
    lines = isFamily ? [] : [Line()]
    meter = database.site?.headMeter
    measure()
  }

  /// A copy that another thread may use. It shares the rows, to which the original only appends.
  init(copying other: RowStore) {
    (database, isFamily, hasSecondKey) = (other.database, other.isFamily, other.hasSecondKey)
    columns = other.columns.map { $0.sharingHeader() }
    count = other.count
    deadCount = other.deadCount
    lines = other.lines
    owners = other.owners
    previous = other.previous
    isVirtual = other.isVirtual
    announcedCount = other.announcedCount
    segments = other.segments
    shownExpiredRows = other.shownExpiredRows
    frozenColumns = other.frozenColumns
    failure = other.failure
  }

  /// A store with the columns and tables of another, and no rows.
  init(emptyLike other: RowStore) throws {
    (database, isFamily, hasSecondKey) = (other.database, other.isFamily, other.hasSecondKey)
    columns = try other.columns.map { try StoredType(of: $0).empty() }
    lines = [Line](repeating: Line(), count: other.lines.count)
  }

  /// - Throws: the error for which replay has refused the table.
  func requireReadable() throws { if let failure { throw failure } }

  deinit { meter?.add(-meteredBytes) }

  /// Brings the meter up to date.
  private func measure() {
    guard let meter else { return }
    let bytes = headBytes
    meter.add(bytes - meteredBytes)
    meteredBytes = bytes
    meteredRowBytes = bytes / max(1, count)
  }

  /// Called when the table is dropped: its rows no longer count as unflushed, and a running flush leaves it alone.
  func detach() {
    meter?.add(-meteredBytes)
    meter = nil
    unfreeze()
  }

  func addLine() { lines.append(Line()) }
  func removeLines(from count: Int) { lines.removeSubrange(count...) }

  // MARK: Columns

  func addColumn(_ type: StoredType) throws {
    columns.append(try type.nulls(count: count))
    for place in segments.indices { segments[place].fileColumns.append(nil) }
    frozenColumns?.append(nil)
    version += 1
    measure()
  }

  func dropColumn(_ index: Int) {
    columns.remove(at: index)
    for place in segments.indices { segments[place].fileColumns.remove(at: index) }
    frozenColumns?.remove(at: index)
    version += 1
    measure()
  }

  /// The columns and tags that have been renamed in this process, which prepared inserts follow.
  var renames: [(old: String, new: String)] = []

  /// Columns or tags have other names.
  func noteNames() { version += 1 }

  // MARK: Adding rows

  /// More rows than their numbers can count.
  private static let rowsMax = Int(Int32.max) - 1

  /// Adds rows; one whose key is there replaces the row that has it.
  /// - Parameters:
  ///   - tables: for each row the ordinal of its table; one element for rows of the same table.
  ///   - firstKept: the first time that has not expired. A hidden row gives no values to the row that replaces it.
  /// - Precondition: the values are of the types of the columns, and no timestamp is null.
  func write(_ new: NewRows, to tables: [Int32], firstKept: Int64 = .min) throws -> SeriesChange {
    let first = count
    guard first + new.count <= RowStore.rowsMax else {
      throw KernelError.memory(
        "a time-series table has \(RowStore.rowsMax) rows at most, with those that were replaced")
    }
    let complete = new.omitted.isEmpty ? new.columns : try completed(new, tables, firstKept)
    try append(complete)
    count += new.count
    measure()
    var replaced: [Int] = []
    if isFamily {
      let owners = tables.count == new.count ? tables : [Int32](repeating: tables[0], count: new.count)
      self.owners.append(contentsOf: owners)
      previous.append(contentsOf: repeatElement(-1, count: new.count))
    }
    var next = first
    while next < count {
      next = isFamily ? linkAscending(from: next) : appendAscending(from: next)
      guard next < count else { break }
      if let row = insert(next) { replaced.append(row) }
      next += 1
    }
    var change = SeriesChange(store: self, inserted: first..<count, replaced: replaced)
    if !replaced.isEmpty, !new.omitted.isEmpty {
      change.omissions = [SeriesChange.Omission(rows: first..<count, columns: new.omitted)]
      change.isUpdate = new.isUpdate
    }
    return change
  }

  /// Takes the last `write` back. It allocates no column, so it cannot fail.
  /// - Precondition: streams have not been told of its rows.
  func undo(_ change: SeriesChange) {
    let first = change.inserted.lowerBound
    precondition(change.inserted.upperBound == count && announcedCount <= first, "only the last write can be undone")
    let replaced = Set(change.replaced)
    let live = Dictionary(grouping: change.inserted.filter { !replaced.contains($0) }) { isFamily ? owners[$0] : 0 }
    for (table, rows) in live { _ = remove(rows, of: Int(table)) }
    let revived = change.replaced.filter { $0 < first }
    for row in revived { _ = insert(row) }
    for table in live.keys { setSealedTime(lines[Int(table)].sealedTime, of: Int(table)) }
    deadCount -= change.inserted.count + revived.count
    count = first
    if isFamily {
      owners.removeSubrange(first...)
      previous.removeSubrange(first...)
    }
    takeBack()
    measure()
  }

  var hasRoom: Bool { count < RowStore.rowsMax }

  /// Adds the values of one row, which `link` gives to its table.
  func append(_ values: UnsafePointer<Cell>) throws {
    do { for index in columns.indices { try columns[index].append(values[index]) } } catch {
      takeBack()
      throw error
    }
  }

  /// Removes the elements behind the last row that counts.
  func takeBack() { columns = columns.map { $0.slice(0, count) } }

  /// Gives the row behind the others to a table, whose last row it becomes.
  func link(_ time: Int64, to table: Int) {
    if isFamily {
      owners.append(Int32(truncatingIfNeeded: table))
      previous.append(lines[table].newest)
      lines[table].newest = Int32(truncatingIfNeeded: count)
    } else {
      lines[0].order.append(Int32(truncatingIfNeeded: count))
    }
    lines[table].lastTime = time
    count += 1
    // Most rows count with the average size, because measuring takes longer than adding a row.
    guard count > 1, count % 64 != 0 else { return measure() }
    meteredBytes += meteredRowBytes
    meter?.add(meteredRowBytes)
  }

  private func append(_ new: [Vector]) throws {
    do {
      for (index, values) in zip(columns.indices, new) {
        let areIntegers = values.isIntegerColumn && columns[index].isIntegerColumn
        if areIntegers, values.storage.width > columns[index].storage.width {
          columns[index] = try columns[index].widened(to: values.type)
          version += 1
        }
        try columns[index].append(contentsOf: areIntegers ? try values.widened(to: columns[index].type) : values)
      }
    } catch {
      takeBack()
      throw error
    }
  }

  /// Takes rows in as long as each comes behind all others of its table.
  /// - Returns: the first one that does not.
  private func linkAscending(from first: Int) -> Int {
    let column = columns[0]
    let times = column.pointer(Int64.self)
    let count = count
    var row = first
    lines.withUnsafeMutableBufferPointer { lines in
      previous.withUnsafeMutableBufferPointer { previous in
        owners.withUnsafeBufferPointer { owners in
          while row < count {
            let owner = Int(owners[row])
            guard times[row] > lines[owner].lastTime else { return }
            previous[row] = lines[owner].newest
            lines[owner].newest = Int32(truncatingIfNeeded: row)
            lines[owner].lastTime = times[row]
            row &+= 1
          }
        }
      }
    }
    return row
  }

  /// The same for a normal table.
  private func appendAscending(from first: Int) -> Int {
    let column = columns[0]
    let times = column.pointer(Int64.self)
    var (row, last) = (first, lines[0].lastTime)
    while row < count, times[row] > last {
      last = times[row]
      row &+= 1
    }
    if row > first {
      lines[0].order.append(Int32(first)..<Int32(row))
      lines[0].lastTime = last
    }
    return row
  }

  /// Puts a row between the others of its table.
  /// - Returns: the row with the same key, which it replaces.
  private func insert(_ row: Int) -> Int? {
    let table = isFamily ? Int(owners[row]) : 0
    lines[table].isReordered = true
    if linkBetween(row, of: table) { return nil }
    collect(table)
    let key = key(of: row)
    let position = lines[table].order.position { self.key(of: Int($0)) < key }
    guard let next = lines[table].order[position], self.key(of: Int(next)) == key else {
      lines[table].order.insert(Int32(row), at: position)
      return nil
    }
    lines[table].order.replace(at: position, with: Int32(row))
    deadCount += 1
    return Int(next)
  }

  /// A row that is late by more rows is found faster in `order`.
  private static let linkedDelayMax = 32

  /// Puts a late row between two of the newest rows of its table, which are only linked.
  /// - Returns: false, with nothing done, if its time does not lie between those of two such rows.
  private func linkBetween(_ row: Int, of table: Int) -> Bool {
    let column = columns[0]
    let times = column.pointer(Int64.self)
    var later = Int(lines[table].newest)
    for _ in 0..<Self.linkedDelayMax {
      guard later >= 0, times[later] > times[row] else { return false }
      let earlier = Int(previous[later])
      if earlier >= 0, times[earlier] < times[row] {
        previous[row] = Int32(earlier)
        previous[later] = Int32(row)
        return true
      }
      later = earlier
    }
    return false
  }

  /// Gives columns that were not named the values that the row of the same key has.
  private func completed(_ new: NewRows, _ tables: [Int32], _ firstKept: Int64) throws -> [Vector] {
    struct Place: Hashable {
      let table: Int32
      let key: RowKey
    }
    let keys = try SeriesKeys(times: new.columns[0].longs(), second: hasSecondKey ? new.columns[1] : nil)
    var known: [Place: Int] = [:]
    let olds = (0..<new.count).map { index -> Int in
      let table = tables.count == 1 ? tables[0] : tables[index]
      let place = Place(table: table, key: keys[index])
      if let old = known[place] { return old }
      if place.key.time < firstKept, shownExpiredRows[Int(table)]?.contains(place.key) != true { return -1 }
      let old = row(of: Int(table), at: keys[index]) ?? -1
      known[place] = old
      return old
    }
    var columns = new.columns
    for index in new.omitted { columns[index] = try self.columns[index].gather(olds) }
    return columns
  }

  // MARK: Removing rows

  /// Removes rows of one table.
  func remove(_ rows: [Int], of table: Int) -> SeriesChange {
    collect(table)
    if !rows.isEmpty { lines[table].isReordered = true }
    if rows.count < 16 {
      for row in rows {
        let key = key(of: row)
        lines[table].order.remove(at: lines[table].order.position { self.key(of: Int($0)) < key })
      }
    } else {
      var all = RowNumbers()
      lines[table].order.select(from: lines[table].order.start, to: lines[table].order.end, into: &all)
      // The rows mostly come in the order of their keys, and then need no set.
      var (kept, rest): ([Int32], ArraySlice<Int>) = ([], rows[...])
      for index in 0..<all.count {
        if all[index] == rest.first { rest.removeFirst() } else { kept.append(Int32(all[index])) }
      }
      let others = Set(rest)
      lines[table].order.become(others.isEmpty ? kept : kept.filter { !others.contains(Int($0)) })
    }
    deadCount += rows.count
    setSealedTime(lines[table].sealedTime, of: table)
    return SeriesChange(store: self, inserted: count..<count, deleted: rows)
  }

  /// Sets the time of a table's last row in the segments, and finds that of its last row.
  func setSealedTime(_ time: Int64, of table: Int) {
    collect(table)
    lines[table].sealedTime = time
    lines[table].lastTime = max(time, lines[table].order.last.map { key(of: Int($0)).time } ?? .min)
  }

  /// Removes the rows of the head before a time, except the retained ones. No stream learns of them.
  func removeExpiredRows(before first: Int64, keeping retained: RetainedTimes) {
    guard hasHeadRows(before: first) else { return }
    for table in lines.indices {
      var kept = RowNumbers()
      selectKept(table, from: first, retained, into: &kept)
      guard kept.count < lines[table].order.count else { continue }
      // The time of a table's last row outlives that row.
      if kept.isEmpty || Int32(kept[kept.count - 1]) != lines[table].order.last {
        lines[table].sealedTime = lines[table].lastTime
      }
      deadCount += lines[table].order.count - kept.count
      lines[table].order.become(kept.map { Int32($0) })
    }
  }

  /// Removes all rows of a table that is dropped from the head.
  func removeAll(of table: Int) {
    var rows = RowNumbers()
    select(table, into: &rows)
    deadCount += rows.count
    lines[table] = Line(isReordered: true)
    shownExpiredRows[table] = nil
  }

  // MARK: Order

  func key(of row: Int) -> RowKey { Self.key(of: row, in: columns, hasSecondKey: hasSecondKey) }

  @inline(__always)
  static func key(of row: Int, in columns: [Vector], hasSecondKey: Bool) -> RowKey {
    let column = columns[0]
    let time = column.pointer(Int64.self)[row]
    guard hasSecondKey else { return RowKey(time: time) }
    return RowKey(
      time: time,
      second: columns[1].storage == .string || columns[1].storage == .wide
        ? Scalar(columns[1], at: row)
        : columns[1].isNull(at: row) ? .null : .integer(columns[1].cell(at: row).rawInteger))
  }

  /// Puts the rows that came since the last call into `order`.
  private func collect(_ table: Int) {
    guard lines[table].newest >= 0 else { return }
    var rows: [Int32] = []
    rows.reserveCapacity(32)
    var row = lines[table].newest
    while row >= 0 {
      rows.append(row)
      row = previous[Int(row)]
    }
    lines[table].newest = -1
    rows.reverse()
    lines[table].order.append(contentsOf: rows)
  }

  // MARK: Reading

  /// The row of a table with a key.
  func row(of table: Int, at key: RowKey) -> Int? {
    guard key.time <= lines[table].lastTime else { return nil }
    collect(table)
    let position = lines[table].order.position { self.key(of: Int($0)) < key }
    guard let row = lines[table].order[position], self.key(of: Int(row)) == key else { return nil }
    return Int(row)
  }

  /// The present rows of some tables.
  func snapshot(of tables: [Int]) throws -> StoreSnapshot {
    try requireReadable()
    for table in tables { collect(table) }
    return StoreSnapshot(
      segments: segments, head: columns.map { $0.sharingHeader() }, lines: lines, shownExpiredRows: shownExpiredRows)
  }

  /// The row that has the key of a replaced one now.
  func successor(of row: Int) -> Int? { self.row(of: isFamily ? Int(owners[row]) : 0, at: key(of: row)) }

  func haveEqualValues(_ first: Int, _ second: Int) -> Bool {
    // An empty string has the bytes of a null.
    columns.allSatisfy { KeyHash.equals($0, first, $0, second) && $0.isNull(at: first) == $0.isNull(at: second) }
  }

  /// Adds the rows of a table to a selection, in the order of their keys.
  /// - Parameter times: as they are stored.
  func select(_ table: Int, _ times: ClosedRange<Int64> = .min ... .max, into selection: inout RowNumbers) {
    collect(table)
    lines[table].order.select(times, of: columns[0], into: &selection)
  }

  // MARK: Room

  /// Gives the room of dead rows back when they are more than half, and streams know all rows.
  /// - Precondition: nobody keeps a row number.
  func compactIfSparse() throws {
    if deadCount > 4096, deadCount > count / 2, announcedCount == count, frozenColumns == nil { try compact() }
  }

  /// The rows table by table, in the order of their keys.
  var orderedRows: RowNumbers {
    var all = RowNumbers()
    for table in lines.indices { select(table, into: &all) }
    return all
  }

  /// Puts the rows table by table, in the order of their keys. They get other numbers.
  func compact() throws {
    var all = RowNumbers()
    var ends: [Int] = []
    for table in lines.indices {
      select(table, into: &all)
      ends.append(all.count)
    }
    // A copy of the elements, so that the old ones can go.
    columns = try columns.map { try $0.gather(all.map { $0 }) }
    (count, deadCount) = (all.count, 0)
    if isFamily { owners = all.map { owners[$0] } }
    previous = isFamily ? [Int32](repeating: -1, count: count) : []
    for (table, end) in ends.enumerated() {
      let start = table == 0 ? 0 : ends[table - 1]
      lines[table].order = KeyOrder(Int32(start)..<Int32(end))
    }
    announcedCount = count
    measure()
  }

  // MARK: Flushes

  /// Begins a flush. Until `unfreeze` all rows keep their numbers, so a copy that is taken now has the first rows.
  func freeze() {
    frozenColumns = Array(columns.indices)
    for table in lines.indices where lines[table].isReordered { lines[table].isReordered = false }
  }

  func unfreeze() { frozenColumns = nil }

  /// Removes the rows from the head that it had at `freeze`, because segments have them now.
  /// - Parameter lastTimes: by table, the time of its last row among these; `.min` for none.
  /// - Returns: for each of these rows whether the segments have to mark it dead; empty if that holds for none.
  /// - Throws: `.memory`; the store is unchanged then.
  func removeFrozenRows(count frozenCount: Int, lastTimes: [Int64]) throws -> [Bool] {
    let reordered = lines.indices.filter { lines[$0].isReordered }
    let liveRows = reordered.map { table -> [Int] in
      var rows = RowNumbers()
      select(table, into: &rows)
      return rows.all
    }
    let staying = hasSecondKey ? liveRows.flatMap { rows(among: $0, sharingTimesWithRowsFrom: frozenCount) } : []
    let remaining = staying + (frozenCount..<count)
    let shift = frozenCount - staying.count
    // Appending copies the strings, so that the old arena can go.
    let newColumns = try columns.map { column in
      let copy = try StoredType(of: column).empty()
      if !remaining.isEmpty { try copy.append(contentsOf: try column.gather(remaining)) }
      return copy
    }
    var newLines = lines.map { Line(lastTime: $0.lastTime, sealedTime: $0.sealedTime) }
    for table in lastTimes.indices where !lines[table].isReordered {
      newLines[table].sealedTime = max(newLines[table].sealedTime, lastTimes[table])
    }
    var isDead: [Bool] = []
    if !reordered.isEmpty {
      let flags = lines.map(\.isReordered)
      isDead = isFamily ? owners[..<frozenCount].map { flags[Int($0)] } : Array(repeating: true, count: frozenCount)
    }
    let newNumbers = Dictionary(uniqueKeysWithValues: zip(staying, 0..<staying.count))
    var liveCount = 0
    for (table, rows) in zip(reordered, liveRows) {
      var order: [Int32] = []
      var lastSealed: Int?
      for row in rows {
        if let number = row >= frozenCount ? row - shift : staying.isEmpty ? nil : newNumbers[row] {
          order.append(Int32(number))
        } else {
          isDead[row] = false
          lastSealed = row
        }
      }
      if let lastSealed { newLines[table].sealedTime = max(newLines[table].sealedTime, key(of: lastSealed).time) }
      newLines[table].order.become(order)
      liveCount += order.count
    }
    // The new rows of the other tables are all live, and in the order of their keys.
    var links = [Int32](repeating: -1, count: isFamily ? remaining.count : 0)
    for row in frozenCount..<count {
      let table = isFamily ? Int(owners[row]) : 0
      guard !lines[table].isReordered else { continue }
      liveCount += 1
      if isFamily {
        links[row - shift] = newLines[table].newest
        newLines[table].newest = Int32(row - shift)
      } else {
        newLines[0].order.append(Int32(row - shift))
      }
    }
    if isFamily { owners = remaining.map { owners[$0] } }
    columns = newColumns
    lines = newLines
    previous = links
    count = remaining.count
    deadCount = count - liveCount
    announcedCount = max(announcedCount, frozenCount) - shift
    measure()
    return isDead
  }

  /// The earlier rows that have the time of a row from `first` on. All rows of one time have to stay together.
  private func rows(among rows: [Int], sharingTimesWithRowsFrom first: Int) -> [Int] {
    let column = columns[0]
    let times = column.pointer(Int64.self)
    let later = Set(rows.filter { $0 >= first }.map { times[$0] })
    return withExtendedLifetime(column) { rows.filter { $0 < first && later.contains(times[$0]) } }
  }

  // MARK: Images

  /// How many rows each table has.
  /// - Precondition: nothing has happened since `compact`.
  var lineLengths: [Int] { lines.map(\.order.count) }

  /// Adds rows of an image, which `arrange` gives to their tables.
  func restore(_ new: [Vector]) throws {
    try append(new)
    count += new.first?.count ?? 0
  }

  /// - Parameter lengths: how many of the rows belong to each table, in their order.
  func arrange(_ lengths: [Int]) {
    var start = 0
    for (table, length) in lengths.enumerated() where table < lines.count {
      let end = min(start + length, count)
      lines[table].order = KeyOrder(Int32(start)..<Int32(end))
      if end > start { lines[table].lastTime = key(of: end - 1).time }
      if isFamily { owners.append(contentsOf: repeatElement(Int32(table), count: end - start)) }
      start = end
    }
    if isFamily { previous = [Int32](repeating: -1, count: count) }
    announcedCount = count
    measure()
  }
}
