import WeirTables

/// Translates formulas of Excel into expressions over columns.
///
/// A cell stands for its column, a range of columns for the values of a row, and a range of rows for a window.
package struct SpreadsheetFormula {
  /// The cells with data, both ends included; columns are counted from 0.
  package struct Area {
    package let columns: ClosedRange<Int>
    package let rows: ClosedRange<Int>

    package init(columns: ClosedRange<Int>, rows: ClosedRange<Int>) { (self.columns, self.rows) = (columns, rows) }
  }

  private enum Token: Equatable {
    case number(String), text(String), name(String), cell(column: Int, row: Int), sign(String), blank(String)
  }

  private let area: Area
  private var tokens: [Token] = []
  private var next = 0
  private var depth = 0

  /// Excel itself allows 64.
  private static let depthMax = 64

  /// - Throws: `.value` for a formula that cannot be translated.
  package static func translated(_ formula: String, _ area: Area) throws -> String {
    var translator = SpreadsheetFormula(area: area)
    try translator.scan(formula.first == "=" ? formula.dropFirst() : formula[...])
    let result = try translator.expression()
    guard translator.next == translator.tokens.count else {
      throw KernelError.value("\"\(formula)\" has a bracket or comma too many")
    }
    return result
  }

  private init(area: Area) { self.area = area }

  /// The number of a column: A is 0, Z 25, AA 26; nil for other text.
  package static func column(_ letters: some StringProtocol) -> Int? {
    guard (1...3).contains(letters.utf8.count) else { return nil }
    var number = 0
    for byte in letters.uppercased().utf8 {
      guard byte >= 65, byte <= 90 else { return nil }
      number = number * 26 + Int(byte) - 64
    }
    return number - 1
  }

  // MARK: Tokens

  private mutating func scan(_ formula: Substring) throws {
    var rest = formula
    func take(_ isPart: (Character) -> Bool) -> String {
      let part = rest.prefix(while: isPart)
      rest = rest[part.endIndex...]
      return String(part)
    }
    while let character = rest.first {
      if character.isWhitespace {
        tokens.append(.blank(take(\.isWhitespace)))
      } else if character.isASCII, character.isNumber || character == "." {
        tokens.append(.number(take { $0.isASCII && ($0.isNumber || $0 == ".") }))
      } else if character == "\"" {
        rest = rest.dropFirst()
        tokens.append(.text(take { $0 != "\"" }))
        rest = rest.dropFirst()
      } else if character.isLetter || character == "$" {
        tokens.append(SpreadsheetFormula.word(take { $0.isLetter || $0.isNumber || "$._".contains($0) }))
      } else {
        let pair = String(rest.prefix(2))
        let sign = ["<>", "<=", ">="].contains(pair) ? pair : String(character)
        guard sign.count == 2 || "+-*/^&=<>(),:%".contains(character) else {
          throw KernelError.value("the sign \(sign) of \"\(formula)\" cannot be translated")
        }
        tokens.append(.sign(sign))
        rest = rest.dropFirst(sign.count)
      }
    }
  }

  /// A reference such as `$B$12`, or a name.
  private static func word(_ word: String) -> Token {
    let plain = word.filter { $0 != "$" }
    let letters = plain.prefix { $0.isLetter }
    guard let column = column(letters), let row = Int(plain[letters.endIndex...]), row > 0 else { return .name(plain) }
    return .cell(column: column, row: row)
  }

  private var current: Token? { next < tokens.count ? tokens[next] : nil }

  private mutating func skipBlanks() { while case .blank? = current { next += 1 } }

  private mutating func skip(_ sign: String) -> Bool {
    skipBlanks()
    guard current == .sign(sign) else { return false }
    next += 1
    return true
  }

  // MARK: Translation

  /// The quotient of integers has a fraction in Excel.
  private static let operators = [
    "+": "+", "-": "-", "*": "*", "/": "\\", "&": "+", "=": "==", "<>": "!=", "<": "<", ">": ">", "<=": "<=",
    ">=": ">=",
  ]

  /// Operands and operators up to a comma or closing bracket.
  private mutating func expression() throws -> String {
    var result = ""
    var needsOperand = false
    while let token = current {
      switch token {
      case .blank(let blank):
        result += blank
        next += 1
      case .sign(let sign) where SpreadsheetFormula.operators[sign] != nil:
        result += SpreadsheetFormula.operators[sign] ?? ""
        next += 1
        needsOperand = true
      case .sign(",") where !needsOperand, .sign(")") where !needsOperand: return result
      default:
        result += try power()
        needsOperand = false
      }
    }
    guard !needsOperand else { throw KernelError.value("the formula ends with an operator") }
    return result
  }

  /// An operand with its exponents.
  private mutating func power() throws -> String {
    var base = try operand()
    while skip("^") {
      skipBlanks()
      base = "pow(\(base), \(try operand()))"
    }
    return skip("%") ? "\(base)\\100" : base
  }

  private mutating func operand() throws -> String {
    depth += 1
    defer {
      next = min(next + 1, tokens.count)
      depth -= 1
    }
    guard depth <= SpreadsheetFormula.depthMax else { throw KernelError.value("the formula is nested too deeply") }
    switch current {
    case .number(let number)?: return number
    case .text(let text)?: return "\"\(text.map { $0 == "\\" ? "\\\\" : String($0) }.joined())\""
    case .cell(let column, let row)?: return try name(column, row)
    case .sign("(")?:
      next += 1
      let inner = try expression()
      return "(\(inner))"
    case .name(let name)?:
      if ["TRUE", "FALSE"].contains(name.uppercased()) { return name.lowercased() }
      next += 1
      guard skip("(") else { throw KernelError.value("`\(name)` is no cell and no function") }
      return try call(name.uppercased())
    default: throw KernelError.value("a cell, a number or a function is missing in the formula")
    }
  }

  /// The column of a cell within the data.
  private func name(_ column: Int, _ row: Int) throws -> String {
    guard area.columns.contains(column), area.rows.contains(row) else {
      throw KernelError.value("the formula has a cell outside of the data")
    }
    return "col\(column - area.columns.lowerBound)"
  }

  private static let aggregates = [
    "SUM": "sum", "AVERAGE": "avg", "COUNT": "count", "MAX": "max", "MIN": "min", "PRODUCT": "prod", "STDEV": "std",
    "STDEV.S": "std", "VAR": "var", "VAR.S": "var", "MEDIAN": "med",
  ]
  private static let functions = [
    "IF": "iif", "ABS": "abs", "SQRT": "sqrt", "EXP": "exp", "LN": "log", "ROUND": "round", "NOT": "not",
    "POWER": "pow", "MOD": "mod", "ISBLANK": "isNull",
  ]

  /// A function whose opening bracket has been read. Leaves the closing one to `operand`; at the end it may be missing.
  private mutating func call(_ function: String) throws -> String {
    if let aggregate = SpreadsheetFormula.aggregates[function] { return try window(aggregate) }
    var arguments = [try expression()]
    while skip(",") { arguments.append(try expression()) }
    if function == "AND" || function == "OR" {
      return "(" + arguments.map { "(\($0))" }.joined(separator: function == "AND" ? " && " : " || ") + ")"
    }
    guard let name = SpreadsheetFormula.functions[function] else {
      throw KernelError.value("the function \(function) cannot be translated")
    }
    return "\(name)(\(arguments.joined(separator: ",")))"
  }

  /// An aggregate: of a row, of a whole column, of a window that moves down a column, or of all rows so far.
  private mutating func window(_ aggregate: String) throws -> String {
    var columns: [String] = []
    var height = 1
    repeat {
      skipBlanks()
      guard case .cell(let column, let row)? = current, next + 1 < tokens.count, tokens[next + 1] == .sign(":") else {
        columns.append(try expression())
        continue
      }
      next += 2
      guard case .cell(let lastColumn, let lastRow)? = current, lastColumn >= column, lastRow >= row else {
        throw KernelError.value("a range must end with a cell below or to the right of its first one")
      }
      next += 1
      _ = try name(lastColumn, lastRow)
      columns += try (column...lastColumn).map { try name($0, row) }
      height = max(height, lastRow - row + 1)
    } while skip(",")
    guard columns.count > 1 else {
      if height == area.rows.count { return "\(aggregate)(\(columns[0]))" }
      return height == 1 ? "cum\(aggregate)(\(columns[0]))" : "m\(aggregate)(\(columns[0]), \(height))"
    }
    guard height == 1, aggregate != "med" else {
      let what = height == 1 ? "the median of a row" : "a range of several rows and columns"
      throw KernelError.value("\(what) cannot be translated")
    }
    return "row\(aggregate.prefix(1).uppercased())\(aggregate.dropFirst())(\(columns.joined(separator: ", ")))"
  }
}
