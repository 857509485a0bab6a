import WeirHost
import WeirTables

/// Parses the records of one piece into its sinks.
struct PieceParser {
  /// Why parsing stopped, and at which record.
  struct Failure {
    var record: UnsafePointer<UInt8>
    var text: String
    var hint: String?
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
  private let hasShortDelimiter: Bool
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
    scanner = FieldScanner(format.delimiter, piece)
    delimiter = format.delimiter[0]
    hasShortDelimiter = format.delimiter.count == 1
    markers = format.arrayMarkers.open == FieldScanner.quote ? nil : format.arrayMarkers
  }

  /// The number of parsed records. Empty lines do not count.
  func run() -> (rows: Int, failure: Failure?) {
    var position = piece.start
    var row = 0
    var told = piece.start
    defer { WorkProgress.add(position - told) }
    while position < piece.end {
      if position.pointee <= 32, let next = behindBlankLine(position) {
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
      if row & 1023 == 0 {
        if StopFlag.isRaised { return (row, Failure(record: record, text: Interruption.error.text)) }
        WorkProgress.add(position - told)
        told = position
      }
      do {
        if format.rejectsRecords, let next = try screen.reject(position) {
          try Interruption.check()
          position = next
          continue
        }
        position = try parseRecord(position, row)
      } catch {
        let known = error as? KernelError
        return (row, Failure(record: record, text: known?.text ?? "\(error)", hint: known?.hint))
      }
      row += 1
    }
    return (row, nil)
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
      if let end = hasShortDelimiter ? parseCell(position, sinks + cell, row) : nil {
        position = end
      } else {
        guard let field = scanner.field(at: position, markers: sinks[cell].column.isArray ? markers : nil) else {
          throw KernelError.value("a quoted cell is never closed")
        }
        do { try sinks[cell].store(field, row, format) } catch let error as KernelError {
          throw KernelError(
            .value, "'\(field.text)' in `\(sinks[cell].column.name)`: \(error.text)", cause: error.cause)
        }
        position = field.end
      }
      cell += 1
      if cell == cellCount { return try finishRecord(start, position) }
      guard position < piece.end, scanner.isDelimiter(position) else {
        return try pad(start, position, from: cell, row)
      }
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
    while position < piece.end, scanner.isDelimiter(position) {
      guard let field = scanner.field(at: position + scanner.delimiterCount) else {
        throw KernelError.value("a quoted cell is never closed")
      }
      surplus += 1
      if field.count > 0 { holdsText = true }
      position = field.end
    }
    if holdsText { throw countError(cellCount + surplus, start) }
    if position.pointee == 13 { position += 1 }
    return position + 1
  }

  private func countError(_ count: Int, _ record: UnsafePointer<UInt8>) -> KernelError {
    let hint = cellCount == 1 ? "; `skipRows` skips title lines, and `delimiter` sets the separator" : ""
    let end = min(ByteScan.nextLine(record, piece.end) - 1, record + PieceParser.shownBytesMax)
    let line = ForeignBytes.text(Array(UnsafeBufferPointer(start: record, count: end - record).filter { $0 != 13 }))
    return .value("\(count) cell\(count == 1 ? "" : "s") where the first record has \(cellCount): '\(line)'\(hint)")
      .hinting(
        "`loadText` skips such rows with `rejects`" + (count < cellCount ? ", or pads them with `nullPadding=true`" : ""))
  }

  /// Of a record in an error.
  private static let shownBytesMax = 80

  @inline(__always)
  private func endsCell(_ at: UnsafePointer<UInt8>) -> Bool {
    let byte = at.pointee
    return byte == delimiter || byte == 10 || byte == 13 && at[1] == 10
  }

  /// Parses a cell in its usual form; nil for other forms.
  @inline(__always)
  private func parseCell(
    _ start: UnsafePointer<UInt8>, _ sink: UnsafeMutablePointer<ColumnSink>, _ row: Int
  ) -> UnsafePointer<UInt8>? {
    switch sink.pointee.kind {
    case .short:
      guard let (value, end) = NumberScan.integer(start), endsCell(end) else { return nil }
      if value.magnitude > Int16.max || NumberScan.isCode(start) && sink.pointee.isSampled { return nil }
      sink.pointee.storeShort(Int16(truncatingIfNeeded: value), row)
      return end
    case .float:
      guard let (value, end) = NumberScan.double(start, powersOfTen), endsCell(end) else { return nil }
      if NumberScan.isCode(start), sink.pointee.isSampled { return nil }
      sink.pointee.storeFloat(Float(value), row)
      return end
    case .int:
      guard let (value, end) = NumberScan.integer(start), endsCell(end) else { return nil }
      if NumberScan.isCode(start), sink.pointee.isSampled { return nil }
      return sink.pointee.storeInt(value, row) ? end : nil
    case .long:
      guard let (value, end) = NumberScan.integer(start), endsCell(end) else { return nil }
      if NumberScan.isCode(start), sink.pointee.isSampled { return nil }
      _ = sink.pointee.storeLong(value, row)
      return end
    case .double:
      guard let (value, end) = NumberScan.double(start, powersOfTen), endsCell(end) else { return nil }
      if NumberScan.isCode(start), sink.pointee.isSampled { return nil }
      sink.pointee.storeDouble(value, row)
      return end
    case .temporal: return parseMoment(start, sink, row)
    case .symbol:
      guard let (low, high, length) = shortText(start) else { return nil }
      sink.pointee.storeCode(sink.pointee.symbols.code(low: low, high: high, length: length), row)
      return start + length
    case .string:
      guard let (low, high, length) = shortText(start) else { return nil }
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
    _ start: UnsafePointer<UInt8>, _ sink: UnsafeMutablePointer<ColumnSink>, _ row: Int
  ) -> UnsafePointer<UInt8>? {
    guard sink.pointee.isPlainTemporal else { return nil }
    guard sink.pointee.hasDate else {
      guard let (nanoseconds, end) = TemporalScan.clock(start), endsCell(end) else { return nil }
      return sink.pointee.storeMoment(day: 0, nanoseconds: nanoseconds, row, start, end) ? end : nil
    }
    guard let day = TemporalScan.day(start, &sink.pointee.day) else { return nil }
    var end = start + 10
    var nanoseconds: Int64 = 0
    if end.pointee == UInt8(ascii: "T") || end.pointee == 32, let clock = TemporalScan.clock(end + 1) {
      (nanoseconds, end) = clock
    }
    guard endsCell(end) else { return nil }
    return sink.pointee.storeMoment(day: day, nanoseconds: nanoseconds, row, start, end) ? end : nil
  }

  /// A text of up to 16 bytes without quotes, as two words.
  @inline(__always)
  private func shortText(_ start: UnsafePointer<UInt8>) -> (low: UInt64, high: UInt64, length: Int)? {
    guard start.pointee != FieldScanner.quote else { return nil }
    let low = UnsafeRawPointer(start).loadUnaligned(as: UInt64.self)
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
