import WeirHost
import WeirTables

/// Rows of a query, column by column, in the form in which values are computed with.
struct RowBatch {
  /// Vectors of LONG, DOUBLE or STRING, of `count` elements.
  var columns: [Vector]
  var count: Int
  /// The instant of the statement, in ticks.
  var now: Int64

  init(_ columns: [Vector], count: Int, now: Int64) {
    self.columns = columns
    self.count = count
    self.now = now
  }

  /// Some consecutive rows. Columns that were not read stay empty.
  func slice(_ rows: Range<Int>) -> RowBatch {
    let parts: [Vector] = columns.map { $0.count == count ? $0.slice(rows.lowerBound, rows.count) : $0 }
    return RowBatch(parts, count: rows.count, now: now)
  }
}

/// An expression whose names are bound to the columns of a batch.
struct VectorExpression {
  /// What the elements are; they lie in the vector as `type.form` says.
  private(set) var type: DataType
  /// The only part of the type that may change without the values.
  var reply: ReplyType? {
    get { type.reply }
    set { type.reply = newValue }
  }
  /// Whether it reads no column: all its elements are equal.
  let isConstant: Bool
  /// The value that is written there, or that a variable or query has given; nil for a computed one.
  private(set) var known: Scalar?
  /// The column of the batch that it is; nil for a computed one.
  private(set) var column: Int?
  /// `NULL` as it is written, which takes any type.
  var isNull: Bool { known == .null }
  /// Whether it is a `NULL` as it is written, also where a subquery has selected it. A union gives it a type.
  var isUntyped = false
  /// Whether it is a DATETIME that a subquery has returned.
  var wasDatetime: Bool = false
  /// For a time that no column of this precision can hold: a tick beyond all rows. It can only be compared.
  private(set) var farTick: Int64?
  /// Gives a vector of as many elements as the batch has rows.
  let values: (RowBatch) throws -> Vector
  /// Gives the values of a condition as BOOL, where it is computed in that form.
  private var ownFlags: ((RowBatch) throws -> Vector)?

  init(_ type: DataType, isConstant: Bool = false, _ values: @escaping (RowBatch) throws -> Vector) {
    self.type = type
    self.isConstant = isConstant
    self.values = values
  }

  /// An expression that reads nothing but its operands.
  init(_ type: DataType, of operands: [VectorExpression], _ values: @escaping (RowBatch) throws -> Vector) {
    self.init(type, isConstant: operands.allSatisfy(\.isConstant), values)
  }

  static func constant(_ value: Scalar, _ type: DataType) -> VectorExpression {
    var expression = VectorExpression(type, of: []) { try Vector.repeating(value, type.form, count: $0.count) }
    expression.known = value
    return expression
  }

  static var untypedNull: VectorExpression {
    var expression = constant(.null, .bigint)
    expression.isUntyped = true
    return expression
  }

  /// See `farTick`.
  static func farTime(_ tick: Int64) -> VectorExpression {
    var expression = VectorExpression(.timestamp, isConstant: true) { _ in throw KernelError.timeOutOfRange }
    expression.farTick = tick
    return expression
  }

  static func column(_ index: Int, _ type: DataType) -> VectorExpression {
    var expression = VectorExpression(type) { batch in
      // `scalar` computes without columns.
      guard index < batch.columns.count else { throw KernelError.value("a constant is needed here, not a column; a string needs quotes") }
      return batch.columns[index]
    }
    expression.column = index
    return expression
  }

  /// A condition whose function gives a vector of BOOL.
  static func condition(of operands: [Self], _ flags: @escaping (RowBatch) throws -> Vector) -> VectorExpression {
    var expression = VectorExpression(.bool, of: operands) { try flags($0).cast(to: .long) }
    expression.ownFlags = flags
    return expression
  }

  /// A function of the whole vector.
  func mapped(to type: DataType, _ body: @escaping (Vector) throws -> Vector) -> VectorExpression {
    VectorExpression(type, isConstant: isConstant) { [values] in try body(try values($0)) }
  }

  /// The value of a constant expression.
  func scalar(now: Int64) throws -> Scalar { Scalar(try values(RowBatch([], count: 1, now: now)), at: 0, type.form) }

  /// The value of an argument that has to be a constant string.
  /// - Throws: `.type` with the message for any other.
  func constantText(_ message: String) throws -> String {
    guard isConstant, let text = try scalar(now: 0).letters else { throw KernelError.type(message) }
    return text
  }

  /// The values, of which a known one stands for all rows.
  func compact(_ batch: RowBatch) throws -> Vector {
    try values(known == nil ? batch : RowBatch([], count: min(1, batch.count), now: batch.now))
  }

  /// The values of a batch, computed block by block where there are several threads.
  /// - Parameter threads: serial ones unless the expression goes row by row, and shares no state.
  func values(_ batch: RowBatch, on threads: any Threads) throws -> Vector {
    guard threads.parallelism > 1, column == nil, !isConstant, batch.count > 0 else { return try values(batch) }
    // Functions of strings run once for each distinct string of a block, so blocks are large.
    let blocks = RowBlocks(rowCount: batch.count, blockRows: 4 * RowBlocks.defaultBlockRows, threads)
    return try blocks.column { try values(batch.slice($0)) }
  }

  /// The values of a condition as BOOL.
  func flags(_ batch: RowBatch) throws -> Vector {
    try ownFlags?(batch)
      ?? values(batch).transformed(to: .bool) { (value: Int64) -> Int8 in value.isNull ? .null : value == 0 ? 0 : 1 }
  }

  /// The rows for which a condition holds.
  func trueRows(in batch: RowBatch) throws -> [Int] { try flags(batch).trueRows }

  /// The same values in another form: texts as the numbers they begin with, or as times.
  func converted(to type: DataType, _ clock: SeriesClock) -> VectorExpression {
    let (from, to) = (self.type.form, type.form)
    if isNull { return .constant(.null, type) }
    if let converted = convertedFromSession(to: type, clock) { return converted }
    if let known { return .constant(known.converted(to: to, clock), type) }
    switch (from.stored.element, to) {
    case (_, from), (.long, .integer), (.long, .time): return VectorExpression(type, isConstant: isConstant, values)
    case (.long, .unsigned): return mapped(to: type) { try $0.widened(to: .decimal128) }
    case (.decimal128, .integer) where from == .unsigned: return narrowed(to: type)
    case (.decimal128, .real): return mapped(to: type) { try $0.reals() }
    case (.long, .real), (_, .text):
      return mapped(to: type) { try $0.cast(to: to.stored.element) }
    case (.long, .boolean): return .condition(of: [self], flags)
    case (.double, .boolean): return .condition(.notEqual, self, .constant(.real(0), .double))
    case (.double, .integer), (.double, .time):
      return mapped(to: type) { values in
        try values.transformed(to: .long) { (value: Double) in value.isNull ? Int64.null : TextNumber.whole(value) }
      }
    case (.string, .real): return .reals([self], type) { TextNumber.leading($0.text(0)) }
    case (.string, .integer):
      return .integers([self], type) { max(-.max, Int64(clamping: TextNumber.leadingWhole($0.text(0)))) }
    case (.string, .time): return .integers([self], type) { clock.ticks(ofMoment: $0.text(0)) ?? .null }
    case (.string, .boolean):
      return .integers([self], type) { row in
        row.text(0).elementsEqual("true".utf8) { $0 | 32 == $1 } || TextNumber.leading(row.text(0)) != 0 ? 1 : 0
      }
    default: return .scalars([self], type) { $0[0].converted(to: to, clock) }
    }
  }
}
