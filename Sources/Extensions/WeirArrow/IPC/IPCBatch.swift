import CWeir
import WeirHost
import WeirTables

/// A record batch of Arrow IPC as arrays of the C interface, which are valid as long as this object.
///
/// The C interface carries no sizes of buffers, so they are checked here.
/// - Source: `Message.fbs` of the Arrow format.
final class IPCBatch {
  let rowCount: Int
  private let header: FlatBuffer
  private let body: UnsafeRawBufferPointer
  private let compression: IPCCompression?
  /// The positions in `header` of the nodes, buffers and counts of buffers that are not taken yet.
  private var nodes: ArraySlice<Int>
  private var buffers: ArraySlice<Int>
  private var viewCounts: ArraySlice<Int>
  private var memory: [FixedVector] = []

  /// - Parameter batch: the position of a `RecordBatch` in `header`.
  init(_ batch: Int, in header: FlatBuffer, body: UnsafeRawBufferPointer) throws {
    rowCount = header.scalar(0, of: batch, width: 8) ?? 0
    self.header = header
    self.body = body
    nodes = header.elements(1, of: batch, width: 16)[...]
    buffers = header.elements(2, of: batch, width: 16)[...]
    viewCounts = header.elements(4, of: batch, width: 8)[...]
    compression = try header.object(3, of: batch).map {
      guard let codec = IPCCompression(rawValue: header.scalar(0, of: $0, width: 1) ?? 0) else {
        throw KernelError.invalidArrow("its compression is unknown")
      }
      return codec
    }
  }

  /// A struct of arrays.
  func combining(_ columns: [ArrowArray]) throws -> ArrowArray {
    var array = ArrowArray()
    array.length = Int64(rowCount)
    array.n_children = Int64(columns.count)
    array.children = try keep(columns.map { try keep([$0]) })
    return array
  }

  /// Passes over the next field.
  func skip(_ field: IPCField) throws {
    _ = try take(field)
    for child in field.children { try skip(child) }
  }

  /// Reads the next field.
  /// - Parameter dictionaries: the values of each dictionary, by its number.
  /// - Throws: `.value` when a buffer is too short, `.memory`.
  func array(_ field: IPCField, _ dictionaries: [Int: ArrowArray]) throws -> ArrowArray {
    let (length, nullCount, locations) = try take(field)
    // The readers of lists keep ranges and positions for all rows.
    if !field.children.isEmpty || locations.isEmpty { try BufferPool.checkRoom(elements: length) }
    let parts = try locations.map(contents)
    if length > 0 { try Self.check(parts, of: field.buffers, length: length, hasNulls: nullCount != 0) }
    var addresses = parts.map { $0.isEmpty ? nil : $0.baseAddress }
    if case .views = field.buffers { addresses.append(UnsafeRawPointer(try keep(parts.dropFirst(2).map(\.count)))) }
    var array = try combining(field.children.map { try self.array($0, dictionaries) })
    array.length = Int64(length)
    array.null_count = Int64(nullCount)
    array.n_buffers = Int64(addresses.count)
    array.buffers = try keep(addresses)
    array.dictionary = try field.dictionaryID.map { try keep([dictionaries[$0] ?? ArrowArray()]) }
    return array
  }

  private func take(_ field: IPCField) throws -> (length: Int, nullCount: Int, buffers: ArraySlice<Int>) {
    let count =
      switch field.buffers {
      case .none: 0
      case .bitmap: 1
      case .values, .lists: 2
      case .bytes: 3
      case .views: 2 &+ (viewCounts.popFirst().flatMap { header.number(at: $0, width: 8) } ?? 0)
      case .unread(let count): count
      }
    guard let node = nodes.popFirst(), let length = header.number(at: node, width: 8),
      let nullCount = header.number(at: node + 8, width: 8), (0...Table.rowsMax).contains(length),
      (0...buffers.count).contains(count)
    else { throw KernelError.invalidArrow("a batch does not fit the schema") }
    defer { buffers.removeFirst(count) }
    return (length, nullCount, buffers.prefix(count))
  }

  private func contents(_ location: Int) throws -> UnsafeRawBufferPointer {
    try Interruption.check()
    let stored = try body.part(header.number(at: location, width: 8), header.number(at: location + 8, width: 8))
    guard let compression, !stored.isEmpty else { return stored }
    let size = try stored.part(0, 8).loadUnaligned(as: Int.self)
    let packed = try stored.part(8, stored.count - 8)
    guard size != -1 else { return packed }
    guard size >= 0, size / IPCCompression.ratioMax <= packed.count else { throw IPCCompression.damaged }
    let target = UnsafeMutableRawBufferPointer(start: try allocate(size), count: size)
    if size > 0 { try compression.expand(packed, into: target) }
    return UnsafeRawBufferPointer(target)
  }

  private static func check(
    _ parts: [UnsafeRawBufferPointer], of buffers: IPCField.Buffers, length: Int, hasNulls: Bool
  ) throws {
    func require(_ index: Int, bits: Int, times count: Int) throws {
      guard parts.indices.contains(index), bits == 0 || parts[index].count * 8 / bits >= count else {
        throw KernelError.invalidArrow("a buffer is too short")
      }
    }
    if hasNulls, !parts.isEmpty { try require(0, bits: 1, times: length) }
    switch buffers {
    case .none, .bitmap, .unread: break
    case .values(let bits): try require(1, bits: bits, times: length)
    case .views: try require(1, bits: 128, times: length)
    case .lists(let width): try require(1, bits: width * 8, times: length + 1)
    case .bytes(let width):
      try require(1, bits: width * 8, times: length + 1)
      var end = 0
      for row in 0...length {
        let offset =
          width == 4
          ? Int(parts[1].loadUnaligned(fromByteOffset: row * 4, as: Int32.self))
          : parts[1].loadUnaligned(fromByteOffset: row * 8, as: Int.self)
        end = max(end, offset)
      }
      try require(2, bits: 8, times: end)
    }
  }

  private func allocate(_ byteCount: Int) throws -> UnsafeMutableRawPointer {
    let words = try FixedVector(.long, count: byteCount / 8 + 1)
    memory.append(words)
    return words.raw
  }

  private func keep<Element: BitwiseCopyable>(_ elements: [Element]) throws -> UnsafeMutablePointer<Element> {
    try allocate(elements.count * MemoryLayout<Element>.stride)
      .initializeMemory(as: Element.self, from: elements, count: elements.count)
  }
}

extension UnsafeRawBufferPointer {
  /// Some of the bytes of an Arrow file.
  /// - Throws: `.value` when they lie outside.
  func part(_ start: Int?, _ length: Int?) throws -> UnsafeRawBufferPointer {
    guard let start, let length, (0...count).contains(start), (0...count - start).contains(length) else {
      throw KernelError.invalidArrow("it is cut off or damaged")
    }
    return UnsafeRawBufferPointer(rebasing: self[start..<start + length])
  }
}
