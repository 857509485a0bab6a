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
  fileprivate let row: Int

  var count: Int { columns.count }
  subscript(index: Int) -> Int64 { columns[index].words[row &* columns[index].step] }
  func real(_ index: Int) -> Double { Double(bitPattern: UInt64(bitPattern: self[index])) }

  func text(_ index: Int) -> TextBytes {
    let reference = StringReference(bits: UInt64(bitPattern: self[index]))
    return columns[index].arena.unsafelyUnwrapped._withUnsafeGuaranteedRef { $0.bytes(reference) }
  }

  fileprivate var hasNull: Bool { columns.indices.contains { self[$0] == columns[$0].null } }

  @inline(__always)
  fileprivate static func forEach(
    _ operands: [VectorExpression], _ batch: RowBatch, _ body: (RowOperands) throws -> Void
  ) throws {
    let vectors = try operands.map { try $0.compact(batch) }
    let columns = zip(operands, vectors).map { operand, values in
      Column(
        words: values.pointer(Word.self), step: values.count == batch.count ? 1 : 0, null: operand.type.form.nullWord,
        arena: (values as? StringVector).map { Unmanaged.passUnretained($0.arena) })
    }
    defer { withExtendedLifetime(vectors) {} }
    try columns.withUnsafeBufferPointer { columns in
      for row in 0..<batch.count {
        // A row with long strings takes up to a millisecond.
        if row & 63 == 0 { try Interruption.check() }
        try body(RowOperands(columns: columns, row: row))
      }
    }
  }

  /// The results of a function of a fixed width; null where an operand is null.
  @inline(__always)
  static func map<Element: VectorElement>(
    _ operands: [VectorExpression], _ batch: RowBatch, to type: ElementType, _ body: (RowOperands) throws -> Element
  ) throws -> Vector {
    let result = try FixedVector(type, count: batch.count)
    let target = result.raw.assumingMemoryBound(to: Element.self)
    try forEach(operands, batch) { target[$0.row] = $0.hasNull ? .null : try body($0) }
    return result
  }
}

// Functions that are computed row by row. All but `scalars` give null where an operand is null.
extension VectorExpression {
  /// A function of one number. A result that is not finite is null.
  @inline(__always)
  static func real(
    _ operand: VectorExpression, _ type: DataType = .double, _ body: @escaping (Double) -> Double
  ) -> VectorExpression {
    operand.mapped(to: type) { values in
      try values.transformed(to: .double) { (value: Double) -> Double in value.isNull ? .null : body(value).orNull }
    }
  }

  @inline(__always)
  static func reals(
    _ operands: [VectorExpression], _ type: DataType = .double, _ body: @escaping (RowOperands) -> Double
  ) -> VectorExpression {
    VectorExpression(type, isConstant: operands.allSatisfy(\.isConstant)) { batch in
      try RowOperands.map(operands, batch, to: .double) { body($0).orNull }
    }
  }

  @inline(__always)
  static func integers(
    _ operands: [VectorExpression], _ type: DataType, _ body: @escaping (RowOperands) -> Int64
  ) -> VectorExpression {
    VectorExpression(type, isConstant: operands.allSatisfy(\.isConstant)) { batch in
      try RowOperands.map(operands, batch, to: .long, body)
    }
  }

  /// A function that writes the bytes of its result into an empty buffer.
  static func texts(
    _ operands: [VectorExpression], _ type: DataType = .text,
    _ body: @escaping (RowOperands, inout [UInt8]) throws -> Void
  ) -> VectorExpression {
    VectorExpression(type, isConstant: operands.allSatisfy(\.isConstant)) { batch in
      let (references, arena) = (try FixedVector(.long, count: batch.count), StringArena())
      let target = references.pointer(UInt64.self)
      var (bytes, checkedBytes) = ([UInt8](), 1 << 20)
      try RowOperands.forEach(operands, batch) { arguments in
        guard !arguments.hasNull else { return target[arguments.row] = 0 }
        bytes.removeAll(keepingCapacity: true)
        try body(arguments, &bytes)
        if arena.used + bytes.count > checkedBytes {
          checkedBytes = 2 * (arena.used + bytes.count)
          try BufferPool.checkRoom(bytes: checkedBytes)
        }
        target[arguments.row] = try bytes.withUnsafeBufferPointer {
          try $0.isEmpty ? StringReference.emptyText : arena.add($0)
        }.bits
      }
      return StringVector(.string, references: references, arena: arena)
    }
  }

  /// A function of any values, null too. Where strings take part, it runs once for each distinct row of operands.
  static func scalars(
    _ operands: [VectorExpression], _ type: DataType, _ body: @escaping ([Scalar]) throws -> Scalar
  ) -> VectorExpression {
    let hasStrings = type.form == .text || operands.contains { $0.type.form == .text }
    return VectorExpression(type, isConstant: operands.allSatisfy(\.isConstant)) { batch in
      let sources = try operands.map { try $0.compact(batch) }
      let varying = sources.indices.filter { sources[$0].count == batch.count }
      let grouping =
        hasStrings && batch.count > 16 && !varying.isEmpty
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
      guard let ids = grouping?.ids else { return try results.repeatedRuns([0, batch.count]) }
      return try results.gather(UnsafeBufferPointer(start: ids.pointer(Int32.self), count: ids.count).map { Int($0) })
    }
  }
}
