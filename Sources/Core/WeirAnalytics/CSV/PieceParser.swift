import WeirHost
import WeirTables

/// Parses the records of one piece into its sinks.
struct PieceParser {
  /// Why parsing stopped, and at which record.
  struct Failure {
    var record: UnsafePointer<UInt8>
    var text: String
    /// Whether the record has another number of cells than the first one.
    var hasOtherWidth: Bool = false
  }

  private struct WidthError: Error {
    let text: String
  }

  let piece: TextPiece
  let format: TextFormat
  let scanner: FieldScanner
  /// Is skipped where it comes again; nil to take such records for data.
  private let header: HeaderRecord?
  /// One per cell of a record.
  let sinks: UnsafeMutablePointer<ColumnSink>
  let cellCount: Int
  private let delimiter: UInt8
  /// Whether `parseCell` may find the end of a cell by itself.
  private let hasPlainCells: Bool
  private let powersOfTen: UnsafePointer<Double>
  private let markers: (open: UInt8, close: UInt8)?
  private let screen: RecordScreen

  init(
    _ piece: TextPiece, _ format: TextFormat, _ sinks: UnsafeMutablePointer<ColumnSink>, cellCount: Int,
    header: HeaderRecord?, powersOfTen: UnsafePointer<Double>, screen: RecordScreen
  ) {
    self.screen = screen
    self.header = header
    self.piece = piece
    self.format = format
    self.sinks = sinks
    self.cellCount = cellCount
    self.powersOfTen = powersOfTen
    scanner = FieldScanner(format, piece)
    delimiter = format.delimiter[0]
    hasPlainCells = format.delimiter.count == 1 && !format.cleansCells && !format.isAligned
    markers = format.arrayMarkers.open == FieldScanner.quote ? nil : format.arrayMarkers
  }

  /// The number of parsed records. Empty lines do not count.
  func run() -> (rows: Int, failure: Failure?) {
    var position = piece.start
    var row = 0
    var told = piece.start
    var checkedRow = 0
    defer { WorkProgress.add(position - told) }
    let used: [Int] = (0..<cellCount).filter { sinks[$0].kind != .skipped }
    let splitter: RecordSplitter? =
      format.rejectsRecords || markers != nil
      ? nil : RecordSplitter(format, cellCount: cellCount, header: header, findsCells: !used.isEmpty)
    while position < piece.end {
      if position.pointee <= 32 || position.pointee == delimiter,
        let next = behindBlankLine(position) ?? screen.skipEmpty(position)
      {
        position = next
        continue
      }
      if let header, let next = header.end(ofCopyAt: position, limit: piece.end) {
        position = next
        continue
      }
      let record = position
      // There is memory for no more: another process may have rewritten the file since its lines were counted.
      guard row < piece.rowsMax else { return (row, Failure(record: record, text: "the file was changed meanwhile")) }
      // The rows that were read are thrown away with the error of the loader.
      if row >= checkedRow {
        checkedRow = row + 1024
        if StopFlag.isRaised { return (row, Failure(record: record, text: Interruption.error.text)) }
        WorkProgress.add(position - told)
        told = position
      }
      if var batch = splitter?.next(from: position, to: piece.end, rowsMax: piece.rowsMax - row) {
        var failure: Failure?
        // After a failure, the other columns are searched for one in an earlier record.
        for cell in used { failure = parseColumn(cell, of: &batch, row) ?? failure }
        row += batch.count
        if let failure { return (row, failure) }
        position = batch.end
        continue
      }
      do {
        if format.rejectsRecords, let next = try screen.reject(position) {
          try Interruption.check()
          position = next
          continue
        }
        position = try parseRecord(position, row)
      } catch {
        return (row, failure(error, at: record))
      }
      row += 1
    }
    return (row, nil)
  }

  private func failure(_ error: any Error, at record: UnsafePointer<UInt8>) -> Failure {
    if let width = error as? WidthError { return Failure(record: record, text: width.text, hasOtherWidth: true) }
    return Failure(record: record, text: (error as? KernelError)?.text ?? "\(error)")
  }

  /// Parses one cell of each record. A failure cuts the batch before its record.
  @inline(never)
  private func parseColumn(_ cell: Int, of records: inout RecordSplitter.Batch, _ firstRow: Int) -> Failure? {
    let batch: RecordSplitter.Batch = records
    let sink: UnsafeMutablePointer<ColumnSink> = sinks + cell
    let cleans: Bool = format.cleansCells
    for record in 0..<batch.count {
      var field: TextField = batch.field(record, cell: cell)
      if cleans { field = format.cleaned(field) }
      let row: Int = firstRow &+ record
      if field.count == 0, sink.pointee.storeNull(row) { continue }
      if !field.hasDoubledQuotes, parseCell(field.start, to: field.start + field.count, sink, row) != nil { continue }
      do { try store(field, sink, row) } catch {
        records.count = record
        return failure(error, at: batch.start(of: record))
      }
    }
    return nil
  }

  @inline(never)
  private func store(_ field: TextField, _ sink: UnsafeMutablePointer<ColumnSink>, _ row: Int) throws {
    do { try sink.pointee.store(field, row, format) } catch let error as KernelError {
      throw KernelError(.value, "'\(field.text)' in `\(sink.pointee.column.name)`: \(error.text)", cause: error.cause)
    }
  }

  /// Nil when there is something in the line, which blanks are where a record has one cell.
  private func behindBlankLine(_ start: UnsafePointer<UInt8>) -> UnsafePointer<UInt8>? {
    var position = start
    if cellCount > 1 { while position.pointee == 32 || position.pointee == 9 && delimiter != 9 { position += 1 } }
    if position.pointee == 13 { position += 1 }
    return position.pointee == 10 ? position + 1 : nil
  }

  /// - Returns: where the next record begins.
  private func parseRecord(_ start: UnsafePointer<UInt8>, _ row: Int) throws -> UnsafePointer<UInt8> {
    var position = start
    var cell = 0
    while true {
      if let end = hasPlainCells ? parseCell(position, to: nil, sinks + cell, row) : nil {
        position = end
      } else {
        guard let field = scanner.field(at: position, markers: sinks[cell].column.isArray ? markers : nil) else {
          throw KernelError.value("a quoted cell is never closed")
        }
        if sinks[cell].kind != .skipped { try store(field, sinks + cell, row) }
        position = field.end
      }
      cell += 1
      if cell == cellCount { return try finishRecord(start, position) }
      guard scanner.hasCell(after: position) else { return try pad(start, position, from: cell, row) }
      position += scanner.delimiterCount
    }
  }

  /// Stores nulls for the missing cells of a short record.
  @inline(never)
  private func pad(
    _ start: UnsafePointer<UInt8>, _ lastEnd: UnsafePointer<UInt8>, from cell: Int, _ row: Int
  ) throws -> UnsafePointer<UInt8> {
    guard format.padsShortRecords else { throw countError(cell, start) }
    screen.noteShort(start)
    let empty = TextField(start: lastEnd, count: 0, end: lastEnd)
    for index in cell..<cellCount { try sinks[index].store(empty, row, format) }
    return lastEnd + (lastEnd.pointee == 13 ? 2 : 1)
  }

  /// Additional empty cells at the end are allowed: some programs end every record with a delimiter.
  private func finishRecord(
    _ start: UnsafePointer<UInt8>, _ lastEnd: UnsafePointer<UInt8>
  ) throws -> UnsafePointer<UInt8> {
    var position = lastEnd
    var surplus = 0
    var holdsText = false
    while scanner.hasCell(after: position) {
      guard let field = scanner.field(at: position + scanner.delimiterCount) else {
        throw KernelError.value("a quoted cell is never closed")
      }
      surplus += 1
      if !field.trimmed.isEmpty { holdsText = true }
      position = field.end
    }
    if holdsText { throw countError(cellCount + surplus, start) }
    if position.pointee == 13 { position += 1 }
    return position + 1
  }

  private func countError(_ count: Int, _ record: UnsafePointer<UInt8>) -> WidthError {
    let end = min(ByteScan.nextLine(record, piece.end) - 1, record + PieceParser.shownBytesMax)
    let line = ForeignBytes.text(Array(UnsafeBufferPointer(start: record, count: end - record).filter { $0 != 13 }))
    return WidthError(text: "\(count) cell\(count == 1 ? "" : "s") where the first record has \(cellCount): '\(line)'")
  }

  /// Of a record in an error.
  private static let shownBytesMax = 80

  @inline(__always)
  private func endsCell(_ at: UnsafePointer<UInt8>, _ stop: UnsafePointer<UInt8>?) -> Bool {
    if let stop { return at == stop }
    let byte = at.pointee
    return byte == delimiter || byte == 10 || byte == 13 && at[1] == 10
  }

  /// Parses a cell in its usual form; nil for other forms.
  /// - Parameter stop: the end of its text, if that is known.
  @inline(__always)
  private func parseCell(
    _ start: UnsafePointer<UInt8>, to stop: UnsafePointer<UInt8>?, _ sink: UnsafeMutablePointer<ColumnSink>, _ row: Int
  ) -> UnsafePointer<UInt8>? {
    switch sink.pointee.kind {
    case .short:
      guard let (value, end) = NumberScan.integer(start), endsCell(end, stop) else { return nil }
      if value.magnitude > Int16.max || NumberScan.isCode(start) && sink.pointee.isSampled { return nil }
      sink.pointee.storeShort(Int16(truncatingIfNeeded: value), row)
      return end
    case .float:
      guard let (value, end) = NumberScan.double(start, powersOfTen), endsCell(end, stop) else { return nil }
      if NumberScan.isCode(start), sink.pointee.isSampled { return nil }
      sink.pointee.storeFloat(Float(value), row)
      return end
    case .int:
      guard let (value, end) = NumberScan.integer(start), endsCell(end, stop) else { return nil }
      if NumberScan.isCode(start), sink.pointee.isSampled { return nil }
      return sink.pointee.storeInt(value, row) ? end : nil
    case .long:
      guard let (value, end) = NumberScan.integer(start), endsCell(end, stop) else { return nil }
      if NumberScan.isCode(start), sink.pointee.isSampled { return nil }
      _ = sink.pointee.storeLong(value, row)
      return end
    case .double:
      var number = NumberScan.double(start, powersOfTen)
      if number.map({ $0.end.pointee | 32 == UInt8(ascii: "e") }) ?? true { number = NumberScan.longFraction(start) }
      guard let (value, end) = number, endsCell(end, stop) else { return nil }
      if NumberScan.isCode(start), sink.pointee.isSampled { return nil }
      sink.pointee.storeDouble(value, row)
      return end
    case .temporal: return parseMoment(start, to: stop, sink, row)
    case .symbol:
      guard let (low, high, length) = shortText(start, stop) else { return nil }
      sink.pointee.storeCode(sink.pointee.symbols.code(low: low, high: high, length: length), row)
      return start + length
    case .string:
      guard let (low, high, length) = shortText(start, stop) else { return nil }
      let text = UnsafeBufferPointer(start: start, count: length)
      if (low | high) & 0x8080_8080_8080_8080 == 0 {
        sink.pointee.storeString(text, row)
      } else {
        sink.pointee.storeBytes(text, row)
      }
      return start + length
    case .skipped, .other, .commaDouble: return nil
    }
  }

  @inline(__always)
  private func parseMoment(
    _ start: UnsafePointer<UInt8>, to stop: UnsafePointer<UInt8>?, _ sink: UnsafeMutablePointer<ColumnSink>, _ row: Int
  ) -> UnsafePointer<UInt8>? {
    guard sink.pointee.isPlainTemporal else { return nil }
    guard sink.pointee.hasDate else {
      guard let (nanoseconds, end) = TemporalScan.clock(start), endsCell(end, stop) else { return nil }
      return sink.pointee.storeMoment(day: 0, nanoseconds: nanoseconds, row, start, end) ? end : nil
    }
    guard let day = TemporalScan.day(start, &sink.pointee.day) else { return nil }
    var end = start + 10
    var nanoseconds: Int64 = 0
    let mayHaveClock: Bool = end.pointee == UInt8(ascii: "T") || end.pointee == 32 && delimiter != 32
    if mayHaveClock, let clock = TemporalScan.clock(end + 1) {
      (nanoseconds, end) = clock
    }
    guard endsCell(end, stop) else { return nil }
    return sink.pointee.storeMoment(day: day, nanoseconds: nanoseconds, row, start, end) ? end : nil
  }

  /// A text of up to 16 bytes without quotes, as two words.
  @inline(__always)
  private func shortText(
    _ start: UnsafePointer<UInt8>, _ stop: UnsafePointer<UInt8>?
  ) -> (low: UInt64, high: UInt64, length: Int)? {
    let low = UnsafeRawPointer(start).loadUnaligned(as: UInt64.self)
    if let stop {
      let length = stop - start
      if length < 8 { return (low & (1 &<< UInt64(truncatingIfNeeded: length &* 8) &- 1), 0, length) }
      guard length <= 16 else { return nil }
      let high = UnsafeRawPointer(start + 8).loadUnaligned(as: UInt64.self)
      return (low, high & (.max >> UInt64(truncatingIfNeeded: 128 &- length &* 8)), length)
    }
    guard start.pointee != FieldScanner.quote else { return nil }
    var length = scanner.firstStop(in: low)
    if length < 8 {
      if length > 0, start[length] == 10, start[length - 1] == 13 { length -= 1 }
      return (low & (1 << UInt64(length * 8) &- 1), 0, length)
    }
    let high = UnsafeRawPointer(start + 8).loadUnaligned(as: UInt64.self)
    let rest = scanner.firstStop(in: high)
    guard rest < 8 else { return nil }
    length = 8 + rest
    guard start[length] != 10 || start[length - 1] != 13 else { return nil }
    return (low, high & (1 << UInt64(rest * 8) &- 1), length)
  }
}
