import WeirHost
import WeirTables

/// The table of a worksheet as CSV, so that `TextLoader` reads it with all its options. Titles and empty rows become
/// empty lines, and the empty columns on both sides are left out.
final class SheetText: Sendable {
  let file: MappedFile
  let notices: [String]
  /// Describes the cells that are read as null.
  let loss: String?
  /// The lines that continue a row because a string has a line break, in ascending order.
  private let continuations: [Int]

  private static let cellsMax: Int = 100_000_000
  private static let titlesMax: Int = 10
  private static let sampleRows: Int = 50

  /// - Parameter format: gives the sheet and the rows to skip.
  init(_ original: MappedFile, path: String, _ format: TextFormat) throws {
    let workbook = try Workbook(original, path: path)
    let sheet: Workbook.Sheet = try workbook.sheet(format.sheet)
    let cells = SheetCells(workbook, skippedRows: format.skippedLines ?? 0)
    try workbook.parse(sheet.part, with: cells)
    let location: String = "'\(path)', sheet \(sheet.name.debugDescription)"
    let choice: String = "`sheet` chooses among \(workbook.sheetNames)"
    let findsTitles: Bool = format.hasHeader != false && format.skippedLines == nil
    let rows = cells.rows.dropFirst(findsTitles ? Self.titleCount(cells.rows) : 0)
    guard let first = rows.first else { throw KernelError(.io, "\(location) has no values", hint: choice) }
    var notices: [String] = []
    if format.sheet == nil, workbook.sheets.count > 1 { notices.append("\(location) is read; \(choice)") }
    if rows.count < cells.rows.count {
      notices.append("\(location): the title above row \(first.number) is skipped; `skipRows` sets the rows to skip")
    }
    self.notices = notices
    let lost: String = TextFaults.counted(cells.lostCount, "cell is", "cells are")
    loss = cells.lostCount == 0 ? nil : "\(location): \(lost) read as null; the first is \(cells.firstLoss)"
    (file, continuations) = try Self.text(of: rows, in: cells, location)
  }

  private static func text(
    of rows: ArraySlice<SheetCells.Row>, in cells: SheetCells, _ location: String
  ) throws -> (MappedFile, continuations: [Int]) {
    let left: Int = rows.reduce(.max) { min($0, $1.firstColumn) }
    let right: Int = rows.reduce(0) { max($0, $1.lastColumn) }
    let count: Int = rows.count * (right - left + 1)
    guard count <= cellsMax else { throw KernelError.range("\(location) has \(count) cells; the limit is \(cellsMax)") }
    try BufferPool.checkRoom(bytes: 3 * (cells.fields.count + count))
    defer { withExtendedLifetime(cells) {} }
    var text: [UInt8] = []
    var continuations: [Int] = []
    var previous: Int = 1
    for row in rows {
      try Interruption.check(atRow: row.number)
      let fields = UnsafeBufferPointer(start: cells.fields.base + row.bytes.lowerBound, count: row.bytes.count)
      text += repeatElement(10, count: row.number - previous)
      text += repeatElement(UInt8(ascii: ","), count: row.firstColumn - left)
      text += fields
      text += repeatElement(UInt8(ascii: ","), count: right - row.lastColumn)
      for byte in fields where byte == 10 {
        if continuations.count == continuations.capacity { try BufferPool.checkRoom(bytes: 16 * continuations.count) }
        continuations.append(row.number + continuations.count + 1)
      }
      previous = row.number
    }
    return (text.withUnsafeBytes { MappedFile(copying: $0) }, continuations)
  }

  /// Titles fill at most half of the table's width. The header below them has only strings, or has some and follows an
  /// empty row or a single cell. Below rows that look like data, it needs both.
  private static func titleCount(_ rows: [SheetCells.Row]) -> Int {
    let width: Int = rows.prefix(sampleRows).reduce(0) { max($0, $1.valueCount) }
    guard let index = rows.dropLast().prefix(titlesMax + 1).firstIndex(where: { $0.valueCount * 2 > width }), index > 0
    else { return 0 }
    let header: SheetCells.Row = rows[index]
    let isApart: Bool = header.number > rows[index - 1].number + 1 || width > 2 && rows[index - 1].valueCount == 1
    // The header of an index and one column has only its second cell.
    if width == 2, !isApart, rows[index - 1].firstColumn == header.lastColumn { return index - 1 }
    let hasOnlyStrings: Bool = header.stringCount == header.valueCount
    let followsData: Bool = rows[..<index].count { $0.stringCount < $0.valueCount } > 1
    return (followsData ? hasOnlyStrings && isApart : hasOnlyStrings || isApart && header.stringCount > 0) ? index : 0
  }

  /// The number of the row that a line of the text belongs to.
  func row(ofLine line: Int) -> Int {
    var range: Range<Int> = continuations.indices
    while !range.isEmpty {
      let middle: Int = range.lowerBound + range.count / 2
      range = continuations[middle] <= line ? middle + 1..<range.upperBound : range.lowerBound..<middle
    }
    return line - range.lowerBound
  }
}
