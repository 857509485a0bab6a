import CWeir
import WeirTables

/// An array in Arrow's layout with its type: a column, or a table as a struct of columns.
///
/// It owns its buffers, or shares them with vectors, which copy them before a write. It does not change once it is
/// built, so it can be exported many times, and released on any thread.
package final class ArrowColumn: @unchecked Sendable {
  var name = ""
  /// The format string of the C data interface, such as `l` for int64.
  var format: String
  var extensionName: String?
  let length: Int
  var nullCount = 0
  /// The validity bitmap comes first; it is nil when no element is null. The null type has no buffers.
  var buffers: [Vector?] = [nil]
  var children: [ArrowColumn] = []
  var dictionary: ArrowColumn?

  static let uuidExtension = "arrow.uuid"
  static let extensionKey = "ARROW:extension:name"

  init(format: String, length: Int) { (self.format, self.length) = (format, length) }

  package var schema: ArrowSchema {
    let memory = ExportedMemory(self)
    return ArrowSchema(
      format: memory.copy(Array(format.utf8CString)), name: memory.copy(Array(name.utf8CString)),
      metadata: metadata.map { memory.copy($0) }, flags: Int64(ARROW_FLAG_NULLABLE), n_children: Int64(children.count),
      children: memory.pointers(to: children.map(\.schema)), dictionary: dictionary.map { memory.copy([$0.schema]) },
      release: { schema in
        guard let schema else { return }
        for index in 0..<Int(schema.pointee.n_children) { schema.pointee.children[index]?.pointee.releaseOnce() }
        schema.pointee.dictionary?.pointee.releaseOnce()
        ExportedMemory.release(schema.pointee.private_data)
        schema.pointee.release = nil
      }, private_data: Unmanaged.passRetained(memory).toOpaque())
  }

  package var array: ArrowArray {
    let memory = ExportedMemory(self)
    let addresses: [UnsafeRawPointer?] = buffers.map { $0.map { UnsafeRawPointer($0.raw) } }
    return ArrowArray(
      length: Int64(length), null_count: Int64(nullCount), offset: 0,
      n_buffers: Int64(buffers.count), n_children: Int64(children.count), buffers: memory.copy(addresses),
      children: memory.pointers(to: children.map(\.array)),
      dictionary: dictionary.map { memory.copy([$0.array]) },
      release: { array in
        guard let array else { return }
        for index in 0..<Int(array.pointee.n_children) { array.pointee.children[index]?.pointee.releaseOnce() }
        array.pointee.dictionary?.pointee.releaseOnce()
        ExportedMemory.release(array.pointee.private_data)
        array.pointee.release = nil
      }, private_data: Unmanaged.passRetained(memory).toOpaque())
  }

  /// The number of pairs, then each key and value after its length.
  private var metadata: [CChar]? {
    guard let extensionName else { return nil }
    func bytes(_ number: Int) -> [UInt8] { withUnsafeBytes(of: Int32(number), Array.init) }
    let texts = [ArrowColumn.extensionKey, extensionName, "ARROW:extension:metadata", ""]
    let encoded = bytes(texts.count / 2) + texts.flatMap { bytes($0.utf8.count) + Array($0.utf8) }
    return encoded.map { CChar(truncatingIfNeeded: $0) }
  }
}

/// The allocations of one exported struct. A consumer may move a child out and release it later, so each has its own.
private final class ExportedMemory {
  private let column: ArrowColumn
  private var blocks: [UnsafeMutableRawPointer] = []

  init(_ column: ArrowColumn) { self.column = column }

  deinit { for block in blocks { block.deallocate() } }

  static func release(_ memory: UnsafeMutableRawPointer) { Unmanaged<ExportedMemory>.fromOpaque(memory).release() }

  func copy<Element: BitwiseCopyable>(_ elements: [Element]) -> UnsafeMutablePointer<Element> {
    let block = UnsafeMutablePointer<Element>.allocate(capacity: max(elements.count, 1))
    block.initialize(from: elements, count: elements.count)
    blocks.append(UnsafeMutableRawPointer(block))
    return block
  }

  func pointers<Element: BitwiseCopyable>(
    to elements: [Element]
  ) -> UnsafeMutablePointer<UnsafeMutablePointer<Element>?> {
    let first = copy(elements)
    return copy(elements.indices.map { first + $0 })
  }
}

extension ArrowSchema {
  /// Calls the producer's `release`, unless the struct is released already.
  package mutating func releaseOnce() { if let release { release(&self) } }
}

extension ArrowArray {
  /// Calls the producer's `release`, unless the struct is released already.
  package mutating func releaseOnce() { if let release { release(&self) } }
}

extension ArrowArrayStream {
  /// Calls the producer's `release`, unless the struct is released already.
  package mutating func releaseOnce() { if let release { release(&self) } }
}
