import CKernels
import WeirHost
import WeirTables

/// The new partitions of one write. Their files are there when they are published, and go again when they are not.
struct PartitionWrite {
  private let table: DatabaseTable
  private let before: DatabaseTableVersion
  private let levels: [DatabaseLevel]
  /// By path; nil for a partition that is left without rows.
  private var changed: [String: DatabasePartition?] = [:]
  /// The new files, including those that a later segment of this write has absorbed.
  private var written: [PartitionFile] = []
  /// Those in which something is new.
  private var directories: Set<String> = []
  /// Directories that are known to exist.
  private var made: Set<String> = []
  private var hasNewShape = false
  /// Nil where the columns stay what they are.
  private var newDefinition: TableDefinition?
  /// Whether small files wait in memory for a record of the table's log.
  private let holdsFiles: Bool
  /// The size of the new files.
  private var byteCount: Int = 0
  /// The versions of partitions that only add a segment. Any other change erases values, which a log would keep.
  private var extended: [String: DatabasePartition] = [:]
  var marked: MarkedWrite? = MarkedWrite.current.value

  init(_ table: DatabaseTable, _ before: DatabaseTableVersion) {
    (self.table, self.before) = (table, before)
    levels = table.database.levels
    holdsFiles = table.logging.withLock { $0.followsSmallWrite }
  }

  var definition: TableDefinition { before.definition }

  /// The version that a partition has after this write.
  private func nextVersion(of path: String) -> Int { (before.partitions[path]?.version ?? 0) + 1 }

  /// - Throws: `.value` when the columns have changed since the rows were prepared.
  func requireColumns(of earlier: TableDefinition) throws {
    guard earlier.columns.map(\.number) == definition.columns.map(\.number) else {
      throw KernelError.value("the columns of the table were changed meanwhile")
    }
  }

  /// Whether the write begins with this version of a partition.
  func begins(with partition: DatabasePartition) -> Bool {
    before.partitions[partition.path].map { $0.version == partition.version && $0.rowCount == partition.rowCount }
      ?? false
  }

  /// The number of rows that a partition has after the changes so far.
  func rowCount(of labels: [String]) -> Int {
    let path = labels.joined(separator: "/")
    return (changed[path] ?? before.partitions[path])?.rowCount ?? 0
  }

  /// Records that rows with all columns were added: later rows must have the new columns, too.
  mutating func noteNewShape() { hasNewShape = true }

  /// The segments that a partition has after the changes so far.
  func segments(of labels: [String]) -> [DatabaseSegment] {
    let path = labels.joined(separator: "/")
    return (changed[path] ?? before.partitions[path])?.segments ?? []
  }

  func reader(of labels: [String]) -> SegmentReader {
    SegmentReader(definition: definition, labels: labels, levels: levels)
  }

  /// Adds rows to one partition. In a table without duplicates, a row whose key exists replaces the old row or is
  /// dropped.
  ///
  /// - Parameters:
  ///   - given: how many of the columns the rows came with; the others are nulls. Nil for all.
  ///   - merges: false to leave the other segments as they are.
  /// - Throws: `.shape` when the partition has rows with more columns, unless those are newer than the rows.
  mutating func append(_ columns: [Vector], to labels: [String], given: Int? = nil, merges: Bool = true) throws {
    let segments = segments(of: labels)
    let given = given ?? columns.count
    if given < columns.count, definition.olderCount == nil, segments.contains(where: { width(of: $0) > given }) {
      throw TableDefinition.fewerColumns.hinting(Table.listing(columns: definition.columns.map(\.name)))
    }
    var delta = RowDelta(columns: columns)
    // A merge of all segments drops the duplicates itself.
    if definition.dropsDuplicates, (merges ? delta.keptCount(of: segments) : segments.count) > 0 {
      let rows = try sorted(columns)
      let matches = try SlotLookup(segments, reader(of: labels)).matches(of: rows, by: definition.sortIndices)
      delta = try RowDelta(rows, matches, replaces: definition.duplicates == .last)
    }
    try add(delta, to: labels, width: given, merges: merges)
  }

  /// Writes a segment, merged with the last segments of the partition where `RowDelta.keptCount` asks for that.
  /// - Parameter width: how many of the columns the rows came with.
  mutating func add(_ delta: RowDelta, to labels: [String], width: Int, merges: Bool = true) throws {
    var segments = segments(of: labels)
    if !delta.isEmpty {
      let keptCount = merges ? delta.keptCount(of: segments) : segments.count
      let absorbed = Array(segments[keptCount...])
      segments.removeLast(absorbed.count)
      let firstSlot = segments.reduce(0) { $0 + $1.addedCount }
      let merged = try delta.merged(after: absorbed, firstSlot: firstSlot, reader(of: labels))
      if !merged.isEmpty {
        let stored: Int = merged.rowCount == 0 ? 0 : absorbed.reduce(width) { max($0, self.width(of: $1)) }
        let rows: [Vector] = try sorted(merged.columns, from: merged.slots.count)
        segments.append(try segment(of: rows, labels, width: stored, slots: merged.slots, deleted: merged.deletedSlots))
      }
    }
    let path = labels.joined(separator: "/")
    let next: DatabasePartition = DatabasePartition(labels: labels, segments: segments, version: nextVersion(of: path))
    // An OLAP table erases the values that a merge replaces.
    if hasOnlyExtended(path), delta.slots.isEmpty || !definition.sortColumns.isEmpty { extended[path] = next }
    changed[path] = next
  }

  private func hasOnlyExtended(_ path: String) -> Bool {
    guard let version = changed[path] else { return true }
    return version != nil && version === extended[path]
  }

  /// How many columns the rows of a segment came with.
  func width(of segment: DatabaseSegment) -> Int {
    (definition.columns.indices.last { segment.files[definition.columns[$0].number] != nil } ?? -1) + 1
  }

  /// Leaves some of the rows.
  mutating func keep(_ rows: [Int], of view: DatabaseTableView, _ place: Int) throws {
    let partition = view.partitions[place]
    guard rows.count < partition.rowCount else { return }
    guard !rows.isEmpty else { return removeRows(of: partition) }
    let source = try view.rows(of: place)
    try replace(partition, try definition.columns.indices.map { try source.column($0).gather(rows) })
  }

  mutating func removeRows(of partition: DatabasePartition) { changed[partition.path] = .some(nil) }

  /// Leaves out the paths of partitions without rows.
  mutating func removeRows(in paths: [String]) {
    for path in paths where before.partitions[path] != nil { changed[path] = .some(nil) }
  }

  /// Routes rows to their partitions, and adds them.
  /// - Parameter columns: may lack the columns that are newer than the rows.
  mutating func appendRouted(_ columns: [Vector]) throws {
    let rows = try definition.converted(try definition.completed(columns))
    try append(rows, try table.routeNew(rows), given: columns.count, merges: false)
  }

  mutating func append(_ rows: [Vector], _ routed: RoutedRows, given: Int, merges: Bool) throws {
    if definition.acceptsOlderRows, given == definition.columns.count { noteNewShape() }
    for piece in routed.pieces {
      let isAll = piece.rows.count == rows.first?.count ?? 0
      let own = isAll ? rows : try gathered(rows, piece.rows)
      try append(own, to: piece.labels, given: given, merges: merges)
    }
  }

  /// Other values for some columns; the files of the others stay, where the partition has one of each.
  /// - Parameter values: nil for a column that stays.
  mutating func replaceColumns(of view: DatabaseTableView, _ place: Int, _ values: (Int) -> Vector?) throws {
    let partition = view.partitions[place]
    let source = try view.rows(of: place)
    var replaced: [Int: Vector] = [:]
    for index in definition.columns.indices {
      guard definition.levelTelling(index, levels) == nil, let column = values(index),
        try !PartitionWrite.areEqual(column, source.column(index))
      else { continue }
      replaced[index] = column
    }
    guard !replaced.isEmpty else { return }
    let movesRows = replaced.keys.contains { definition.sortColumns.contains(definition.columns[$0].name) }
    if movesRows, table.database.hasPrimaryKeys { throw TableDefinition.changedPrimaryKey }
    guard partition.segments.count == 1, !movesRows else {
      let all: [Vector] = try definition.columns.indices.map { try replaced[$0] ?? source.column($0) }
      return try replace(partition, movesRows ? try sorted(all) : all)
    }
    let columns = replaced.sorted { $0.key < $1.key }.map { (definition.columns[$0.key], $0.value) }
    let segment: DatabaseSegment = try exchanging(
      Set(columns.map(\.0.number)), for: columns, in: partition.segments[0], partition.labels)
    changed[partition.path] = DatabasePartition(
      labels: partition.labels, segments: [segment], version: partition.version + 1)
  }

  /// Returns a segment in which new columns take the place of old ones. The other columns of a compact file with an old
  /// one move to a new file, so that no file keeps the old values.
  /// - Parameter old: the numbers of columns.
  private mutating func exchanging(
    _ old: Set<Int>, for columns: [(column: DatabaseColumn, values: Vector)], in segment: DatabaseSegment,
    _ labels: [String]
  ) throws -> DatabaseSegment {
    var moved: [PartitionFile.Part] = []
    for (file, own) in segment.storedFiles where !old.isDisjoint(with: own) {
      for column in own where !old.contains(column) { moved.append(try file.part(of: column)) }
    }
    var files: [Int: DatabaseFile] = segment.files.filter { !old.contains($0.key) }
    for (column, file) in try write(columns, labels, moved: moved) { files[column] = file }
    let kept: [TimeExtremes] = segment.extremes.filter { !old.contains($0.column) }
    return DatabaseSegment(
      rowCount: segment.rowCount, files: files, replacingCount: segment.replacingCount,
      deletedCount: segment.deletedCount, extremes: try TimeExtremes.of(columns, after: kept))
  }

  /// Gives the table a definition without some of its columns.
  /// - Parameter erases: false writes no file, and leaves the values in those that they share with other columns.
  mutating func dropColumns(leaving next: TableDefinition, erases: Bool) throws {
    let dropped: Set<Int> = Set(definition.columns.map(\.number)).subtracting(next.columns.map(\.number))
    for partition in before.partitions.all {
      var segments: [DatabaseSegment] = partition.segments
      for index in segments.indices {
        if erases { segments[index] = try exchanging(dropped, for: [], in: segments[index], partition.labels) }
        for column in dropped { segments[index].files[column] = nil }
        segments[index].extremes.removeAll { dropped.contains($0.column) }
      }
      changed[partition.path] = DatabasePartition(
        labels: partition.labels, segments: segments, version: partition.version)
    }
    newDefinition = next
  }

  /// Writes the rows of a partition as one segment. Its version stays, because no row changes.
  mutating func compact(_ partition: DatabasePartition) throws {
    let columns: [Vector] = try DatabaseRows(partition, definition, levels).snapshot().columns
    // Later rows may still come without the columns that these rows came without.
    let stored: Int = partition.segments.reduce(0) { max($0, width(of: $1)) }
    let whole: DatabaseSegment = try segment(of: columns, partition.labels, width: stored)
    changed[partition.path] = DatabasePartition(labels: partition.labels, segments: [whole], version: partition.version)
  }

  /// Gives a column another type: it gets a new number, and files with the converted values.
  /// - Throws: `.unsupported` for a column that has to keep its type.
  mutating func convert(_ name: String, like shape: Vector) throws {
    guard !definition.partitionColumns.contains(name), !definition.sortColumns.contains(name) else {
      throw KernelError.unsupported("the column `\(name)` is a partitioning or sort column, so its type cannot change")
    }
    var next = definition
    for index in definition.columns.indices where definition.columns[index].name == name {
      let old = definition.columns[index]
      guard !old.isList, shape.storage != .array, old.type.isStoredConvertible(to: shape.type) else {
        throw KernelError.unsupported("the column `\(name)` of type \(old.type.name) cannot become \(shape.type.name)")
      }
      var new = try DatabaseColumn(number: next.nextColumn, name: name, like: shape, comment: old.comment)
      new.identity = old.identity
      next.nextColumn += 1
      next.columns[index] = new
      for partition in before.partitions.all { changed[partition.path] = try converted(partition, old, new) }
    }
    newDefinition = next
  }

  private mutating func converted(
    _ partition: DatabasePartition, _ old: DatabaseColumn, _ new: DatabaseColumn
  ) throws -> DatabasePartition {
    var segments = partition.segments
    for index in segments.indices {
      guard let file = segments[index].files[old.number] else { continue }
      let given = try file.column()
      let values = try given.cast(to: new.type, scale: new.scale)
      var count = LossCount(to: new.type, scale: new.scale, isCast: true)
      try count.add(given, result: values)
      for loss in count.losses(in: "column `\(new.name)`") { try loss.refuse() }
      segments[index] = try exchanging([old.number], for: [(new, values)], in: segments[index], partition.labels)
    }
    return DatabasePartition(labels: partition.labels, segments: segments, version: partition.version + 1)
  }

  /// All rows of a partition anew.
  mutating func replace(_ labels: [String], _ columns: [Vector]) throws {
    let present = before.partitions[labels.joined(separator: "/")]
    try replace(present ?? DatabasePartition(labels: labels, segments: [], version: 0), try sorted(columns))
  }

  private mutating func replace(_ partition: DatabasePartition, _ columns: [Vector]) throws {
    changed[partition.path] = DatabasePartition(
      labels: partition.labels, segments: [try segment(of: columns, partition.labels)], version: partition.version + 1)
  }

  /// Compares the bytes of fixed-width columns; other columns count as different.
  static func areEqual(_ column: Vector, _ other: Vector) -> Bool {
    guard let column = column as? FixedVector, let other = other as? FixedVector, column.count == other.count,
      column.storage == other.storage
    else { return false }
    return withExtendedLifetime((column, other)) {
      memcmp(column.raw, other.raw, column.count * column.storage.width) == 0
    }
  }

  private func threads(forRows count: Int) -> any Threads {
    count >= 4 * PackedColumn.blockRows ? table.database.threads : SerialThreads()
  }

  private func gathered(_ columns: [Vector], _ rows: [Int]) throws -> [Vector] {
    try threads(forRows: rows.count).mapParallel(columns.count) { try columns[$0].gather(rows) }
  }

  // MARK: Files

  /// - Parameters:
  ///   - width: how many of the columns are stored; the others are nulls.
  ///   - slots: of the first rows, for a delta.
  ///   - deleted: the slots of the rows that a delta deletes.
  private mutating func segment(
    of columns: [Vector], _ labels: [String], width: Int = .max, slots: [Int] = [], deleted: [Int] = []
  ) throws -> DatabaseSegment {
    let own: [DatabaseColumn] = definition.columns
    let stored: [Int] = own.indices.filter { $0 < width && definition.levelTelling($0, levels) == nil }
    let written: [(column: DatabaseColumn, values: Vector)] = stored.map { (own[$0], columns[$0]) }
    return DatabaseSegment(
      rowCount: columns.first?.count ?? 0, files: try write(written, labels, slots: slots + deleted),
      replacingCount: slots.count, deletedCount: deleted.count, extremes: try TimeExtremes.of(written))
  }

  /// Writes columns of one segment. The small ones share a `CompactFile`.
  /// - Parameter moved: columns of other compact files.
  /// - Returns: the files by the numbers of their columns.
  private mutating func write(
    _ columns: [(column: DatabaseColumn, values: Vector)], _ labels: [String], slots: [Int] = [],
    moved: [PartitionFile.Part] = []
  ) throws -> [Int: DatabaseFile] {
    let rowCount: Int = columns.first?.values.count ?? 0
    let threads: any Threads = threads(forRows: rowCount)
    // Strings take far longer than numbers, so they are encoded side by side.
    let ordered = columns.filter { $0.values.storage == .string } + columns.filter { $0.values.storage != .string }
    var files: [Int: DatabaseFile] = [:]
    var small: [PartitionFile.Part] = []
    var smallBytes: Int = 0
    func add(_ part: PartitionFile.Part) throws {
      guard CompactFile.takes(part.content, rowCount: rowCount) else {
        return try write([part], isSmall: false, labels, into: &files)
      }
      if smallBytes >= CompactFile.bytesMax {
        try write(exchange(&small, with: []), labels, into: &files)
        smallBytes = 0
      }
      small.append(part)
      smallBytes += part.content.byteCount
    }
    for part in moved { try add(part) }
    // The files are written in one order, and only a few large columns wait in memory.
    let step: Int = 2 * threads.parallelism
    for first in stride(from: 0, to: ordered.count, by: step) {
      let some = Array(ordered[first...].prefix(step))
      let contents: [DatabaseFile.Content] = try threads.mapParallel(some.count) {
        try DatabaseFile.Content(try some[$0].column.own(some[$0].values))
      }
      for (source, content) in zip(some, contents) { try add((source.column.number, content)) }
    }
    if !slots.isEmpty { try add((DatabaseSegment.slotsColumn, try DatabaseFile.Content(try .positions(slots)))) }
    if !small.isEmpty { try write(small, labels, into: &files) }
    return files
  }

  /// Writes one file, and enters its columns in `files`.
  private mutating func write(
    _ parts: [PartitionFile.Part], isSmall: Bool = true, _ labels: [String], into files: inout [Int: DatabaseFile]
  ) throws {
    try Interruption.check()
    let database: Database = table.database
    try database.sweepOnce()
    let folder: PartitionFolder = PartitionFolder(labels, table: table.number, in: database.path, on: database.disk)
    for part in parts { byteCount += part.content.byteCount }
    let file: PartitionFile =
      isSmall && holdsFiles && byteCount <= TableLog.heldBytesMax
      ? PartitionFile(holding: parts, number: table.takeFileNumber(), in: folder) : try write(parts, in: folder, labels)
    for part in parts { files[part.column] = DatabaseFile(column: part.column, in: file, isKept: false) }
  }

  private mutating func write(
    _ parts: [PartitionFile.Part], in folder: PartitionFolder, _ labels: [String]
  ) throws -> PartitionFile {
    EmptyDirectories.claim(folder.path)
    let outcome = Result {
      if made.insert(folder.path).inserted { try makeDirectory(folder, of: labels) }
      return try PartitionFile(writing: parts, number: table.takeFileNumber(), in: folder)
    }
    EmptyDirectories.release(folder.path)
    if case .failure = outcome { folder.removeIfEmpty() }
    written.append(try outcome.get())
    return try outcome.get()
  }

  private mutating func makeDirectory(_ folder: PartitionFolder, of labels: [String]) throws {
    try onDisk { try folder.disk.makeDirectories(folder.path) }
    directories.insert(folder.path)
    // The directories of a partition without files may be new, or those of a write that has failed or still runs.
    let segments: [DatabaseSegment] = before.partitions[labels.joined(separator: "/")]?.segments ?? []
    guard segments.allSatisfy({ $0.files.values.allSatisfy { $0.stored.held != nil } }) else { return }
    directories.formUnion(folder.pathsFromDatabase)
  }

  /// The rows in the order of the sort columns, without those whose duplicates are to be left out.
  /// - Parameter first: the number of leading rows that stay where they are.
  private func sorted(_ columns: [Vector], from first: Int = 0) throws -> [Vector] {
    guard !definition.sortColumns.isEmpty else { return columns }
    var keys = definition.sortIndices.map { columns[$0] }
    if first > 0 { keys = keys.map { $0.slice(first, $0.count - first) } }
    var order = try SortKernel.order(keys: keys.map { SortKey($0) }, threads: table.database.threads)
    if definition.duplicates != .all {
      let rows = RowKeys(keys)
      let places = order.indices.filter { place in
        let neighbour = definition.duplicates == .last ? place + 1 : place - 1
        return !order.indices.contains(neighbour) || !rows.areEqual(order[place], rows, order[neighbour])
      }
      order = places.map { order[$0] }
    }
    if first > 0 { order = Array(0..<first) + order.map { first + $0 } }
    return order.elementsEqual(0..<(columns.first?.count ?? 0)) ? columns : try gathered(columns, order)
  }

  // MARK: Publishing

  var isEmpty: Bool { changed.isEmpty && newDefinition == nil }

  func publish() throws {
    guard !isEmpty else { return }
    try sync()
    let isAddition: Bool = newDefinition == nil && !hasNewShape && changed.keys.allSatisfy(hasOnlyExtended)
    try table.publish(fitsLog: isAddition && holdsFiles && written.isEmpty, apply(to:))
    table.logging.withLock { $0.followsSmallWrite = isAddition && byteCount <= TableLog.heldBytesMax }
  }

  func sync() throws {
    try Interruption.check()
    guard !written.isEmpty else { return }
    // All files are written before the first is synced: what one sync brings to the disk, the others do not have to.
    try onDisk { try table.database.disk.sync(written.map(\.path) + directories.sorted()) }
  }

  func apply(to version: inout DatabaseTableVersion) throws {
    if let newDefinition { version.definition = newDefinition }
    if hasNewShape { version.definition.acceptsOlderRows = false }
    for (path, partition) in changed { version.partitions[path] = partition }
    if holdsFiles { version.loggedPaths.formUnion(changed.keys) }
    try marked?.add(to: &version.positions, of: table)
  }
}

extension ElementType {
  /// Whether a column on disk can get the other type: within a category, between whole and floating numbers, and to
  /// text. Symbols and decimals stay.
  fileprivate func isStoredConvertible(to other: ElementType) -> Bool {
    guard self != .symbol, other != .symbol, !isDecimal, !other.isDecimal else { return false }
    let numbers: [TypeCategory] = [.integral, .floating]
    if category == other.category || numbers.contains(category) && numbers.contains(other.category) { return true }
    return other == .string && (numbers + [.literal, .temporal]).contains(category)
  }
}
