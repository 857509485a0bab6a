import WeirRuntime
import WeirTables

/// Made-up rows for expressions whose type is to be known before the first real row. Some functions, such as
/// regressions, refuse columns without rows. Only built-in functions may see these rows: see `withoutUserFunctions`.
enum TrialRows {
  static let count = 12

  /// Columns of the given types, with `count` rows that are positive, not sorted and not all equal.
  static func columns(like models: [Vector], count: Int = count) throws -> [Vector] {
    try models.enumerated().map { try column(like: $1, number: $0, count: count) }
  }

  private static func column(like model: Vector, number: Int, count: Int) throws -> Vector {
    guard let lists = model as? ArrayVector else { return try values(like: model, number: number, count: count) }
    let width = 3
    let values = try values(like: lists.values, number: number, count: count * width)
    return ArrayVector(offsets: (0...count).map { $0 * width }, values: values)
  }

  private static func values(like model: Vector, number: Int, count: Int) throws -> Vector {
    let column = try model.emptyLike(capacity: count)
    for row in 0..<count {
      // The squares keep columns from being multiples of each other.
      let value = 1 + (row * (number + 3) + row * row) % 11
      switch model.storage {
      case .int8 where model.type == .bool: try column.append(.bool(value % 2 == 0))
      case .int32 where model.type.isTemporal, .int64 where model.type.isTemporal:
        try column.append(.integer(Int64(value), model.type))
      case .int8, .int16, .int32, .int64, .float, .double: try column.append(.int(value))
      case .string, .symbol: try column.append(.string("A\(value)"))
      default: try column.append(.null(model.type, scale: model.scale))
      }
    }
    return column
  }

  /// Tries an expression on two kinds of rows.
  /// - Returns: the first result; nil when only real rows can tell whether the expression is valid, because the trials
  ///   fail for different reasons.
  /// - Throws: the error of the first trial, when it does not depend on the rows.
  static func result<Result>(
    _ first: () throws -> Result, or second: () throws -> Result
  ) throws -> Result? {
    do { return try first() } catch {
      let error = ScriptError(error, at: .none)
      do { return try second() } catch let other {
        guard error.mayDependOnRows, ScriptError(other, at: .none).text != error.text else { throw error }
        return nil
      }
    }
  }
}

extension ScriptError {
  fileprivate var mayDependOnRows: Bool { kind == .value || kind == .shape || kind == .range }
}
