import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// A file that a script has opened, and where it reads and writes next.
final class FileHandle: HeapObject, TextRepresentable, ObjectFile {
  let path: String
  /// Nil once it is closed.
  private var file: (any OpenFile)?
  var position: Int
  private let canRead: Bool
  private let canWrite: Bool
  private let appends: Bool
  /// The file has the bytes of each number in the order that this machine does not have.
  private let swapsBytes: Bool
  /// Bytes that were read ahead of `position`.
  private var buffer: [UInt8] = []
  private var bufferStart = 0
  /// The buffer holds the whole decoded text and takes the place of the file; see `beginLines`.
  private var isDecoded = false

  /// Bytes read at a time while lines are looked for.
  private static let readBytes = 64 << 10

  /// - Parameters:
  ///   - mode: `r`, `r+`, `w`, `w+`, `a` or `a+`.
  ///   - isLittleEndian: the order of the bytes in numbers.
  /// - Throws: `.value` for another mode, `HostError` when the file cannot be opened.
  init(_ path: String, mode: String, isLittleEndian: Bool, on disk: any Disk) throws {
    guard ["r", "r+", "w", "w+", "a", "a+"].contains(mode) else {
      throw KernelError.value("the mode must be r, r+, w, w+, a or a+, got '\(mode)'")
    }
    if mode == "r+", try !disk.exists(path) { _ = try disk.open(path, .read) }
    let opened = try disk.open(path, mode == "r" ? .read : mode.hasPrefix("w") ? .truncate : .readWrite)
    self.path = path
    canRead = mode != "w" && mode != "a"
    canWrite = mode != "r"
    appends = mode.hasPrefix("a")
    swapsBytes = isLittleEndian != (1.littleEndian == 1)
    position = appends ? try opened.size() : 0
    file = opened
  }

  var displayText: String { file == nil ? "a closed file" : "the file '\(path)'" }

  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }

  func close() { file = nil }

  private func openFile() throws -> any OpenFile {
    guard let file else { throw KernelError(.io, "the file '\(path)' is closed") }
    return file
  }

  /// The next line without its line break; nil at the end of the file.
  func readLine() throws -> String? {
    let file = try readableFile()
    if position == 0 { try beginLines(file) }
    var line: [UInt8] = []
    var isEnd = true
    while try !ahead(in: file).isEmpty {
      isEnd = false
      let rest = buffer[(position - bufferStart)...]
      if let lineBreak = rest.firstIndex(of: 10) {
        line += rest[..<lineBreak]
        position = bufferStart + lineBreak + 1
        break
      }
      line += rest
      position += rest.count
    }
    if line.last == 13 { line.removeLast() }
    return isEnd ? nil : ForeignBytes.text(line)
  }

  /// Skips a byte order mark. A file in gzip, in UTF-16 or with CR as line end is decoded whole, unless it is open for
  /// writing. Other lines keep their bytes, so that they can be copied, or converted by `toUTF8`.
  private func beginLines(_ file: any OpenFile) throws {
    if !canWrite, !isDecoded, DecodedText.hidesLineFeeds(Array(try ahead(in: file))) {
      let whole = try readBytes(upTo: .max).withUnsafeBytes { MappedFile(copying: $0) }
      position = 0
      let text = try DecodedText(whole, path: path, encoding: "UTF-8")
      buffer = withExtendedLifetime(text) { Array(text.bytes) }
      (bufferStart, isDecoded) = (0, true)
    }
    if try ahead(in: file).starts(with: DecodedText.byteOrderMark) { position = DecodedText.byteOrderMark.count }
  }

  /// The next `count` bytes.
  /// - Throws: `.io` when the file ends before.
  func readBytes(_ count: Int) throws -> [UInt8] {
    let bytes = try readBytes(upTo: count)
    guard bytes.count == count else {
      throw KernelError(.io, "the file '\(path)' ends after \(bytes.count) of \(count) bytes")
    }
    return bytes
  }

  /// The next `count` bytes, or those that are left.
  func readBytes(upTo count: Int) throws -> [UInt8] {
    let file = try readableFile()
    var bytes: [UInt8] = []
    while bytes.count < count {
      try Interruption.check()
      let next = try ahead(in: file).prefix(count - bytes.count)
      guard !next.isEmpty else { break }
      bytes += next
      position += next.count
    }
    return bytes
  }

  /// The next elements of the type of `model`, at most `count`: numbers as they lie in memory, texts with a zero byte
  /// behind each. An element that the file has only a part of is left.
  func readElements(like model: Vector, _ count: Int) throws -> Vector {
    guard model.storage.isFixedWidth else { return try readTexts(like: model, count) }
    let width = model.storage.width
    let (byteCount, overflow) = count.multipliedReportingOverflow(by: width)
    var bytes = try readBytes(upTo: overflow ? .max : byteCount)
    let rest = bytes.count % width
    bytes.removeLast(rest)
    position -= rest
    return try elements(like: model, bytes)
  }

  private func readTexts(like model: Vector, _ count: Int) throws -> Vector {
    let texts = try model.emptyLike(capacity: 0)
    let file = try readableFile()
    while texts.count < count {
      try Interruption.check(atRow: texts.count)
      let start = position
      var text: [UInt8] = []
      while true {
        let next = try ahead(in: file)
        guard !next.isEmpty else {
          position = start
          return texts
        }
        guard let end = next.firstIndex(of: 0) else {
          text += next
          position += next.count
          continue
        }
        text += next[..<end]
        position += end - next.startIndex + 1
        break
      }
      try texts.append(.string(ForeignBytes.text(text)))
    }
    return texts
  }

  /// Writes elements as `readElements` reads them.
  func write(_ elements: Vector) throws {
    var bytes: [UInt8] = []
    if elements.storage.isFixedWidth {
      bytes = Array(UnsafeRawBufferPointer(start: elements.raw, count: elements.count * elements.storage.width))
      if swapsBytes { FileHandle.swap(&bytes, elements.storage.width) }
    } else {
      try TextRows.forEach(elements) {
        bytes += $0
        bytes.append(0)
      }
    }
    try write(bytes)
  }

  /// Turns the bytes of each run of `width` around.
  private static func swap(_ bytes: inout [UInt8], _ width: Int) {
    guard width > 1 else { return }
    for start in stride(from: 0, to: bytes.count, by: width) { bytes[start..<start + width].reverse() }
  }

  /// The next rows of a file in which each column has a fixed width, at most `count`: the bytes of each column.
  /// - Parameter widths: in bytes, one for each column.
  /// - Throws: `.io` when there is no further row.
  func readRecords(_ widths: [Int], _ count: Int) throws -> [[UInt8]] {
    let width = widths.reduce(0, +)
    let (byteCount, overflow) = count.multipliedReportingOverflow(by: width)
    let bytes = try readBytes(upTo: overflow ? .max : byteCount)
    let rows = bytes.count / width
    position -= bytes.count % width
    guard rows > 0 || count == 0 else {
      throw KernelError(.io, "the file '\(path)' has no further row of \(width) bytes")
    }
    var start = 0
    return widths.map { size in
      defer { start += size }
      var column: [UInt8] = []
      column.reserveCapacity(rows * size)
      for row in 0..<rows { column += bytes[(row * width + start)..<(row * width + start + size)] }
      return column
    }
  }

  /// Numbers or times of the type of `model`, from bytes as this file has them.
  func elements(like model: Vector, _ bytes: [UInt8]) throws -> Vector {
    let width = model.storage.width
    var bytes = bytes
    if swapsBytes { FileHandle.swap(&bytes, width) }
    let elements = try Vector.make(model.type, count: bytes.count / width, scale: model.scale)
    bytes.withUnsafeBytes { if let base = $0.baseAddress { elements.raw.copyMemory(from: base, byteCount: $0.count) } }
    return elements
  }

  /// Writes rows as `readRecords` reads them.
  func writeRecords(_ columns: [Vector], _ rows: Range<Int>) throws {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(rows.count * columns.reduce(0) { $0 + $1.storage.width })
    for row in rows {
      try Interruption.check(atRow: row)
      for column in columns {
        let width = column.storage.width
        let value = UnsafeRawBufferPointer(start: column.raw + row * width, count: width)
        if swapsBytes { bytes += value.reversed() } else { bytes += value }
      }
    }
    try write(bytes)
  }

  /// The next value that `writeValue` wrote.
  func readValue() throws -> Cell {
    let start = position
    let header = try readBytes(SavedValue.headerBytes)
    let body = try readBytes(try SavedValue.bodyBytes(header: header, in: path, at: start))
    return try SavedValue.decode(header: header, body: body, in: path, at: start)
  }

  /// Writes a value of any kind, with its type.
  func writeValue(_ value: borrowing Cell) throws { try write(try SavedValue.encode(value)) }

  private func readableFile() throws -> any OpenFile {
    guard canRead else { throw KernelError(.io, "the file '\(path)' is open for writing only") }
    return try openFile()
  }

  /// The buffered bytes from `position` on; refills an empty buffer. Empty at the end of the file.
  private func ahead(in file: any OpenFile) throws -> ArraySlice<UInt8> {
    if isDecoded { return buffer[min(position, buffer.count)...] }
    if !(bufferStart..<(bufferStart + buffer.count)).contains(position) { try fill(file) }
    return buffer[(position - bufferStart)...]
  }

  private func fill(_ file: any OpenFile) throws {
    bufferStart = position
    buffer = [UInt8](repeating: 0, count: FileHandle.readBytes)
    let count = try buffer.withUnsafeMutableBytes { try file.read(into: $0, at: position) }
    buffer.removeLast(buffer.count - count)
  }

  func write(_ text: String) throws { try write(ForeignBytes.bytes(of: text)) }

  func write(_ bytes: [UInt8]) throws {
    guard canWrite else { throw KernelError(.io, "the file '\(path)' is open for reading only") }
    let file = try openFile()
    if appends { position = try file.size() }
    try file.write(bytes, at: position)
    position += bytes.count
    buffer = []
    bufferStart = position
  }

  /// Where a move of the position starts, as the language numbers it.
  enum Origin: Int { case head, current, tail }

  /// Moves to `offset` bytes behind `origin`, and answers where that is.
  func seek(_ offset: Int, from origin: Origin) throws -> Int {
    let file = try openFile()
    let start =
      switch origin {
      case .head: 0
      case .current: position
      case .tail: isDecoded ? buffer.count : try file.size()
      }
    let (target, overflow) = start.addingReportingOverflow(offset)
    guard !overflow, target >= 0 else {
      throw KernelError.value("the position \(offset) lies before the beginning of '\(path)'")
    }
    position = target
    return target
  }
}

extension Call {
  /// - Throws: `.type` when the argument is no open file.
  func file(_ index: Int) throws -> FileHandle {
    guard has(index), arguments[index].heapKind == .resource, let handle = arguments[index].object as? FileHandle else {
      throw expected(index, "a file")
    }
    return handle
  }
}
