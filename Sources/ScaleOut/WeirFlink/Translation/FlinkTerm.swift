import WeirFlinkInput
import WeirQueries
import WeirRuntime
import WeirTables

/// An expression in Flink's SQL, with the type that its value has in Weir.
struct FlinkTerm {
  /// A name, a constant, a call, or an operation in parentheses.
  var sql: String
  var type: ElementType
  var isNullable = true
  /// The value of a constant.
  var constant: AggregationPlan.Literal.Value?
  /// For a sum or product of integers: its wrapped value, and the conditions under which that is not Weir's null.
  var wrapped: (sql: String, conditions: [String])?

  /// Stands for an expression that was refused. Operations on it are not refused a second time.
  static var refused: FlinkTerm { FlinkTerm(sql: "", type: .void) }
  var isRefused: Bool { sql.isEmpty }
  var isNull: Bool { if case .null? = constant { true } else { false } }
  var isNumber: Bool { type.isIntegerLike || type.isFloating }
  /// The text in a comparison, where a whole number needs no cast.
  var comparedSQL: String { if type != .bool, case .integer(let number)? = constant { "\(number)" } else { sql } }

  static func null(_ type: ElementType) -> FlinkTerm {
    FlinkTerm(
      sql: "CAST(NULL AS \(FlinkSQL.type(type) ?? "BIGINT"))", type: type == .void ? .long : type, constant: .null)
  }

  static func condition(_ sql: String, isNullable: Bool) -> FlinkTerm {
    FlinkTerm(sql: sql, type: .bool, isNullable: isNullable)
  }

  /// The value in another type that holds it, or with the wrap-around of a narrower integer.
  func cast(to target: ElementType) -> FlinkTerm {
    if isRefused { return self }
    if isNull { return .null(target) }
    if target.isFloating, case .integer(let number)? = constant {
      return FlinkTerm(.init(.real(Double(number)), .double)).cast(to: target)
    }
    // Flink's planner would not round a constant.
    if target == .float, case .real(let number)? = constant {
      return FlinkTerm(.init(.real(Double(Float(number))), .float))
    }
    var result = FlinkTerm(sql: sql, type: target, isNullable: isNullable)
    if target == .float, type != .float {
      result.sql = "CAST(CAST(\(sql) AS FLOAT) AS DOUBLE)"
    } else if let name = FlinkSQL.type(target), name != FlinkSQL.type(type) {
      result.sql = "CAST(\(sql) AS \(name))"
    } else {
      result.constant = constant
    }
    return result
  }

  /// The value of a time in the units of another type, rounded down.
  func inUnits(of target: ElementType) -> FlinkTerm {
    let (own, other) = (type.unitMilliseconds, target.unitMilliseconds)
    let ratio = max(own, other) / min(own, other)
    let text = own >= other ? FlinkSQL.product(sql, ratio) : FlinkTerm.floorQuotient(sql, "\(ratio)")
    return FlinkTerm(sql: text, type: target, isNullable: isNullable)
  }

  /// The remainder with the sign of the divisor. That of `MOD` has the sign of the dividend.
  static func floorRemainder(_ value: String, _ divisor: String) -> String {
    "(MOD(\(value), \(divisor)) + CASE WHEN \(roundsUp(value, divisor)) THEN \(divisor) ELSE 0 END)"
  }

  /// A form of `floorRemainder` that names the value once. It may overflow for a divisor beyond ±2^62.
  static func shortRemainder(_ value: String, _ divisor: String) -> String {
    "MOD(MOD(\(value), \(divisor)) + \(divisor), \(divisor))"
  }

  /// A shorter form of `floorQuotient`. It may overflow at the ends of LONG.
  static func shortQuotient(_ value: String, _ divisor: String) -> String {
    "((\(value) - \(shortRemainder(value, divisor))) / \(divisor))"
  }

  /// Whether twice the value of an integer is known to be a LONG.
  var canBeDoubled: Bool {
    if case .integer(let number)? = constant { number.magnitude < 1 << 62 } else { type != .long }
  }

  static func floorQuotient(_ value: String, _ divisor: String) -> String {
    "(\(value) / \(divisor) - CASE WHEN \(roundsUp(value, divisor)) THEN 1 ELSE 0 END)"
  }

  /// The condition that Flink's division, which rounds to zero, gives more than the floor. Only then are the remainder
  /// and the divisor added: they have opposite signs, so the sum cannot overflow.
  private static func roundsUp(_ value: String, _ divisor: String) -> String {
    "SIGN(MOD(\(value), \(divisor))) * SIGN(\(divisor)) < 0"
  }

  /// The text of a key. Flink hashes and sorts the bits of a number, so -0.0 would differ from 0.0.
  var keySQL: String {
    type.isFloating && constant == nil ? "CASE WHEN ABS(\(sql)) = 0E0 THEN 0E0 ELSE \(sql) END" : sql
  }

  var isFloatingZero: Bool { if case .real(let number)? = constant { number == 0 } else { false } }

  /// The absolute value, for a comparison with zero. Flink looks several equal values up in a set of bit patterns.
  var magnitude: FlinkTerm { FlinkTerm(sql: "ABS(\(sql))", type: type, isNullable: isNullable) }
}

extension FlinkTerm {
  /// - Precondition: `FlinkSQL.type` knows the type, or the value is null.
  init(_ literal: AggregationPlan.Literal) {
    self.init(sql: "", type: literal.type, isNullable: false, constant: literal.value)
    switch literal.value {
    case .null: self = .null(literal.type)
    case .text(let text): sql = FlinkSQL.string(text)
    case .real(let number): sql = FlinkSQL.real(number)
    case .integer(let number) where type == .bool: sql = number == 0 ? "FALSE" : "TRUE"
    case .integer(let number):
      // A small number alone is an INT.
      sql =
        type == .int || Int32(exactly: number) == nil ? "\(number)" : "CAST(\(number) AS \(FlinkSQL.type(type) ?? ""))"
    }
  }
}
