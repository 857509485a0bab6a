import CWeir
import WeirHost

/// The state of an exported `ArrowArrayStream`: an `ArrowColumn` in batches.
package final class ArrowBatches {
  private var column: ArrowColumn
  private let batchRows: Int
  private let isStopped: () -> Bool
  /// The first row of the next batch; nil at the end. A column without rows gives one empty batch.
  private var nextRow: Int? = 0
  /// Gives further rows when the column has ended; nil after the last ones.
  package var more: () throws -> ArrowColumn? = { nil }
  /// The error of `more` that has failed the stream.
  private(set) var failure: (any Error)?
  /// The text of `get_last_error`, with a final zero.
  private var message: UnsafeMutableBufferPointer<CChar>?

  deinit { message?.deallocate() }

  /// - Parameter isStopped: asked before each batch, on the consumer's thread; true fails the stream.
  package init(_ column: ArrowColumn, batchRows: Int = .max, isStopped: @escaping () -> Bool = { false }) {
    (self.column, self.batchRows, self.isStopped) = (column, batchRows, isStopped)
  }

  /// A stream that keeps the batches until it is released.
  package var stream: ArrowArrayStream {
    var stream = borrowedStream
    stream.private_data = Unmanaged.passRetained(self).toOpaque()
    stream.release = { stream in
      guard let stream else { return }
      Unmanaged<ArrowBatches>.fromOpaque(stream.pointee.private_data).release()
      stream.pointee.release = nil
    }
    return stream
  }

  /// A stream that is valid while this object lives. DuckDB copies a stream, and may release each copy.
  var borrowedStream: ArrowArrayStream {
    ArrowArrayStream(
      get_schema: { stream, schema in
        schema?.pointee = ArrowBatches.of(stream).column.schema
        return 0
      },
      get_next: { stream, array in
        let batches = ArrowBatches.of(stream)
        guard let next = batches.next() else {
          return batches.failure == nil ? ArrowBatches.interruptedCode : ArrowBatches.failedCode
        }
        array?.pointee = next
        return 0
      },
      get_last_error: { ArrowBatches.of($0).lastError() }, release: { $0?.pointee.release = nil },
      private_data: Unmanaged.passUnretained(self).toOpaque())
  }

  /// `EINTR`
  private static let interruptedCode: Int32 = 4
  /// `EIO`
  private static let failedCode: Int32 = 5

  private static func of(_ stream: UnsafeMutablePointer<ArrowArrayStream>?) -> ArrowBatches {
    Unmanaged<ArrowBatches>.fromOpaque(stream.unsafelyUnwrapped.pointee.private_data).takeUnretainedValue()
  }

  private func lastError() -> UnsafePointer<CChar>? {
    let text: ContiguousArray<CChar> = (failure.map { "\($0)" } ?? "interrupted").utf8CString
    message?.deallocate()
    message = .allocate(capacity: text.count)
    _ = message?.initialize(from: text)
    return UnsafePointer(message?.baseAddress)
  }

  /// A released array marks the end; nil, a stop.
  private func next() -> ArrowArray? {
    guard !isStopped(), failure == nil else { return nil }
    do {
      if nextRow == nil, let next = try more() {
        try column.requireLayout(of: next)
        column = next
        nextRow = 0
      }
    } catch {
      failure = error
      return nil
    }
    guard let start = nextRow else { return ArrowArray() }
    let end = start + min(batchRows, column.length - start)
    nextRow = end < column.length ? end : nil
    return column.array(start..<end)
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
