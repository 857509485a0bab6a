import WeirHost
import WeirTables

extension Threads {
  /// Calls `body` for each column, in parallel when there are many rows.
  /// - Throws: the error of the first column that fails, with its name.
  func forColumns<Value>(_ names: [String], rows: Int, _ body: (_ index: Int) throws -> Value) throws -> [Value] {
    var results = [Result<Value, any Error>?](repeating: nil, count: names.count)
    results.withUnsafeMutableBufferPointer { buffer in
      let slots = buffer
      let threads: any Threads = rows < RowPieces.parallelRowsMin ? SerialThreads() : self
      threads.perform(count: names.count) { index in
        slots[index] = Result { try KernelError.inColumn(names[index]) { try body(index) } }
      }
    }
    return try results.compactMap { try $0?.get() }
  }
}

extension KernelError {
  /// Runs `body`, and adds the name of a column to its errors.
  static func inColumn<Value>(_ name: String, _ body: () throws -> Value) throws -> Value {
    do { return try body() } catch let error as KernelError where error.kind != .interrupted {
      throw error.prefixed("column `\(name)`: ")
    }
  }
}
