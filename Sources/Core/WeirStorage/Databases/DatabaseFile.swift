import Synchronization
import WeirHost
import WeirLog
import WeirTables

/// One column of a segment, read from its `PartitionFile`. A compact file has other columns too.
final class DatabaseFile: Sendable {
  let stored: PartitionFile
  /// The number of the column.
  private let columnNumber: Int
  private let isKept: Atomic<Bool>
  private let loaded = LoadedColumn()
  /// The strings of a packed column of symbols or strings.
  private let strings = LoadedColumn()
  /// The footer of a packed file, or nil for another one; unknown until the file is read.
  private let footer = Mutex<PackedColumn??>(nil)
  /// The number of rows that were decoded for single queries since the whole column was.
  private let decodedRowCount = Atomic(0)
  /// The number of sections that were decoded for single queries since the whole dictionary was.
  private let decodedSectionCount = Atomic(0)
  private let shared = Mutex(SharedTexts())
  private let image: Mutex<SharedImage> = Mutex(SharedImage())

  /// The bytes of the column, for as long as some reader has them.
  private struct SharedImage {
    weak var file: MappedFile?
  }

  /// The dictionary of packed strings, for as long as some result has it.
  private struct SharedTexts {
    weak var dictionary: TextDictionary?
  }

  /// - Parameter isKept: whether the table lists the column already.
  init(column: Int, in stored: PartitionFile, isKept: Bool) {
    columnNumber = column
    self.stored = stored
    self.isKept = Atomic(isKept)
  }

  var path: String { stored.path }

  /// A column in the form in which it is written.
  enum Content {
    case packed(bytes: [UInt8], identity: ColumnFile.Identity)
    case plain(EncodedColumn)
    /// The bytes of a column in one compact file, which move to another one.
    case image([UInt8], isPacked: Bool)

    init(_ column: Vector) throws {
      self =
        try PackedColumn.encoded(column).map { .packed(bytes: $0.bytes, identity: $0.identity) }
        ?? .plain(try EncodedColumn(column))
    }
  }

  deinit { if isKept.load(ordering: .acquiring) { stored.keep() } }

  /// Keeps the file: the table lists it now, or may list it after a write of the manifest that failed halfway.
  func keep() { isKept.store(true, ordering: .releasing) }
  /// The table has this file no longer.
  func drop() { isKept.store(false, ordering: .releasing) }

  /// - Throws: `.io` when the file is damaged or missing; a process that only reads finds it missing when the one that
  ///   writes has removed it, which is passing.
  func column() throws -> Vector {
    let column = try loaded.column {
      try reading { file in
        guard let packed = try packed(file) else { return try stored.plainColumn(in: file) }
        return (try values(in: [0..<packed.count], of: packed, file), isMapped: false)
      }
    }
    return (column as? StringVector)?.withOwnArena() ?? column
  }

  /// Whether the column is in memory.
  var isLoaded: Bool { loaded.present != nil }

  /// Some rows of the column. A packed one that is not in memory decodes only these, until that has cost as much as
  /// decoding all of it, which later queries share.
  /// - Parameter ranges: of whole blocks, at least one.
  /// - Throws: as `column()`.
  func column(in ranges: [Range<Int>], of rowCount: Int) throws -> Vector {
    // The footer and the first blocks come from one read of the file.
    let first: MappedFile? = stored.isCompact && footer.withLock({ $0 == nil }) ? try reading { $0 } : nil
    defer { withExtendedLifetime(first) {} }
    if loaded.present == nil, let packed = try packed(), packed.count == rowCount {
      let count = ranges.reduce(0) { $0 + $1.count }
      if packed.type.storage == .string, count * 16 <= rowCount {
        return try strings(at: Array(ranges.joined()), of: rowCount)
      }
      if decodedRowCount.wrappingAdd(count, ordering: .relaxed).newValue <= rowCount {
        return try reading { try values(in: ranges, of: packed, $0) }
      }
      decodedRowCount.store(0, ordering: .relaxed)
    }
    let whole = try column()
    guard whole.count == rowCount else { throw FilePlace(path).damaged("it has not \(rowCount) rows") }
    guard let symbols = whole as? SymbolVector else {
      return try Vector.concatenated(ranges.map { whole.slice($0.lowerBound, $0.count) })
    }
    let codes = try symbols.codes.emptyLike(capacity: ranges.reduce(0) { $0 + $1.count })
    for range in ranges { try codes.append(contentsOf: symbols.codes.slice(range.lowerBound, range.count)) }
    return SymbolVector(codes: codes, dictionary: symbols.dictionary)
  }

  /// Single rows of the column. Only their blocks are decoded.
  /// - Parameter rows: ascending, at least one.
  /// - Throws: as `column()`.
  func column(at rows: [Int], of rowCount: Int) throws -> Vector {
    guard !isLoaded, try packed() != nil else {
      let whole = try column()
      guard whole.count == rowCount else { throw FilePlace(path).damaged("it has not \(rowCount) rows") }
      return try whole.gather(rows)
    }
    let size = PackedColumn.blockRows
    var blocks: [Range<Int>] = []
    let positions = rows.map { row in
      let first = row - row % size
      if blocks.last?.lowerBound != first { blocks.append(first..<min(first + size, rowCount)) }
      return (blocks.count - 1) * size + row - first
    }
    return try column(in: blocks, of: rowCount).gather(positions)
  }

  /// A few rows of a column of strings, at least one. They keep no dictionary in memory.
  /// - Throws: as `column()`.
  func strings(at rows: [Int], of rowCount: Int) throws -> Vector {
    let values: Vector
    if loaded.present == nil, let packed = try packed(), packed.count == rowCount, packed.type.storage == .string {
      values = try reading { file in
        try packed.strings(at: rows, of: file) { count in
          let decoded = decodedSectionCount.wrappingAdd(count, ordering: .relaxed).newValue
          guard decoded > packed.textSections.count else { return shared.withLock { $0.dictionary } }
          decodedSectionCount.store(0, ordering: .relaxed)
          return try strings(of: packed)?.textDictionary
        }
      }
    } else {
      values = try column().gather(rows)
    }
    return try values.withoutLargeDictionary(beyond: 0)
  }

  /// The footer of a packed file; nil for another one.
  /// - Throws: as `column()`.
  func packed() throws -> PackedColumn? { try footer.withLock { $0 } ?? reading(packed) }

  /// The dictionary of a packed SYMBOL column; nil for another type.
  /// - Throws: as `column()`.
  func dictionary(of packed: PackedColumn) throws -> SymbolDictionary? {
    packed.type == .symbol ? (try strings(of: packed) as? SymbolVector)?.dictionary : nil
  }

  private func strings(of packed: PackedColumn) throws -> Vector? {
    guard packed.type == .symbol || packed.type.storage == .string else { return nil }
    return try strings.column {
      let found = try shared.withLock { $0.dictionary }?.texts.slice(0, 0) ?? reading { try packed.strings($0) }
      shared.withLock { $0.dictionary = found.textDictionary }
      return (found, isMapped: false)
    }
  }

  private func packed(_ file: MappedFile) throws -> PackedColumn? {
    if let known = footer.withLock({ $0 }) { return known }
    let packed = try stored.packed(columnNumber, in: file)
    footer.withLock { $0 = .some(packed) }
    return packed
  }

  private func values(in ranges: [Range<Int>], of packed: PackedColumn, _ file: MappedFile) throws -> Vector {
    try packed.values(in: ranges, of: file, strings: try strings(of: packed))
  }

  private func reading<Value>(_ body: (MappedFile) throws -> Value) throws -> Value {
    do {
      let file: MappedFile = try image.withLock { $0.file } ?? stored.image(of: columnNumber)
      if stored.isCompact { image.withLock { $0.file = file } }
      return try body(file)
    } catch let error as KernelError {
      guard try !stored.exists() else { throw error }
      throw error.hinting(KernelError.recoveryHint).caused(by: .changedInput)
    }
  }
}
