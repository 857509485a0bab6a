import WeirAnalytics
import WeirHost
import WeirQueries
import WeirRuntime
import WeirTables

/// Reads one part of an input into the types of a table. Unlike `loadText`, it refuses a cell that does not fit.
package struct FlinkCellReader {
  private let loader: TextLoader
  private let path: String
  private let plan: AggregationPlan

  /// Flink's timestamps reach from the year 1 to 9999.
  private static let milliseconds: ClosedRange<Int64> = -62_135_596_800_000...253_402_300_799_999

  package init(_ loader: TextLoader, path: String, _ plan: AggregationPlan) {
    (self.loader, self.path, self.plan) = (loader, path, plan)
  }

  func error(at row: Int, _ text: String) -> KernelError {
    .value("'\(path)', line \(loader.line(ofRow: row)): \(text)")
  }

  /// - Parameter cells: for each column of the table its index in a record.
  /// - Returns: the values by the index of their column.
  package func load(_ columns: [Int], cells: [Int?]) throws -> (values: [Int: Vector], count: Int) {
    let ownName = plan.series?.tableName
    let present = columns.filter { cells[$0] != nil && (ownName == nil || $0 < cells.count - 1) }
    let texts = try load(present.isEmpty ? [0] : present.compactMap { cells[$0] }) { _ in .string }
    var values: [Int: Vector] = [:]
    for (column, text) in zip(present, texts) {
      values[column] = try fitted(try parsed(text, column, cell: cells[column] ?? 0), column)
    }
    if let ownName { values[cells.count - 1] = try Vector.repeating(.string(ownName), count: texts[0].count) }
    return (values, texts[0].count)
  }

  private func load(_ cells: [Int], as type: (Int) -> ElementType) throws -> [Vector] {
    do {
      return try loader.load(cells.map { TextColumn(name: loader.names[$0], type: type($0), index: $0) }).columns
    } catch let error as KernelError where error.cause == .unknownDateFormat {
      // The loader advises a schema, which this command does not take.
      let reason = error.text.split(separator: ";").dropLast().joined(separator: ";")
      let hint = "convert the file first, with `saveText(loadText(…, schema=…), …)`"
      throw KernelError(error.kind, reason, hint: hint, cause: error.cause)
    }
  }

  private func parsed(_ texts: Vector, _ column: Int, cell: Int) throws -> Vector {
    let type = plan.shape.columns[column].type
    if type.isLiteral || plan.series != nil && type == .timestamp { return texts }
    let isInteger = [.short, .int, .long].contains(type) || type == .char && plan.series != nil
    var values = isInteger ? try integers(texts) : try load([cell]) { _ in type == .float ? .double : type }[0]
    guard values.count == texts.count else { throw KernelError.value("'\(path)' has its header more than once") }
    if values.type != type { values = try values.cast(to: type) }
    let numbers: Vector? =
      type.isFloating || type.hasDate ? try values.cast(to: type.isFloating ? .double : .long) : nil
    for row in 0..<values.count where !texts.isNull(at: row) {
      let isValid =
        values.isNull(at: row)
        ? Self.isMissing(texts.text(at: row)) : numbers.map { isInRange($0, row, type) } ?? true
      guard isValid else {
        throw error(
          at: row, "'\(texts.text(at: row))' is not a valid \(type.name), the type of `\(plan.shape.names[column])`")
      }
    }
    return values
  }

  private static func isMissing(_ cell: String) -> Bool {
    ValueRecords.value(of: cell.filter { !$0.isWhitespace }) == nil
  }

  private func isInRange(_ numbers: Vector, _ row: Int, _ type: ElementType) -> Bool {
    if type.isFloating { return numbers.pointer(Double.self)[row].isFinite }
    return Self.milliseconds.contains(numbers.pointer(Int64.self)[row].clampedProduct(type.unitMilliseconds))
  }

  /// Null for a cell that is no whole number. The loader would cut off a fraction.
  private func integers(_ texts: Vector) throws -> Vector {
    let result = try FixedVector(.long, count: texts.count)
    let numbers = result.pointer(Int64.self)
    for row in 0..<texts.count {
      let text = texts.text(at: row)
      if let number = Int64(text) {
        numbers[row] = number
        continue
      }
      let words = text.split(whereSeparator: \.isWhitespace)
      let real = words.count == 1 ? Double(words[0]) : nil
      numbers[row] = real.flatMap { Int64(words[0]) ?? ($0.magnitude < 0x1p53 ? Int64(exactly: $0) : nil) } ?? .null
    }
    return result
  }

  /// The values as a time-series table stores them.
  private func fitted(_ values: Vector, _ column: Int) throws -> Vector {
    guard let series = plan.series else { return values }
    do { return try series.fit(values, column) } catch {
      for row in 0..<values.count {
        try Interruption.check(atRow: row)
        do { _ = try series.fit(values.slice(row, 1), column) } catch {
          throw self.error(at: row, ScriptError(error, at: .none).text)
        }
      }
      throw error
    }
  }

  /// The earliest and the latest value of a TIMESTAMP column; nil if all are null.
  package static func range(ofTimestamps column: Vector) -> ClosedRange<Int64>? {
    let times = UnsafeBufferPointer(start: column.pointer(Int64.self), count: column.count).lazy.filter { !$0.isNull }
    guard let least = times.min(), let greatest = times.max() else { return nil }
    return least...greatest
  }
}
