import CKernels
import WeirHost
import WeirTables

/// Decodes one column of a Parquet file, page by page. It checks each size against the bytes that are there.
///
/// ```swift
/// let decoder = try ParquetDecoder(leaf, into: try ParquetVectorBuilder(column, leaf, on: disk), file, size: size)
/// for group in footer.rowGroups { try decoder.append(group, rows: nil, firstRow: 0) }
/// let vector = try decoder.finish()
/// ```
///
/// All methods throw `PageDamage`, `.memory` and `.interrupted`, and the errors of the builder.
final class ParquetDecoder {
  /// A decoded data page.
  private struct Page {
    var repetitions: UnsafeMutablePointer<Int32>?
    /// Nil if nothing is null.
    var definitions: UnsafeMutablePointer<Int32>?
    var values: PageBytes
  }

  private let leaf: ParquetNode
  private let builder: ParquetVectorBuilder
  private let file: any OpenFile
  private let fileSize: Int
  private var codec: ParquetCodec = .none
  /// The offset in the file of the next header or page.
  private var position: Int = 0
  /// The bytes of the file that were read last, and their offset.
  private var window: (bytes: PageBytes, offset: Int)?
  private var dictionary: (values: UnsafeRawPointer, count: Int)?
  /// The offsets of the lists so far, without the end of the last one.
  private var listStarts: [Int] = []

  private let pageValues: PageValues
  private let dictionaryValues: PageValues
  private let windowMemory = PageMemory()
  private let pageMemory = PageMemory()
  private let dictionaryMemory = PageMemory()
  private let repetitionMemory = PageMemory()
  private let definitionMemory = PageMemory()
  private let codeMemory = PageMemory()
  private let pickMemory = PageMemory()

  /// The bytes that each read takes beyond those that are needed. They usually hold the next header.
  private static let aheadBytes: Int = 1 << 12

  init(_ leaf: ParquetNode, into builder: ParquetVectorBuilder, _ file: any OpenFile, size: Int) throws {
    guard let physical = leaf.physical else { throw PageDamage("a column has no type") }
    self.leaf = leaf
    self.builder = builder
    self.file = file
    fileSize = size
    pageValues = PageValues(physical, length: leaf.length)
    dictionaryValues = PageValues(physical, length: leaf.length)
  }

  /// Appends the rows of a row group.
  /// - Parameter rows: only these rows, counted from `firstRow`. They ascend strictly. Nil for all.
  /// - Precondition: `rows` is nil for a column of lists.
  func append(_ group: ParquetFooter.RowGroup, rows: UnsafeBufferPointer<Int>?, firstRow: Int) throws {
    precondition(rows == nil || leaf.listLevel == nil, "some rows of a column of lists")
    guard group.rowCount > 0, rows?.isEmpty != true else { return }
    let chunk: ParquetFooter.Chunk = group.columns[leaf.leaf]
    codec = chunk.codec
    position = chunk.start
    dictionary = nil
    let lastList: Int = listStarts.count + group.rowCount
    let total: Int = leaf.listLevel == nil ? group.rowCount : chunk.valueCount
    var (done, nextRow): (Int, Int) = (0, 0)
    while done < total, nextRow != rows?.count {
      let header: ParquetPageHeader = try nextDataHeader()
      guard header.count <= total - done else { throw PageDamage("a page has more values than its row group") }
      let start: Int = firstRow + done
      done += header.count
      if let listLevel = leaf.listLevel {
        try appendLists(header, listLevel: listLevel, isFirst: done == header.count, lastList: lastList)
      } else if let rows {
        let first: Int = nextRow
        while nextRow < rows.count, rows[nextRow] < firstRow + done { nextRow += 1 }
        if nextRow > first { try appendRows(header, UnsafeBufferPointer(rebasing: rows[first..<nextRow]), start) }
      } else {
        try appendRows(header, nil, start)
      }
      position += header.storedSize
    }
    guard leaf.listLevel == nil || listStarts.count == lastList else { throw Self.otherRowCount }
  }

  func finish() throws -> Vector {
    let values: Vector = try builder.finish()
    guard leaf.listLevel != nil else { return values }
    listStarts.append(values.count)
    return ArrayVector(offsets: listStarts, values: values)
  }

  private static var otherRowCount: any Error { PageDamage("a column has another number of rows than its row group") }

  // MARK: Pages

  /// Returns at least `count` bytes from `position` on, which are valid until the next call.
  private func bytes(_ count: Int) throws -> PageBytes {
    guard position >= 0, position <= fileSize, count <= fileSize - position else {
      throw PageDamage("a page lies outside of the file")
    }
    if let (known, offset) = window, position >= offset, position - offset + count <= known.count {
      return PageBytes(known.start + (position - offset), count: known.count - (position - offset))
    }
    window = nil
    let size: Int = min(count + Self.aheadBytes, fileSize - position)
    let target: UnsafeMutableRawPointer = try windowMemory.reserve(size)
    guard try file.read(into: UnsafeMutableRawBufferPointer(start: target, count: size), at: position) == size else {
      throw PageDamage("the file has become shorter")
    }
    window = (PageBytes(target, count: size), position)
    return PageBytes(target, count: size)
  }

  /// A header does not state its size, which statistics can make large.
  private func nextHeader() throws -> ParquetPageHeader {
    var wanted: Int = 1
    while true {
      let found: PageBytes = try bytes(wanted)
      var reader = ThriftReader(found.buffer)
      if let header = try? ParquetPageHeader(&reader) {
        position += reader.position
        return header
      }
      wanted = min(found.count * 8, fileSize - position, 1 << 24)
      guard wanted > found.count else { throw PageDamage("the header of a page is invalid") }
    }
  }

  /// Moves to the bytes of the next data page, and reads a dictionary on the way.
  private func nextDataHeader() throws -> ParquetPageHeader {
    while true {
      try Interruption.check()
      let header: ParquetPageHeader = try nextHeader()
      if header.kind == .data || header.kind == .dataVersion2 { return header }
      if header.kind == .dictionary {
        guard dictionary == nil else { throw PageDamage("a row group has two dictionaries for a column") }
        var stored: PageBytes = try bytes(header.storedSize)
        let plain: PageBytes = try expand(try stored.take(header.storedSize), to: header.plainSize, dictionaryMemory)
        let isPlain: Bool = header.encoding == .plain || header.encoding == .plainDictionary
        let values: UnsafeRawPointer = try dictionaryValues.decode(plain, isPlain ? .plain : nil, count: header.count)
        dictionary = (values, header.count)
        try builder.beginDictionary(values, count: header.count)
      }
      position += header.storedSize
    }
  }

  private func expand(_ stored: PageBytes, to size: Int, _ memory: PageMemory) throws -> PageBytes {
    guard size >= 0, size <= stored.count * codec.ratioMax else { throw PageDamage("a page states an impossible size") }
    let target: UnsafeMutableRawPointer = try memory.reserve(size)
    do {
      try codec.decompress(stored.buffer, into: UnsafeMutableRawBufferPointer(start: target, count: size))
    } catch let error as KernelError where error.kind == .io {
      throw PageDamage("a page cannot be decompressed")
    }
    return PageBytes(target, count: size)
  }

  private func page(_ header: ParquetPageHeader) throws -> Page {
    var rest: PageBytes = try bytes(header.storedSize)
    rest = try rest.take(header.storedSize)
    var repetitions: PageBytes = try rest.take(header.repetitionSize)
    var definitions: PageBytes = try rest.take(header.definitionSize)
    if codec != .none, header.isCompressed {
      rest = try expand(rest, to: header.plainSize - repetitions.count - definitions.count, pageMemory)
    }
    let hasLists: Bool = leaf.listLevel != nil
    if header.kind == .data {
      guard !hasLists || header.repetitionEncoding == .runs, leaf.level == 0 || header.definitionEncoding == .runs
      else { throw PageDamage("the levels of a page have an obsolete encoding") }
      if hasLists { repetitions = try rest.takeCounted() }
      if leaf.level > 0 { definitions = try rest.takeCounted() }
    }
    var page = Page(values: rest)
    if hasLists { page.repetitions = try levels(repetitions, greatest: 1, count: header.count, repetitionMemory) }
    if leaf.level > 0, !weir_is_run(definitions.start, definitions.count, UInt8(leaf.level), header.count) {
      page.definitions = try levels(definitions, greatest: leaf.level, count: header.count, definitionMemory)
    }
    return page
  }

  private func levels(
    _ runs: PageBytes, greatest: Int, count: Int, _ memory: PageMemory
  ) throws -> UnsafeMutablePointer<Int32> {
    let target: UnsafeMutablePointer<Int32> = try memory.integers(count)
    let width = UInt32(Int.bitWidth - greatest.leadingZeroBitCount)
    guard weir_decode_runs(runs.start, runs.count, width, greatest + 1, target, count) else {
      throw PageDamage("the levels of a page are invalid")
    }
    return target
  }

  // MARK: Rows

  /// - Parameter rows: the rows to append, where the page begins at `start`; nil for all.
  private func appendRows(_ header: ParquetPageHeader, _ rows: UnsafeBufferPointer<Int>?, _ start: Int) throws {
    let page: Page = try page(header)
    var valueCount: Int = header.count
    if let levels = page.definitions { valueCount = weir_number_levels(levels, header.count, Int32(leaf.level)) }
    let slots: UnsafeMutablePointer<Int32>? = valueCount < header.count ? page.definitions : nil
    guard let rows else { return try append(page.values, header.encoding, valueCount, at: slots, count: header.count) }
    let picks: UnsafeMutablePointer<Int32> = try pickMemory.integers(rows.count)
    for index in 0..<rows.count {
      let row: Int = rows[index] &- start
      picks[index] = slots?[row] ?? Int32(truncatingIfNeeded: row)
    }
    try append(page.values, header.encoding, valueCount, at: picks, count: rows.count)
  }

  /// A null list gets one null element, and an empty list none.
  private func appendLists(_ header: ParquetPageHeader, listLevel: Int, isFirst: Bool, lastList: Int) throws {
    let page: Page = try page(header)
    guard header.count > 0, let repetitions = page.repetitions else { return }
    var rowCount: Int = header.count
    for index in 0..<header.count { rowCount &-= Int(repetitions[index]) }
    guard !isFirst || repetitions[0] == 0, rowCount <= lastList - listStarts.count else { throw Self.otherRowCount }
    if listStarts.count + rowCount >= listStarts.capacity {
      try BufferPool.checkRoom(rowNumbers: 2 * (listStarts.count + rowCount))
      listStarts.reserveCapacity(2 * (listStarts.count + rowCount))
    }
    // The start of each row replaces a repetition level that has been read.
    var (rows, count): (Int, Int) = (0, 0)
    let (definitions, emptyLevel) = (page.definitions, Int32(listLevel))
    for index in 0..<header.count {
      let isStart: Bool = repetitions[index] == 0
      repetitions[rows] = Int32(truncatingIfNeeded: count)
      rows &+= isStart ? 1 : 0
      if let definitions {
        let level: Int32 = definitions[index]
        definitions[count] = level
        count &+= level == emptyLevel ? 0 : 1
      } else {
        count &+= 1
      }
    }
    let before: Int = builder.count
    listStarts.append(contentsOf: UnsafeBufferPointer(start: repetitions, count: rows).lazy.map { before &+ Int($0) })
    let valueCount: Int = definitions.map { weir_number_levels($0, count, Int32(leaf.level)) } ?? count
    try append(page.values, header.encoding, valueCount, at: valueCount < count ? definitions : nil, count: count)
  }

  /// Appends `count` elements.
  /// - Parameter picks: the index of each among the values of the page, or -1 for null; nil for all values.
  private func append(
    _ page: PageBytes, _ encoding: ParquetEncoding?, _ valueCount: Int, at picks: UnsafeMutablePointer<Int32>?,
    count: Int
  ) throws {
    guard valueCount > 0, encoding == .runsDictionary || encoding == .plainDictionary else {
      let values: UnsafeRawPointer = try pageValues.decode(page, encoding, count: valueCount)
      return try builder.append(values, width: pageValues.width, at: picks, count: count)
    }
    guard let dictionary else { throw PageDamage("a dictionary is missing") }
    var runs: PageBytes = page
    let width = UInt32(try runs.take(1).start.pointee)
    let codes: UnsafeMutablePointer<Int32> = try codeMemory.integers(valueCount)
    guard weir_decode_runs(runs.start, runs.count, width, dictionary.count, codes, valueCount) else {
      throw PageDamage("the indices into a dictionary are invalid")
    }
    // A null keeps its -1, in which all bits are set.
    if let picks { for index in 0..<count { picks[index] = codes[Int(max(picks[index], 0))] | picks[index] >> 31 } }
    try builder.append(codes: picks ?? codes, count: count, of: dictionary.values, width: pageValues.width)
  }
}
