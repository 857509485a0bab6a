import WeirHost
import WeirTables

/// A part of a text that one thread parses: whole records, behind which at least `TextPieces.marginBytes` may be read.
struct TextPiece {
  var start: UnsafePointer<UInt8>
  var end: UnsafePointer<UInt8>
  /// The line breaks: as many records as there may be.
  var rowsMax = 0
  /// There are more records of the file behind it.
  var isFollowed = true
}

/// The bytes of a text file, cut into pieces at the ends of records.
///
/// The end of a large file, and all of a small one, is a copy with room behind it: parsers may look a few bytes ahead
/// without asking where the text ends.
final class TextPieces {
  static let marginBytes = 64
  private static let wholeCopyBytesMax = 1 << 20
  private static let tailBytes = 64 << 10
  /// A scan of a file that is read in parts keeps about so many bytes of it in memory.
  private static let scannedBytesMax = 4 << 20

  /// Owns the memory of the pieces.
  private let file: MappedFile
  private let tail: UnsafeMutableBufferPointer<UInt8>
  private let format: TextFormat
  /// In the order of the text; the last one is the tail.
  private(set) var pieces: [TextPiece] = []
  /// The line, counted from 0 at the start, with the first byte that is not UTF-8. A part of a file has none.
  private(set) var invalidLine: Int?

  deinit { tail.deallocate() }

  /// Whether the file has become shorter since it was opened.
  var hasLostBytes: Bool { file.hasLostBytes }

  /// Takes the pages of the file out of the resident memory.
  func evict() { file.bytes.baseAddress.map { file.evict(from: $0, to: $0 + file.bytes.count) } }

  /// Of the file.
  var byteCount: Int { file.bytes.count }

  /// - Parameters:
  ///   - start: where the text begins in the file, behind a byte order mark and skipped lines.
  ///   - end: of the text, behind a whole record; nil for the end of the file.
  init(_ file: MappedFile, start: Int, end: Int? = nil, _ format: TextFormat, threads: any Threads) {
    self.file = file
    self.format = format
    let bytes = UnsafeBufferPointer(rebasing: file.bytes.bindMemory(to: UInt8.self).prefix(end ?? .max))
    let isFollowed = bytes.count < file.bytes.count
    let validates: Bool = end == nil
    guard let base = bytes.baseAddress, bytes.count - start > TextPieces.wholeCopyBytesMax else {
      tail = TextPieces.padded(UnsafeBufferPointer(rebasing: bytes[min(start, bytes.count)...]))
      addTail(isFollowed: isFollowed, validates: validates)
      return
    }
    let evicted = format.isReadInParts && end == nil ? file : nil
    let end = base + bytes.count
    let (mapped, line) = TextPieces.cut(base + start, end, format, evicting: evicted, validates: validates, threads)
    pieces = mapped
    invalidLine = line
    let tailStart = mapped.last?.end ?? base + start
    tail = TextPieces.padded(UnsafeBufferPointer(start: tailStart, count: end - tailStart))
    addTail(isFollowed: isFollowed, validates: validates)
  }

  private func addTail(isFollowed: Bool, validates: Bool) {
    guard let start = tail.baseAddress else { return }
    let count = tail.count - TextPieces.marginBytes
    let end = UnsafePointer(start) + count
    let (lines, _, isASCII) = ByteScan.count(10, 0, from: start, to: end)
    if validates, !isASCII, invalidLine == nil, let line = TextPieces.invalidLine(from: start, to: end) {
      invalidLine = pieces.reduce(line) { $0 + $1.rowsMax }
    }
    pieces.append(TextPiece(start: UnsafePointer(start), end: end, rowsMax: lines, isFollowed: isFollowed))
  }

  /// The number of line breaks before the first byte that is not UTF-8; nil if all are valid.
  static func invalidLine(from start: UnsafePointer<UInt8>, to end: UnsafePointer<UInt8>) -> Int? {
    ForeignBytes.firstInvalid(in: UnsafeBufferPointer(start: start, count: end - start))
      .map { ByteScan.count(10, 0, from: start, to: start + $0).0 }
  }

  /// A copy that ends with a line break, with room behind.
  static func padded(_ bytes: UnsafeBufferPointer<UInt8>) -> UnsafeMutableBufferPointer<UInt8> {
    let lacksBreak = !bytes.isEmpty && bytes[bytes.count - 1] != 10
    let copy = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: bytes.count + (lacksBreak ? 1 : 0) + marginBytes)
    UnsafeMutableBufferPointer(rebasing: copy[bytes.count...]).initialize(repeating: 10)
    if let source = bytes.baseAddress, let target = copy.baseAddress { target.update(from: source, count: bytes.count) }
    return copy
  }

  /// The text up to about `tailBytes` before its end, for as many threads as there are.
  private static func cut(
    _ start: UnsafePointer<UInt8>, _ end: UnsafePointer<UInt8>, _ format: TextFormat, evicting file: MappedFile?,
    validates: Bool, _ threads: any Threads
  ) -> (pieces: [TextPiece], invalidLine: Int?) {
    let last = end - tailBytes
    return cut(
      start, end, at: (1...threads.parallelism).map { start + (last - start) / threads.parallelism * $0 }, format,
      evicting: file, validates: validates, threads)
  }

  /// The text in pieces of about `size` bytes: where each begins in the file, and its line breaks.
  /// - Parameter start: of a record, as an offset in the file.
  func parts(from start: Int, of size: Int, threads: any Threads) -> [(start: Int, lineCount: Int)] {
    let bytes = file.bytes.bindMemory(to: UInt8.self)
    guard let base = bytes.baseAddress, bytes.count - start > size + TextPieces.tailBytes else { return [(start, 0)] }
    let targets = stride(from: start + size, to: bytes.count - TextPieces.tailBytes, by: size).map { base + $0 }
    let pieces = TextPieces.cut(base + start, base + bytes.count, at: targets, format, evicting: file, threads).pieces
    // Behind the last target there is another part.
    return pieces.map { ($0.start - base, $0.rowsMax) } + [((pieces.last?.end ?? base + start) - base, 0)]
  }

  /// The text up to about the last of `targets`, which ascend, in pieces that each end at the last end of a record
  /// before one of them.
  /// - Parameter file: the file whose pages go when they are scanned; nil to keep them.
  private static func cut(
    _ start: UnsafePointer<UInt8>, _ end: UnsafePointer<UInt8>, at targets: [UnsafePointer<UInt8>],
    _ format: TextFormat, evicting file: MappedFile?, validates: Bool = false, _ threads: any Threads
  ) -> (pieces: [TextPiece], invalidLine: Int?) {
    let records = QuotedRecords(format, end: end)
    // Names are often quoted where nothing else is.
    let body = records.recordEnd(from: start) ?? start
    let lineStarts = targets.map { lineStart(notBehind: $0, start) }
    let (pieces, quotes, line) = counted(
      between(start, lineStarts), body, evicting: file, validates: validates, threads)
    guard quotes > 0 else { return (pieces, line) }
    var previous = start
    let borders = targets.map { target in
      scan(from: previous, to: target, evicting: file) { previous = records.border(from: previous, notBehind: $1) }
      return previous
    }
    return (counted(between(start, borders), body, evicting: file, validates: false, threads).pieces, line)
  }

  /// Calls `body` with the start and the end of consecutive slices of some bytes. No slice cuts a character.
  private static func scan(
    from start: UnsafePointer<UInt8>, to end: UnsafePointer<UInt8>, evicting file: MappedFile?,
    _ body: (UnsafePointer<UInt8>, UnsafePointer<UInt8>) -> Void
  ) {
    guard let file else { return body(start, end) }
    var first: UnsafePointer<UInt8> = start
    while first < end {
      var last: UnsafePointer<UInt8> = first + min(scannedBytesMax, end - first)
      while last < end, last.pointee & 0xC0 == 0x80 { last += 1 }
      body(first, last)
      file.evict(from: first, to: last)
      first = last
    }
  }

  private static func lineStart(
    notBehind target: UnsafePointer<UInt8>, _ start: UnsafePointer<UInt8>
  ) -> UnsafePointer<UInt8> {
    var border = target
    while border > start, border[-1] != 10 { border -= 1 }
    return border
  }

  private static func between(_ start: UnsafePointer<UInt8>, _ borders: [UnsafePointer<UInt8>]) -> [TextPiece] {
    zip([start] + borders, borders).filter { $0 < $1 }.map { TextPiece(start: $0, end: $1) }
  }

  /// Counts line breaks, and the quotes behind the first record.
  private static func counted(
    _ pieces: [TextPiece], _ body: UnsafePointer<UInt8>, evicting file: MappedFile?, validates: Bool,
    _ threads: any Threads
  ) -> (pieces: [TextPiece], quotes: Int, invalidLine: Int?) {
    typealias Counts = (lines: Int, quotes: Int, invalidLine: Int?)
    let counts = UnsafeMutablePointer<Counts>.allocate(capacity: max(pieces.count, 1))
    defer { counts.deallocate() }
    threads.perform(count: pieces.count) { index in
      var total: Counts = (0, 0, nil)
      scan(from: pieces[index].start, to: pieces[index].end, evicting: file) { start, end in
        let (lines, quotes, isASCII) = ByteScan.count(10, FieldScanner.quote, from: start, to: end)
        if validates, !isASCII, total.invalidLine == nil, let line = invalidLine(from: start, to: end) {
          total.invalidLine = total.lines + line
        }
        total.lines += lines
        total.quotes += quotes
      }
      counts[index] = total
    }
    var all: Counts = (0, 0, nil)
    var counted: [TextPiece] = pieces
    for index in pieces.indices {
      if all.invalidLine == nil, let line = counts[index].invalidLine { all.invalidLine = all.lines + line }
      all.lines += counts[index].lines
      all.quotes += counts[index].quotes
      counted[index].rowsMax = counts[index].lines
    }
    let first: Int = pieces.isEmpty ? 0 : ByteScan.count(10, FieldScanner.quote, from: pieces[0].start, to: body).1
    return (counted, all.quotes - first, all.invalidLine)
  }
}
