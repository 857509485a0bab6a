import WeirHost
import WeirTables

/// Writes the rows of columns as records of text that `TextLoader` reads back: exact numbers, nothing for a null,
/// quotes where a text would be cut in two.
package struct RecordWriter {
  private let delimiter: [UInt8]
  private let keepsStringsExact: Bool
  private let hasISOTimes: Bool

  /// Rows that one thread writes at a time.
  private static let blockRows = 1 << 13

  /// - Parameter keepsStringsExact: also quotes the strings that `ValueRecords` would read as other values.
  package init(_ format: TextFormat, keepsStringsExact: Bool = false) {
    delimiter = format.delimiter
    hasISOTimes = format.hasISOTimes
    self.keepsStringsExact = keepsStringsExact
  }

  /// Hands the records of all rows to `sink`, in order and in pieces.
  /// - Parameter columns: of one length.
  package func write(
    _ columns: [Vector], _ threads: any Threads, to sink: (UnsafeRawBufferPointer) throws -> Void
  )
    throws
  {
    let rows = columns.first?.count ?? 0
    let writers = columns.map {
      CellWriter($0, delimiter: delimiter[0], keepsStringsExact: keepsStringsExact, hasISOTimes: hasISOTimes)
    }
    let blocks = min(threads.parallelism, (rows + RecordWriter.blockRows - 1) / RecordWriter.blockRows)
    let texts = UnsafeMutableBufferPointer<ByteBuffer>.allocate(capacity: blocks)
    for index in 0..<blocks { texts.initializeElement(at: index, to: ByteBuffer()) }
    defer {
      for writer in writers { writer.deallocate() }
      for text in texts { text.deallocate() }
      texts.deallocate()
    }
    try withExtendedLifetime(columns) {
      try WorkProgress.counting(to: rows) {
        var start = 0
        while start < rows {
          try Interruption.check()
          let first = start
          threads.perform(count: blocks) { block in
            let from = min(first + block * RecordWriter.blockRows, rows)
            writeBlock(from..<min(from + RecordWriter.blockRows, rows), writers, to: &texts[block])
          }
          for text in texts { try sink(UnsafeRawBufferPointer(start: text.base, count: text.count)) }
          start = min(start + blocks * RecordWriter.blockRows, rows)
          WorkProgress.add(start - first)
        }
      }
    }
  }

  private func writeBlock(_ rows: Range<Int>, _ writers: [CellWriter], to shared: inout ByteBuffer) {
    // The buffers of all threads lie in one cache line, so each thread counts its bytes in a copy.
    var (text, writers) = (shared, writers)
    defer { shared = text }
    text.removeAll()
    writers.withUnsafeMutableBufferPointer { writers in
      delimiter.withUnsafeBufferPointer { delimiter in
        for row in rows {
          let start = text.count
          for index in 0..<writers.count {
            if index > 0 { for byte in delimiter { text.append(byte: byte) } }
            writers[index].append(row, to: &text)
          }
          // A line of only delimiters would be no record.
          if text.count - start == (writers.count - 1) * delimiter.count { text.append("\"\"") }
          text.append(byte: 10)
        }
      }
    }
  }
}
