import WeirHost
import WeirTables

/// The operands of a function in one row, read from their vectors without a copy. None of them is a decimal.
struct RowOperands {
  fileprivate struct Column {
    let words: UnsafePointer<Word>
    /// 0 where one value stands for all rows, else 1.
    let step: Int
    let null: Word
    let arena: Unmanaged<StringArena>?
  }

  private let columns: UnsafeBufferPointer<Column>
  private var row = 0

  var count: Int { columns.count }
  subscript(index: Int) -> Int64 { columns[index].words[row &* columns[index].step] }
  func real(_ index: Int) -> Double { Double(bitPattern: UInt64(bitPattern: self[index])) }

  func text(_ index: Int) -> TextBytes {
    let reference = StringReference(bits: UInt64(bitPattern: self[index]))
    return columns[index].arena.unsafelyUnwrapped._withUnsafeGuaranteedRef { $0.bytes(reference) }
  }

  fileprivate var hasNull: Bool { columns.indices.contains { self[$0] == columns[$0].null } }

  fileprivate func at(_ row: Int) -> RowOperands { RowOperands(columns: columns, row: row) }

  /// Computes the operands, and calls `body` with their first row.
  @inline(__always)
  fileprivate static func with(
    _ operands: [VectorExpression], _ batch: RowBatch, _ body: (Self) throws -> Vector
  ) throws -> Vector {
    let vectors = try operands.map { try $0.compact(batch) }
    let columns = zip(operands, vectors).map { operand, values in
      Column(
        words: values.pointer(Word.self), step: values.count == batch.count ? 1 : 0, null: operand.type.form.nullWord,
        arena: (values as? StringVector).map { Unmanaged.passUnretained($0.arena) })
    }
    defer { withExtendedLifetime(vectors) {} }
    return try columns.withUnsafeBufferPointer { try body(RowOperands(columns: $0)) }
  }

  /// The results of a function of a fixed width; null where an operand is null.
  @inline(__always)
  static func map<Element: VectorElement>(
    _ operands: [VectorExpression], _ batch: RowBatch, to type: ElementType, _ body: (RowOperands) throws -> Element
  ) throws -> Vector {
    try with(operands, batch) { first in
      let count = first.columns.contains { $0.step == 1 } ? batch.count : 1
      let result = try FixedVector(type, count: count)
      let target = result.raw.assumingMemoryBound(to: Element.self)
      for row in 0..<count {
        // A row with long strings takes up to a millisecond.
        if row & 63 == 0 { try Interruption.check() }
        target[row] = first.at(row).hasNull ? .null : try body(first.at(row))
      }
      return count == batch.count ? result : try result.repeatedRuns([0, batch.count])
    }
  }
}

// Functions that are computed row by row. All but `scalars` give null where an operand is null.
extension VectorExpression {
  @inline(__always)
  static func reals(_ operands: [Self], _ type: DataType, _ body: @escaping (RowOperands) -> Double) -> Self {
    VectorExpression(type, of: operands) { try RowOperands.map(operands, $0, to: .double) { body($0).orNull } }
  }

  @inline(__always)
  static func integers(_ operands: [Self], _ type: DataType, _ body: @escaping (RowOperands) throws -> Int64) -> Self {
    VectorExpression(type, of: operands) { try RowOperands.map(operands, $0, to: .long, body) }
  }

  /// A function of two decimals or integers, with all their digits.
  static func decimals(
    _ left: Self, _ right: Self, _ type: DataType, _ body: @escaping (DecimalValue, DecimalValue) throws -> Scalar
  ) -> VectorExpression {
    .scalars([left, right], type) { values in
      guard let first = values[0].exactNumber, let second = values[1].exactNumber else { return .null }
      return try body(first, second)
    }
  }

  /// A function that appends the bytes of its result to those of earlier rows.
  static func texts(
    _ operands: [VectorExpression], _ type: DataType = .text, takesNull: Bool = false,
    _ body: @escaping (RowOperands, inout [UInt8]) throws -> Void
  ) -> VectorExpression {
    VectorExpression(type, of: operands) { batch in
      try RowOperands.with(operands, batch) { first in
        let result = try StringVector.written(count: batch.count) { row, bytes in
          if row & 63 == 63 { try Interruption.check() }
          if takesNull || !first.at(row).hasNull { try body(first.at(row), &bytes) }
        }
        // After an interruption a digest is incomplete.
        try Interruption.check()
        return result.keepingEmpty { takesNull || !first.at($0).hasNull }
      }
    }
  }

  /// A function that writes a string of up to `bytesMax` bytes, and moves the cursor to its end.
  @inline(__always)
  static func texts(
    _ operands: [Self], bytesMax: Int, _ body: @escaping (RowOperands, inout UnsafeMutablePointer<UInt8>) -> Void
  ) -> VectorExpression {
    VectorExpression(.text, of: operands) { batch in
      try RowOperands.with(operands, batch) { first in
        let result = try StringVector.written(count: batch.count, bytesMax: bytesMax) { row, bytes in
          guard !first.at(row).hasNull, let start = bytes.baseAddress else { return 0 }
          var end = start
          body(first.at(row), &end)
          return end - start
        }
        return result.keepingEmpty { !first.at($0).hasNull }
      }
    }
  }

  /// A function of any values, null too. Where strings take part, it runs once for each distinct row of operands.
  static func scalars(
    _ operands: [VectorExpression], _ type: DataType, _ body: @escaping ([Scalar]) throws -> Scalar
  ) -> VectorExpression {
    let hasStrings = type.form == .text || operands.contains { $0.type.form == .text }
    return VectorExpression(type, of: operands) { batch in
      let sources = try operands.map { try $0.compact(batch) }
      let varying = sources.indices.filter { sources[$0].count == batch.count }
      let grouping =
        hasStrings && Shortcut.blocks.pays(batch.count, from: 17) && !varying.isEmpty
        ? try RowGrouping.make(seriesKeys: varying.map { sources[$0] }) : nil
      let count = grouping?.groupCount ?? (varying.isEmpty ? 1 : batch.count)
      var arguments = sources.map { $0.count == batch.count ? .null : Scalar($0, at: 0) }
      let results = try type.form.stored.empty(capacity: count)
      for index in 0..<count {
        if index & 63 == 0 { try Interruption.check() }
        for operand in varying {
          arguments[operand] = Scalar(sources[operand], at: grouping?.firstRows[index] ?? index)
        }
        try results.append(scalar: body(arguments))
      }
      guard count != batch.count else { return results }
      return try grouping.map { try results.gather($0.groups) } ?? results.repeatedRuns([0, batch.count])
    }
  }
}

extension StringVector {
  /// Turns the nulls of a new column, which stand for rows without bytes, into empty strings where a row has a value.
  func keepingEmpty(where hasValue: (_ row: Int) -> Bool) -> Vector {
    let references = pointer(UInt64.self)
    for row in 0..<count where references[row] == 0 && hasValue(row) {
      references[row] = StringReference.emptyText.bits
    }
    return self
  }
}
