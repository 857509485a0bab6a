import CWeir
import WeirHost

/// The state of an exported `ArrowArrayStream`: an `ArrowColumn` in batches.
package final class ArrowBatches {
  private var column: ArrowColumn
  /// Whether `column` has been handed out. A column without rows gives one empty batch.
  private var isTaken: Bool = false
  /// Gives further rows when the column has ended; nil after the last ones.
  package var more: () throws -> ArrowColumn? = { nil }
  /// The error of `more` that has failed the stream.
  private var failure: (any Error)?
  /// The text of `get_last_error`, with a final zero.
  private var message: UnsafeMutableBufferPointer<CChar>?

  deinit { message?.deallocate() }

  package init(_ column: ArrowColumn) { self.column = column }

  /// A stream that keeps the batches until it is released.
  package var stream: ArrowArrayStream {
    ArrowArrayStream(
      get_schema: { stream, schema in
        schema?.pointee = ArrowBatches.of(stream).column.schema
        return 0
      },
      get_next: { stream, array in
        let batches = ArrowBatches.of(stream)
        guard let next = batches.next() else { return ArrowBatches.failedCode }
        array?.pointee = next
        return 0
      },
      get_last_error: { ArrowBatches.of($0).lastError() },
      release: { stream in
        guard let stream else { return }
        Unmanaged<ArrowBatches>.fromOpaque(stream.pointee.private_data).release()
        stream.pointee.release = nil
      }, private_data: Unmanaged.passRetained(self).toOpaque())
  }

  /// `EIO`
  private static let failedCode: Int32 = 5

  private static func of(_ stream: UnsafeMutablePointer<ArrowArrayStream>?) -> ArrowBatches {
    Unmanaged<ArrowBatches>.fromOpaque(stream.unsafelyUnwrapped.pointee.private_data).takeUnretainedValue()
  }

  private func lastError() -> UnsafePointer<CChar>? {
    let text: ContiguousArray<CChar> = (failure.map { "\($0)" } ?? "").utf8CString
    message?.deallocate()
    message = .allocate(capacity: text.count)
    _ = message?.initialize(from: text)
    return UnsafePointer(message?.baseAddress)
  }

  /// A released array marks the end; nil, a failure.
  private func next() -> ArrowArray? {
    guard failure == nil else { return nil }
    do {
      if isTaken, let next = try more() {
        try column.requireLayout(of: next)
        column = next
        isTaken = false
      }
    } catch {
      failure = error
      return nil
    }
    guard !isTaken else { return ArrowArray() }
    isTaken = true
    return column.array
  }
}

extension ArrowColumn {
  /// A consumer reads all batches by the schema of the first.
  fileprivate func requireLayout(of other: ArrowColumn) throws {
    guard format == other.format, children.count == other.children.count else {
      throw KernelError.type("the parts of the column `\(name)` have different types; convert it to one type")
    }
    for (own, theirs) in zip(children, other.children) { try own.requireLayout(of: theirs) }
  }
}
