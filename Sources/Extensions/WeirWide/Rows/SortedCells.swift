import CKernels
import WeirHost
import WeirTables

/// The rows of one partition in memory: its entries in ascending order, in chunks, like the leaves of a B-tree.
///
/// A copy shares the chunks, so a query takes its snapshot in constant time.
struct SortedCells: Sendable {
  /// No chunk is empty.
  private(set) var chunks: [[CellEntry]] = []
  /// The approximate memory of the entries.
  private(set) var byteCount: Int = 0

  /// An insertion moves half a chunk, and a split moves the list of chunks: this size keeps both below a microsecond.
  private static let chunkEntriesMax = 256

  /// The position of an entry; the end has `chunk == chunks.count`.
  private typealias Index = (chunk: Int, offset: Int)

  /// An entry with its array header, its reference, and the overhead of `malloc`.
  private static func bytes(of entry: CellEntry) -> Int { entry.count + 56 }

  // MARK: Searching

  /// Negative when the entry sorts before all entries with the prefix, 0 when it has the prefix.
  private static func compare(_ entry: CellEntry, _ prefix: [UInt8]) -> Int32 {
    let order = memcmp(entry, prefix, min(entry.count, prefix.count))
    return order == 0 && entry.count < prefix.count ? -1 : order
  }

  /// The first entry that has the prefix or sorts after it; with `isAfter`, the first that sorts after it.
  private func bound(_ prefix: [UInt8], isAfter: Bool = false) -> Index {
    let limit: Int32 = isAfter ? 0 : -1
    let chunk = chunks.partitionPoint(where: { Self.compare($0[$0.count - 1], prefix) <= limit })
    guard chunk < chunks.count else { return (chunk, 0) }
    return (chunk, chunks[chunk].partitionPoint(where: { Self.compare($0, prefix) <= limit }))
  }

  private func has(_ prefix: [UInt8], at index: Index) -> Bool {
    index.chunk < chunks.count && Self.compare(chunks[index.chunk][index.offset], prefix) == 0
  }

  /// The entries from the first with the prefix `low` to the last with the prefix `high`.
  func entries(from low: [UInt8], through high: [UInt8]) -> [ArraySlice<CellEntry>] {
    let (first, end) = (bound(low), bound(high, isAfter: true))
    guard first < end else { return [] }
    return (first.chunk...min(end.chunk, chunks.count - 1)).map { chunk in
      chunks[chunk][(chunk == first.chunk ? first.offset : 0)..<(chunk == end.chunk ? end.offset : chunks[chunk].count)]
    }
  }

  /// A place between two entries: before all that have a prefix, or after them.
  struct Cut {
    let prefix: [UInt8]
    let isAfter: Bool

    func precedes(_ entry: CellEntry) -> Bool { SortedCells.compare(entry, prefix) > (isAfter ? 0 : -1) }
  }

  /// The first entry after a cut; with `isBackward`, the last one before it.
  func entry(beside cut: Cut, isBackward: Bool) -> CellEntry? {
    let index = bound(cut.prefix, isAfter: cut.isAfter)
    guard isBackward else { return index.chunk < chunks.count ? chunks[index.chunk][index.offset] : nil }
    return index.offset > 0 ? chunks[index.chunk][index.offset - 1] : chunks[..<index.chunk].last?.last
  }

  // MARK: Changes

  /// Removes the versions that are too old or too many. After an error nothing is removed.
  mutating func prune(_ schema: WideSchema, versionsMax: Int = .max, oldestVersion: Int64 = .min) throws {
    var kept = SortedCells()
    var column: ArraySlice<UInt8> = []
    var count = 0
    for chunk in chunks {
      for entry in chunk {
        let layout = try entry.layout(schema.keyTypes)
        count = column == entry[..<layout.columnLength] ? count + 1 : 1
        column = entry[..<layout.columnLength]
        if count <= versionsMax, layout.version ?? .max >= oldestVersion { kept.append(entry) }
      }
      try Interruption.check()
    }
    self = kept
  }

  /// Keeps the first rows, or with `isBackward` the last ones, up to the row that reaches a size.
  /// - Returns: the cut between the kept rows and the removed ones; nil when all rows are smaller than that size.
  mutating func shrink(to bytes: Int, _ keyTypes: [ElementType], isBackward: Bool) throws -> Cut? {
    guard byteCount > bytes else { return nil }
    var remaining: Int = isBackward ? byteCount - bytes : bytes
    for entry in chunks.joined() {
      remaining -= Self.bytes(of: entry)
      guard remaining <= 0 else { continue }
      let key: [UInt8] = try entry.key(keyTypes)
      chunks = entries(from: isBackward ? key : [], through: isBackward ? [] : key).filter { !$0.isEmpty }.map {
        Array($0)
      }
      byteCount = chunks.joined().reduce(0) { $0 + Self.bytes(of: $1) }
      return Cut(prefix: key, isAfter: !isBackward)
    }
    return nil
  }

  /// Appends an entry of a snapshot.
  /// - Precondition: it sorts after all others.
  mutating func append(_ entry: CellEntry) {
    if chunks.last?.count ?? .max >= Self.chunkEntriesMax { chunks.append([]) }
    chunks[chunks.count - 1].append(entry)
    byteCount += Self.bytes(of: entry)
  }

  private mutating func insert(_ entry: CellEntry, at index: Index) {
    guard index.chunk < chunks.count else { return append(entry) }
    chunks[index.chunk].insert(entry, at: index.offset)
    byteCount += Self.bytes(of: entry)
    guard chunks[index.chunk].count > Self.chunkEntriesMax else { return }
    let upper = Array(chunks[index.chunk][(Self.chunkEntriesMax / 2)...])
    chunks[index.chunk].removeLast(upper.count)
    chunks.insert(upper, at: index.chunk + 1)
  }

  /// Removes the entries with a prefix, except the first `kept` of them.
  private mutating func remove(_ prefix: [UInt8], keeping kept: Int = 0) {
    var index = bound(prefix)
    index.offset += kept
    while index.chunk < chunks.count, index.offset >= chunks[index.chunk].count {
      index = (index.chunk + 1, index.offset - chunks[index.chunk].count)
      guard has(prefix, at: (index.chunk, 0)) else { return }
    }
    while has(prefix, at: index) {
      var end = index.offset + 1
      while end < chunks[index.chunk].count, has(prefix, at: (index.chunk, end)) { end += 1 }
      for offset in index.offset..<end { byteCount -= Self.bytes(of: chunks[index.chunk][offset]) }
      chunks[index.chunk].removeSubrange(index.offset..<end)
      if chunks[index.chunk].isEmpty {
        chunks.remove(at: index.chunk)
      } else if index.offset == chunks[index.chunk].count {
        index = (index.chunk + 1, 0)
      }
    }
  }

  /// Applies one write.
  mutating func apply(_ record: WriteRecord, _ schema: WideSchema, _ options: WideOptions) throws {
    var fields = record.fields
    var key: [UInt8] = []
    key.reserveCapacity(fields.bytes.count + 16)
    for _ in schema.keyTypes { key.add(ordered: try fields.value()) }
    let keyLength = key.count
    let emptyName = ColumnValue("")
    // An update that only deletes makes no new row.
    var isRowKept = record.kind == .put
    if record.kind != .update {
      remove(key)
    } else if has(key, at: bound(key)) {
      isRowKept = true
      key.add(ordered: emptyName)
      remove(key)
      key.removeLast(key.count - keyLength)
    }
    var endsWithValue = false
    while !fields.isAtEnd {
      let change = try CellChange(&fields)
      apply(change, to: &key, versionsMax: options.versionsMax)
      key.removeLast(key.count - keyLength)
      endsWithValue = change.operation == .update
      isRowKept = isRowKept || endsWithValue
    }
    guard isRowKept, !endsWithValue else { return }
    let index = bound(key)
    guard !has(key, at: index) else { return }
    key.add(ordered: emptyName)
    if options.expires { key.add(ordered: .integer(~(record.time / 1000))) }
    insert(key, at: index)
  }

  /// - Parameter prefix: the row's key; it is used as a buffer, and keeps the key at its beginning.
  private mutating func apply(_ change: CellChange, to prefix: inout [UInt8], versionsMax: Int) {
    prefix.add(ordered: .text(change.name))
    guard change.operation != .deleteAll else { return remove(prefix) }
    let columnLength = prefix.count
    prefix.add(ordered: .integer(~change.version))
    guard change.operation == .update else { return remove(prefix) }
    let index = bound(prefix)
    let isReplaced = has(prefix, at: index)
    prefix.add(change.value)
    // A copy of the exact size, which does not share the buffer.
    let entry = prefix.withUnsafeBufferPointer { CellEntry($0) }
    if isReplaced {
      byteCount += entry.count - chunks[index.chunk][index.offset].count
      chunks[index.chunk][index.offset] = entry
    } else {
      insert(entry, at: index)
      prefix.removeLast(prefix.count - columnLength)
      remove(prefix, keeping: versionsMax)
    }
  }
}
