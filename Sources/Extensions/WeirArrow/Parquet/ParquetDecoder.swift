import CKernels
import WeirHost
import WeirTables

/// Decodes one column of a Parquet file, page by page. It checks each size against the bytes that are there.
///
/// ```swift
/// let decoder = try ParquetDecoder(leaf, into: builder, from: pages, footer.pageIndex)
/// for group in footer.rowGroups { try decoder.append(0..<group.rowCount, of: group, at: nil, firstRow: 0) }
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
  private let pages: ParquetPages
  private let index: PageIndex
  private var codec: ParquetCodec = .none
  private var dictionary: (values: UnsafeRawPointer, count: Int)?
  /// The offsets of the lists so far, without the end of the last one.
  private var listStarts: [Int] = []
  /// The wanted ones among these lists. Pages of lists are decoded whole.
  private var wantedLists: (start: Int, count: Int) = (0, 0)

  private let pageValues: PageValues
  private let dictionaryValues: PageValues
  private let pageMemory = PageMemory()
  private let dictionaryMemory = PageMemory()
  private let repetitionMemory = PageMemory()
  private let definitionMemory = PageMemory()
  private let codeMemory = PageMemory()
  private let pickMemory = PageMemory()

  init(_ leaf: ParquetNode, into builder: ParquetVectorBuilder, from pages: ParquetPages, _ index: PageIndex) throws {
    guard let physical = leaf.physical else { throw PageDamage("a column has no type") }
    self.leaf = leaf
    self.builder = builder
    self.pages = pages
    self.index = index
    pageValues = PageValues(physical, length: leaf.length)
    dictionaryValues = PageValues(physical, length: leaf.length)
  }

  /// Appends some rows of a row group.
  /// - Parameters:
  ///   - range: counted from the start of the group. It continues the range of the previous call.
  ///   - rows: only these rows of the range, where the group begins at `firstRow`. They ascend strictly. Nil for all.
  /// - Precondition: `rows` is nil for a column of lists.
  func append(
    _ range: Range<Int>, of group: ParquetFooter.RowGroup, at rows: UnsafeBufferPointer<Int>?, firstRow: Int
  ) throws {
    precondition(rows == nil || leaf.listLevel == nil, "some rows of a column of lists")
    guard !range.isEmpty, rows?.isEmpty != true else { return }
    let chunk: ParquetFooter.Chunk = group.columns[leaf.leaf]
    codec = chunk.codec
    var next: PageIndex.Mark = try seek(range.lowerBound, of: group)
    var (last, nextRow): (PageIndex.Mark, Int) = (next, 0)
    let total: Int = leaf.listLevel == nil ? group.rowCount : chunk.valueCount
    // A list is complete when the next one begins.
    let end: Int = range.upperBound + (leaf.listLevel == nil ? 0 : 1)
    while next.valueCount < total, next.rowCount < end, nextRow != rows?.count {
      last = next
      let header: ParquetPageHeader = try nextDataHeader()
      guard header.count <= total - next.valueCount else {
        throw PageDamage("a page has more values than its row group")
      }
      let own: Range<Int> = next.rowCount..<next.rowCount + header.count
      if let listLevel = leaf.listLevel {
        next.rowCount += try appendLists(header, at: next, from: range.lowerBound, of: group, listLevel: listLevel)
      } else if let rows {
        let first: Int = nextRow
        while nextRow < rows.count, rows[nextRow] < firstRow + own.upperBound { nextRow += 1 }
        let chosen = UnsafeBufferPointer(rebasing: rows[first..<nextRow])
        if !chosen.isEmpty { try appendRows(header, chosen, count: chosen.count, shift: -(firstRow + own.lowerBound)) }
      } else if case let wanted = own.clamped(to: range), !wanted.isEmpty {
        try appendRows(header, nil, count: wanted.count, shift: wanted.lowerBound - own.lowerBound)
      }
      if leaf.listLevel == nil { next.rowCount = own.upperBound }
      next.valueCount += header.count
      pages.position += header.storedSize
      next.offset = pages.position
    }
    guard next.valueCount < total || next.rowCount == group.rowCount else { throw Self.otherRowCount }
    wantedLists.count += range.count
    if range.upperBound < group.rowCount, last.valueCount > 0 { index.add(last, leaf: leaf.leaf, of: group) }
  }

  func finish() throws -> Vector {
    let values: Vector = try builder.finish()
    guard leaf.listLevel != nil else { return values }
    listStarts.append(values.count)
    let lists: ArrayVector = ArrayVector(offsets: listStarts, values: values)
    return lists.count == wantedLists.count ? lists : lists.slice(wantedLists.start, wantedLists.count)
  }

  private static var otherRowCount: any Error { PageDamage("a column has another number of rows than its row group") }

  // MARK: Pages

  /// Moves to a page of the row group before which the row does not begin.
  private func seek(_ row: Int, of group: ParquetFooter.RowGroup) throws -> PageIndex.Mark {
    pages.position = group.columns[leaf.leaf].start
    dictionary = nil
    guard row > 0, Shortcut.pruning.isOn, let mark = index.mark(for: row, leaf: leaf.leaf, of: group) else {
      return PageIndex.Mark(offset: pages.position)
    }
    _ = try nextDataHeader()
    pages.position = mark.offset
    return mark
  }

  /// Moves to the bytes of the next data page, and reads a dictionary on the way.
  private func nextDataHeader() throws -> ParquetPageHeader {
    while true {
      let header: ParquetPageHeader = try pages.nextHeader()
      if header.hasData { return header }
      if header.kind == .dictionary {
        guard dictionary == nil else { throw PageDamage("a row group has two dictionaries for a column") }
        let plain: PageBytes = try expand(try pages.storedBytes(of: header), to: header.plainSize, dictionaryMemory)
        let isPlain: Bool = header.encoding == .plain || header.encoding == .plainDictionary
        let values: UnsafeRawPointer = try dictionaryValues.decode(plain, isPlain ? .plain : nil, count: header.count)
        dictionary = (values, header.count)
        try builder.beginDictionary(values, count: header.count)
      }
      pages.position += header.storedSize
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
    var rest: PageBytes = try pages.storedBytes(of: header)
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

  /// Appends `count` rows of a page.
  /// - Parameters:
  ///   - rows: nil for the numbers from 0.
  ///   - shift: turns these numbers into rows of the page.
  private func appendRows(_ header: ParquetPageHeader, _ rows: UnsafeBufferPointer<Int>?, count: Int, shift: Int) throws
  {
    let page: Page = try page(header)
    var valueCount: Int = header.count
    if let levels = page.definitions { valueCount = weir_number_levels(levels, header.count, Int32(leaf.level)) }
    let slots: UnsafeMutablePointer<Int32>? = valueCount < header.count ? page.definitions : nil
    guard count < header.count else {
      return try append(page.values, header.encoding, valueCount, at: slots, count: count)
    }
    let picks: UnsafeMutablePointer<Int32> = try pickMemory.integers(count)
    for index in 0..<count {
      let row: Int = (rows?[index] ?? index) &+ shift
      picks[index] = slots?[row] ?? Int32(truncatingIfNeeded: row)
    }
    try append(page.values, header.encoding, valueCount, at: picks, count: count)
  }

  /// Appends the lists of a page, unless all of them come before `firstWanted`. A null list gets one null element, and
  /// an empty list none.
  /// - Returns: the number of lists that begin in the page.
  private func appendLists(
    _ header: ParquetPageHeader, at mark: PageIndex.Mark, from firstWanted: Int, of group: ParquetFooter.RowGroup,
    listLevel: Int
  ) throws -> Int {
    let page: Page = try page(header)
    guard header.count > 0, let repetitions = page.repetitions else { return 0 }
    var rowCount: Int = header.count
    for index in 0..<header.count { rowCount &-= Int(repetitions[index]) }
    guard mark.valueCount > 0 || repetitions[0] == 0, rowCount <= group.rowCount - mark.rowCount else {
      throw Self.otherRowCount
    }
    guard mark.rowCount + rowCount > firstWanted else { return rowCount }
    if firstWanted > 0, listStarts.isEmpty {
      // The page may begin with the rest of a list.
      listStarts = [0]
      wantedLists.start = 1 + firstWanted - mark.rowCount
    }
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
    return rowCount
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
