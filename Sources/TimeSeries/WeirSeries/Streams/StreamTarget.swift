import WeirAnalytics
import WeirHost
import WeirTables

/// What a stream writes to: a super table with a child for each partition, or a normal table.
final class StreamTarget: ReportingTarget {
  enum Destination {
    case family(SuperTable)
    case table(SeriesTable)
  }

  /// Where the value of a target's tag comes from.
  enum Tag {
    case groupNumber
    /// An expression of `partition by`.
    case key(Int)
    /// `tags (t int as …)`: an index in `tagValues`.
    case computed(Int)
    case null
  }

  let destination: Destination
  /// For each column of the table the output column that it takes; nil for null.
  private(set) var sources: [Int?]
  private let types: [DataType]
  private(set) var tags: [Tag]
  /// Computed from the key of a partition.
  private let tagValues: [KeyValue]
  /// The name of a partition's child, computed from the partition's key; nil for an automatic name.
  private let childName: KeyValue?
  private let clock: SeriesClock
  /// That of the stream's source.
  private let precision: TimePrecision
  /// The partition expression that gives the second column of the key; nil where rows of one partition differ in it.
  private var secondKey: Int?
  /// By the number of the partition.
  private var children: [SeriesTable?] = []
  /// Tells of the first value that was cut or written as null, because its column cannot hold it, or of a partition
  /// that has no table; nil where there was none.
  var loss: String?
  /// Whether the user and the journal have still to learn of `loss`.
  var isLossNew = false
  /// During a rebuild: the rows before this tick of the source may be final results, and are not replaced.
  var finalBefore: Int64?
  /// By `groupNumber`: the windows from this tick on were open at the suspension, so their results are not final.
  /// By the ordinal of a child, which is far below such hashes: the first tick there that a rebuild has deleted.
  var openTicks: [Int64: Int64] = [:]
  /// Whether the stream has made the table. Its strings then grow as the stream needs.
  var isOwned = false
  /// The owners of the names that `subtable` gives; nil where partitions with one name share its table.
  var owners: SubtableOwners?

  /// Computes a value from the key of a partition.
  typealias KeyValue = ([Scalar]) throws -> Scalar

  /// - Parameter types: of the output columns.
  init(
    _ destination: Destination, sources: [Int?], types: [DataType], tags: [Tag] = [], tagValues: [KeyValue] = [],
    from clock: SeriesClock, childName: KeyValue? = nil
  ) {
    (self.destination, self.sources, self.types, self.tags) = (destination, sources, types, tags)
    (precision, self.childName, self.tagValues) = (clock.precision, childName, tagValues)
    self.clock = SeriesClock(precision: destination.database.precision, zone: clock.zone)
  }

  /// - Parameter keyPlaces: for each output column the partition expression that it is.
  func findSecondKey(_ keyPlaces: [Int?]) {
    guard sources.count > 1, let source = sources[1], keyPlaces.indices.contains(source) else { return }
    secondKey = keyPlaces[source]
  }

  /// What the rows of a partition have in the second column of their key, where all have the same.
  func secondValue(of key: [Scalar]) -> Scalar? {
    secondKey.map { key[$0].converted(to: columns[1].type.form, clock) }
  }

  /// Notes that the table has lost a column or a tag, whose values are discarded.
  func note(drop change: SchemaChange) {
    if change.isTag, change.index < tags.count { tags.remove(at: change.index) }
    if !change.isTag, change.index < sources.count { sources.remove(at: change.index) }
  }

  var name: String { destination.name }
  var database: SeriesDatabase { destination.database }
  var store: RowStore { destination.store }
  var columns: [SeriesColumn] { destination.columns }

  /// What becomes of the rows of one partition.
  struct Part {
    /// Nil where the number does not identify the partition.
    var partition: Int?
    let key: [Scalar]
    /// Rows of the output columns.
    var rows: Range<Int>
    var placement = Placement.replacingTime
    var removed: [RemovedRow] = []
    /// Whether the partition gets its child also without rows.
    var createsChild = false
  }

  /// How a row enters its table. The raw values are stored.
  enum Placement: UInt8 {
    case replacingKey
    /// It takes the place of all others at its time.
    case replacingTime
    /// Since format 7: it is written only if its part has removed a row with its key.
    case replacingRemoved
  }

  /// A row that is no more.
  struct RemovedRow {
    let time: Int64
    /// Its output columns; nil for every row at that time.
    var values: [Scalar]?
  }

  /// - Parameters:
  ///   - columns: the output columns, in the form in which values are computed with.
  ///   - now: nanoseconds since 1970.
  ///   - changes: gets every change that was made, also when an error follows it.
  func write(_ parts: [Part], _ columns: [Vector], now: Int64, into changes: inout [SeriesChange]) throws {
    let count = columns.first?.count ?? 0
    let stored = try self.columns.indices.map { place -> Vector in
      let column = self.columns[place]
      guard place < sources.count, let source = sources[place] else {
        return try column.type.storage(clock.precision).nulls(count: count)
      }
      let values = try fitted(columns[source], of: source, for: column)
      try noteLoss(values, of: columns[source], source, in: column)
      return try column.stored(values, clock.precision)
    }
    var (rows, tables): ([Int], [Int32]) = ([], [])
    // A partition whose name or tags cannot be computed does not cost the others their rows.
    var firstError: (any Error)?
    for part in parts {
      let found = Result { try child(of: part, now) }
      if case .failure(let error) = found { firstError = firstError ?? error }
      guard case .success(let child?) = found else { continue }
      let spared = finalBefore.map { finalRows(of: part, stored, before: $0, in: child) } ?? []
      let gone = removedRows(of: part, columns, in: child, sparing: spared)
      if part.placement == .replacingRemoved {
        let keys = Set(gone.map { store.key(of: $0) })
        rows += part.rows.filter { keys.contains(RowStore.key(of: $0, in: stored, hasSecondKey: store.hasSecondKey)) }
      } else if spared.isEmpty {
        rows += part.rows
      } else {
        rows += part.rows.filter { !spared.contains($0) }
      }
      if !gone.isEmpty { changes.append(child.remove(gone)) }
      tables += repeatElement(Int32(child.ordinal), count: rows.count - tables.count)
    }
    if !rows.isEmpty {
      let new = NewRows(columns: rows.elementsEqual(0..<count) ? stored : try stored.map { try $0.gather(rows) })
      changes.append(try store.write(new, to: tables))
    }
    if let firstError { throw firstError }
  }

  /// The times at which outputs write or remove rows, as far as segments may have them.
  func sealedTimes(of outputs: [StreamOutput]) throws -> RowStore.TimeRanges {
    guard !store.segments.isEmpty, let source = sources.first ?? nil else { return [:] }
    var found: [Int: [Int64]] = [:]
    for output in outputs {
      let ticks = try fitted(output.columns[source], of: source, for: columns[0])
      for part in output.parts {
        guard let child = try lastChild(of: part.partition) ?? knownChild(part.key) else { continue }
        let times = part.rows.map { Scalar(ticks, at: $0).tick } + part.removed.map { tick($0.time) }
        let sealed = times.map(clock.precision.stored).filter { $0 <= store.lines[child.ordinal].sealedTime }
        if !sealed.isEmpty { found[child.ordinal, default: []] += sealed }
      }
    }
    return found.mapValues(RowStore.ranges)
  }

  /// Values of an output column as a column of the target gives them back: null for those that it cannot hold.
  func fitted(_ values: Vector, of source: Int, for column: SeriesColumn) throws -> Vector {
    let own = types[source].form == .time ? try ticks(values) : values
    let expression = VectorExpression(types[source]) { _ in own }
    let fitted = SeriesFunctions.cast(expression, to: column.type, clock, keepsOverflow: false)
    return try fitted.values(RowBatch([], count: values.count, now: 0))
  }

  private func noteLoss(_ fitted: Vector, of values: Vector, _ source: Int, in column: SeriesColumn) throws {
    if try neededLength(of: values, source, in: column) != nil { throw Self.refusedCut(in: column) }
    guard loss == nil, fitted.hasNull,
      (0..<fitted.count).contains(where: { fitted.isNull(at: $0) && !values.isNull(at: $0) })
    else { return }
    reportRange(of: column)
  }

  /// Sets `loss`, unless there was an earlier one.
  func report(_ text: String) {
    guard loss == nil else { return }
    loss = text
    isLossNew = true
  }

  /// The error that suspends the stream. It has no hint, because the status shows only its text.
  private static func refusedCut(in column: SeriesColumn) -> KernelError {
    KernelError(
      .value,
      "a string is too long for `\(column.name)`, which is \(column.type.declaration); widen that with "
        + "`alter stable`, or cut the string with `substr`", cause: .refused(Warning.cutString.rawValue))
  }

  private func reportRange(of column: SeriesColumn) {
    report("a value is out of the range of `\(column.name)`, which is \(column.type.name): null was written")
  }

  static func cutReason(_ column: SeriesColumn) -> String {
    "a string is too long for `\(column.name)`, which is \(column.type.declaration): it was cut"
  }

  // MARK: Lengths of strings

  /// Values of an output column for a column of the target, with strings at their whole length.
  func uncut(_ values: Vector, of source: Int, for column: SeriesColumn) throws -> Vector {
    guard column.type.isPlainText else { return try fitted(values, of: source, for: column) }
    if types[source].isPlainText { return values }
    return try fitted(values, of: source, for: SeriesColumn(name: column.name, type: .text))
  }

  /// The length that a column needs for some values; nil where it has that.
  private func neededLength(of values: Vector, _ source: Int, in column: SeriesColumn) throws -> Int? {
    guard column.type.isPlainText else { return nil }
    let texts = try uncut(values, of: source, for: column)
    let strings = texts as? StringVector
    return (0..<texts.count).lazy.filter { strings?.bytes(at: $0).count ?? .max > column.type.length }
      .compactMap { column.type.neededLength(for: Scalar(texts, at: $0)) }.max()
  }

  /// The changes that let a table of the stream's own hold some output.
  func widenings(for outputs: [StreamOutput]) throws -> [SchemaChange] {
    guard isOwned else { return [] }
    var changes: [SchemaChange] = []
    func widen(_ column: SeriesColumn, at index: Int, isTag: Bool, to lengths: [Int]) {
      guard let length = lengths.max().map({ min($0, DataType.lengthMax) }), length > column.type.length else { return }
      let wider = SeriesColumn(name: column.name, type: DataType(column.type.kind, length: length))
      changes.append(SchemaChange(operation: .changeType, isTag: isTag, index: index, column: wider))
    }
    for (place, source) in writtenColumns where columns[place].type.isPlainText {
      let lengths = try outputs.compactMap { try neededLength(of: $0.columns[source], source, in: columns[place]) }
      widen(columns[place], at: place, isTag: false, to: lengths)
    }
    guard case .family(let family) = destination else { return changes }
    for (place, column) in family.tags.enumerated() where column.type.isPlainText {
      let parts = outputs.lazy.flatMap(\.parts).filter { self.lastChild(of: $0.partition) == nil }
      // A tag that cannot be computed is reported when its partition is written.
      let values = parts.compactMap { try? self.tag(place, of: $0.key, as: column) }
      widen(column, at: place, isTag: true, to: values.compactMap(column.type.neededLength))
    }
    return changes
  }

  /// The columns and tags of one type that the stream writes.
  func places(ofType type: DataType) -> [(index: Int, isTag: Bool)] {
    let own = destination.found.altered.tags
    let written = tags.indices.filter { if case .null = tags[$0] { false } else { own[$0].type == type } }
    return writtenColumns.filter { columns[$0.column].type == type }.map { ($0.column, false) }
      + written.map { ($0, true) }
  }

  /// The tags of a partition that its child has only in part, with their whole values.
  func cutTags(of key: [Scalar], in child: SeriesTable) throws -> [(index: Int, whole: Scalar)] {
    try child.tagColumns.enumerated().compactMap { index, column in
      guard column.type.isPlainText, case let whole = try tag(index, of: key, as: column), let text = whole.letters,
        let stored = child.tags[index].letters, stored.utf8.count < text.utf8.count, text.utf8.starts(with: stored.utf8)
      else { return nil }
      return (index, whole)
    }
  }

  /// Times of the source as ticks of the target.
  private func ticks(_ times: Vector) throws -> Vector {
    guard precision != clock.precision else { return times }
    let result = try FixedVector(.long, count: times.count)
    let (source, target) = (times.pointer(Int64.self), result.pointer(Int64.self))
    for row in 0..<times.count { target[row] = tick(source[row]) }
    return result
  }

  /// A time of the source in ticks of the target.
  func tick(_ time: Int64) -> Int64 {
    if precision == clock.precision || time.isNull { return time }
    let nanoseconds = time.multipliedReportingOverflow(by: precision.nanosecondsPerTick).partialValue
    return clock.precision.ticks(ofNanoseconds: nanoseconds)
  }

  /// The rows of a part that would replace a result from before a tick of the source.
  private func finalRows(of part: Part, _ stored: [Vector], before end: Int64, in child: SeriesTable) -> Set<Int> {
    let unit = clock.precision.stored(Int64(1))
    let end = min(end, openTicks[Self.groupNumber(part.key)] ?? end)
    let replacesTime = part.placement == .replacingTime && secondKey == nil
    return Set(
      part.rows.filter { row in
        let key = RowStore.key(of: row, in: stored, hasSecondKey: store.hasSecondKey)
        guard key.time >= 0, key.time / unit < tick(end) else { return false }
        return !child.rows(at: [(key.time / unit, replacesTime ? nil : key.second)]).isEmpty
      })
  }

  /// The rows of a child that go, by their numbers in the store.
  private func removedRows(
    of part: Part, _ columns: [Vector], in child: SeriesTable, sparing spared: Set<Int>
  ) -> [Int] {
    var removed = part.removed
    if child.hasSecondKey, let second = secondValue(of: part.key) {
      return child.rows(at: removed.map { (tick($0.time), second) })
    }
    if child.hasSecondKey, part.placement == .replacingTime {
      // With another second value a row would stay beside its successor.
      for row in part.rows where !spared.contains(row) {
        removed.append(RemovedRow(time: Scalar(columns[sources[0] ?? 0], at: row).tick))
      }
    }
    guard !removed.isEmpty else { return [] }
    return child.rows(
      at: removed.map { row in
        guard child.hasSecondKey, let values = row.values, let source = sources[1] else { return (tick(row.time), nil) }
        return (tick(row.time), values[source].converted(to: self.columns[1].type.form, clock))
      })
  }

  /// The columns that are written, and the output column of each.
  var writtenColumns: [(column: Int, source: Int)] {
    sources.enumerated().compactMap { column, source in source.map { (column, $0) } }
  }

  // MARK: Children

  /// The child of a partition, if there is one.
  func knownChild(_ key: [Scalar]) throws -> SeriesTable? {
    switch destination {
    case .table(let table): return table
    case .family(let family):
      let table = database.table(try name(ofPartition: key))
      return table?.family === family ? table : nil
    }
  }

  /// The child that a partition has written to, unless that was dropped.
  private func lastChild(of partition: Int?) -> SeriesTable? {
    guard let partition, partition < children.count, let child = children[partition], let family = child.family else {
      return nil
    }
    return child.ordinal < family.members.count && family.members[child.ordinal] === child ? child : nil
  }

  /// Notes that the numbers of the partitions may stand for other keys.
  func forgetChildren() { children = [] }

  /// The name that a partition's child has or will get.
  func name(ofPartition key: [Scalar]) throws -> String {
    try name(ofPartition: key, numbered: key.isEmpty ? 0 : StreamTarget.groupNumber(key))
  }

  private func name(ofPartition key: [Scalar], numbered number: Int64) throws -> String {
    guard case .family(let family) = destination else { return self.name }
    guard let whole = try childName?(key).letters else { return automaticName(number) }
    let name = String(whole.prefix(SeriesDatabase.nameLengthMax))
    if name.utf8.count < whole.utf8.count { report("the name of the subtable `\(name)` was cut") }
    return owners?.name(name, for: number, in: family) ?? name
  }

  /// Whether a child has a name that the stream may have given to a partition. `subtable` can give any.
  func mayHaveNamed(_ child: SeriesTable) -> Bool {
    childName != nil || child.name.hasPrefix("t_") && child.name.utf8.count == Self.automaticNameLength
  }

  /// `t_` and the 32 digits of a digest.
  private static let automaticNameLength = 34

  /// The child of a partition, made when its first row is written.
  /// - Returns: nil where there is nothing to write, or the name belongs to another table: that write fails.
  private func child(of part: Part, _ now: Int64) throws -> SeriesTable? {
    guard case .family(let family) = destination else {
      guard case .table(let table) = destination, database.table(table.name) === table else { return nil }
      return table
    }
    if let known = lastChild(of: part.partition) { return known }
    let number = part.key.isEmpty ? 0 : StreamTarget.groupNumber(part.key)
    let name = try name(ofPartition: part.key, numbered: number)
    let table: SeriesTable
    let isTaken = family.database.hasTable(name)
    if isTaken, let known = family.database.table(name) {
      guard known.family === family else { return lose(name) }
      table = known
    } else {
      guard !part.rows.isEmpty && part.placement != .replacingRemoved || part.createsChild else { return nil }
      guard !isTaken else { return lose(name) }
      let values = try family.tags.enumerated().map { try fitted(try tag($0, of: part.key, as: $1), for: $1) }
      table = family.addChild(name, tags: values, created: now)
      family.database.add(table)
    }
    if !part.rows.isEmpty, part.placement != .replacingRemoved { owners?.claim(name, for: number) }
    // A partition that has written nothing has no claim on the table yet.
    guard owners?.isOwner(number, of: name) != false, let partition = part.partition else { return table }
    while children.count <= partition { children.append(nil) }
    children[partition] = table
    return table
  }

  /// Notes that a partition is not written.
  private func lose(_ name: String) -> SeriesTable? {
    report("another table has the name of the subtable `\(name)`: its rows are not written")
    return nil
  }

  /// The value of a partition's tag, before it is fitted to its column.
  private func tag(_ place: Int, of key: [Scalar], as column: SeriesColumn) throws -> Scalar {
    // Tags that were added after the stream are null.
    let value: Scalar =
      switch place < tags.count ? tags[place] : .null {
      case .groupNumber: .integer(key.isEmpty ? 0 : StreamTarget.groupNumber(key))
      case .key(let index): key[index]
      case .computed(let index): try tagValues[index](key)
      case .null: .null
      }
    return value.converted(to: column.type.form, clock)
  }

  private func fitted(_ value: Scalar, for column: SeriesColumn) throws -> Scalar {
    if case .text(let text) = value, !column.type.holds(text) {
      // The text of bytes or of a shape is longer than the value.
      if column.type.hasNormalForm, let whole = try? column.type.normalized(value) { return whole }
      throw Self.refusedCut(in: column)
    }
    let fitted = column.type.fitted(value)
    if fitted.isNull, !value.isNull { reportRange(of: column) }
    return fitted
  }

  /// A number below 2^63 that follows from the values of the partition.
  static func groupNumber(_ key: [Scalar]) -> Int64 {
    var hash: UInt64 = 0xcbf2_9ce4_8422_2325
    func add(_ byte: UInt8) { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01b3 }
    for value in key {
      var (letter, text): (Unicode.Scalar, String) =
        switch value {
        case .null: ("n", "")
        case .integer(let number): ("i", String(number))
        case .real(let number): ("r", "\(number)")
        case .decimal(let number): ("d", number.text)
        case .text(let text): ("t", text)
        }
      add(UInt8(ascii: letter))
      text.withUTF8 { for byte in $0 { add(byte) } }
      add(0xff)
    }
    return Int64(hash >> 1)
  }

  private func automaticName(_ number: Int64) -> String {
    var digest = MD5()
    self.name.withBytes { digest.update($0) }
    ",groupId=".withBytes { digest.update($0) }
    withUnsafeTemporaryAllocation(of: UInt8.self, capacity: NumberText.integerBytesMax) { digits in
      digest.update(TextBytes(rebasing: digits[..<NumberText.write(number, to: digits)]))
    }
    let value = digest.finish()
    return String(unsafeUninitializedCapacity: Self.automaticNameLength) { bytes in
      (bytes[0], bytes[1]) = (UInt8(ascii: "t"), UInt8(ascii: "_"))
      for index in 0..<32 {
        let digit = UInt8((index < 16 ? value.high : value.low) >> (60 - index % 16 * 4) & 15)
        bytes[2 + index] = digit + (digit < 10 ? UInt8(ascii: "0") : UInt8(ascii: "a") - 10)
      }
      return Self.automaticNameLength
    }
  }
}

extension StreamTarget.Destination {
  var name: String {
    switch self {
    case .family(let family): family.name
    case .table(let table): table.name
    }
  }

  var database: SeriesDatabase {
    switch self {
    case .family(let family): family.database
    case .table(let table): table.database
    }
  }

  var store: RowStore {
    switch self {
    case .family(let family): family.store
    case .table(let table): table.store
    }
  }

  var columns: [SeriesColumn] {
    switch self {
    case .family(let family): family.columns
    case .table(let table): table.columns
    }
  }

  var found: SeriesMember {
    switch self {
    case .family(let family): .family(family)
    case .table(let table): .table(table)
    }
  }

  /// Nanoseconds since 1970.
  var created: Int64 {
    switch self {
    case .family(let family): family.created
    case .table(let table): table.created
    }
  }

  /// Whether its name still means it in its database.
  var isAttached: Bool {
    switch self {
    case .family(let family): family.database.superTable(family.name) === family
    case .table(let table): table.database.table(table.name) === table
    }
  }

  /// Adds a new table to its database.
  func attach() {
    switch self {
    case .family(let family): family.database.add(family)
    case .table(let table): table.database.add(table)
    }
  }

  func detach() {
    switch self {
    case .family(let family): family.database.remove(family)
    case .table(let table): table.database.remove(table)
    }
  }
}

extension DataType {
  /// The length that a string needs; nil where the type has that.
  fileprivate func neededLength(for value: Scalar) -> Int? {
    guard let text = value.letters, !holds(text) else { return nil }
    return kind == .nchar ? text.unicodeScalars.count : text.utf8.count
  }
}

extension SeriesTable {
  /// The rows at some moments, by their numbers in the store.
  /// - Parameter keys: the time in ticks, and the second column of the key; nil for every row at that time.
  func rows(at keys: [(time: Int64, second: Scalar?)]) -> [Int] {
    var found: Set<Int> = []
    for key in keys {
      let time = database.precision.stored(key.time)
      var rows = RowNumbers()
      store.select(ordinal, time...time, into: &rows)
      for index in 0..<rows.count where key.second == nil || key.second == store.key(of: rows[index]).second {
        found.insert(rows[index])
      }
    }
    return found.sorted()
  }
}
