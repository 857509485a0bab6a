import WeirRuntime
import WeirSyntax
import WeirTables

/// A statement with a `?` for each parameter.
///
///     let statement = try PreparedStatement("select * from d.t where v > ?", in: session)
///     try statement.binding([values], in: session) { try session.run($0, name: "statement") }
///
/// Each `?` becomes a name, so no value is ever parsed. An insert takes columns of values: see `PreparedInsert`.
package struct PreparedStatement {
  /// The text before, between and after the parameters.
  private let pieces: [String]
  /// Nil for other statements than `insert … values` on time-series tables.
  package private(set) var insert: PreparedInsert?
  /// The last statement, if that is a query.
  private var query: SelectStatement?

  package var parameterCount: Int { pieces.count - 1 }
  package var text: String { pieces.joined(separator: "?") }

  private static let parametersMax = 1 << 16

  /// - Throws: `.syntax`; `.unsupported` for parameters in a definition, or inside the values of an insert.
  package init(_ text: String, in session: SessionContext) throws {
    pieces = Self.split(text)
    guard parameterCount <= Self.parametersMax else {
      throw KernelError.range("a statement has \(Self.parametersMax) parameters at most")
    }
    let source = session.addSource(joined(with: Self.name), name: "statement", reading: .request)
    let parsed = parseUnit(source, options: session.parserOptions())
    if let error = parsed.diagnostics.first { throw ScriptError(error, in: source) }
    guard parameterCount == 0 || !parsed.unit.statements.contains(where: Self.isDefinition) else {
      throw KernelError.unsupported("`create`, `alter`, `drop` and `use` take no parameters")
    }
    if case .expression(let expression)? = parsed.unit.statements.last?.kind, case .select(let query) = expression.kind
    {
      self.query = query
    }
    guard parameterCount > 0, parsed.unit.statements.count == 1,
      case .insert(let statement) = parsed.unit.statements[0].kind, case .values = statement.targets[0].rows
    else { return }
    insert = try PreparedInsert(statement, parameterCount: parameterCount)
  }

  /// Whether a statement would take the name of a parameter for that of a table, column or database.
  private static func isDefinition(_ statement: Statement) -> Bool {
    switch statement.kind {
    case .createTable, .createSubtables, .createDatabase, .createStream, .createNamed, .alterTable, .drop, .use: true
    default: false
    }
  }

  private static func name(_ index: Int) -> String { ParameterLiterals.preparedPrefix + String(index) }

  private func joined(with operand: (Int) -> String) -> String {
    pieces.dropFirst().enumerated().reduce(into: pieces[0]) { text, next in
      // `limit?` needs a blank, and `d.?` must not have one.
      if text.last?.isLetter == true || text.last?.isNumber == true { text += " " }
      text += operand(next.offset) + (next.element.first?.isLetter == true ? " " : "") + next.element
    }
  }

  /// Cuts a text at each `?` outside of quotes and comments.
  package static func split(_ text: String) -> [String] {
    let bytes = Array(text.utf8)
    var pieces: [String] = []
    var (start, index) = (0, 0)
    func isAt(_ word: String) -> Bool { bytes[index...].starts(with: word.utf8) }
    while index < bytes.count {
      if let (opening, closing) = enclosures.first(where: { isAt($0.opening) }) {
        index += opening.utf8.count
        let hasEscapes = opening == "'" || opening == "\""
        while index < bytes.count, !isAt(closing) { index += hasEscapes && isAt("\\") ? 2 : 1 }
        index += closing.utf8.count
        continue
      }
      if isAt("?") {
        pieces.append(String(decoding: bytes[start..<index], as: UTF8.self))
        start = index + 1
      }
      index += 1
    }
    return pieces + [String(decoding: bytes[start...], as: UTF8.self)]
  }

  private static let enclosures: [(opening: String, closing: String)] = [
    ("'", "'"), ("\"", "\""), ("`", "`"), ("--", "\n"), ("//", "\n"), ("/*", "*/"),
  ]

  /// Calls `body` with the text to run, while variables of the session hold the parameters.
  /// - Parameters:
  ///   - values: a vector of one element for each parameter.
  ///   - typeCodes: TDengine's types of the numbers among them, which a query returns for `select ?`.
  /// - Throws: `.arguments` for another number of values.
  package func binding<Value>(
    _ values: [Vector], typeCodes: [Int?] = [], in session: SessionContext, _ body: (String) throws -> Value
  ) throws -> Value {
    guard values.count == parameterCount else { throw Self.wrongCount(values.count, parameterCount, "parameters") }
    guard values.allSatisfy({ $0.count == 1 }) else { throw KernelError.arguments("a query takes one row of values") }
    let items: [String: Bool] = boundItems(in: session)
    defer { for index in values.indices { session.globals.remove(Self.name(index)) } }
    let text = joined { index in
      // A variable cannot tell the empty string from null.
      if values[index].isNull(at: 0) { return "null" }
      if values[index].type == .string, values[index].text(at: 0).isEmpty { return "''" }
      session.globals.set(Self.name(index), values[index].cell(at: 0))
      let (name, code) = (Self.name(index), index < typeCodes.count ? typeCodes[index] : nil)
      guard let hasAlias = items[name], let type = code.flatMap({ Self.typeNames[$0] }) else { return name }
      return "cast(\(name) as \(type))" + (hasAlias ? "" : " as \(name)")
    }
    return try body(text)
  }

  /// The parameters that are whole items of the query, with whether the item has an alias. Empty for an ordinary
  /// query, which does not know TDengine's types.
  private func boundItems(in session: SessionContext) -> [String: Bool] {
    guard let query else { return [:] }
    var items: [String: Bool] = [:]
    for item in query.items where ParameterLiterals.isPrepared(item.expression.seriesName) {
      items[item.expression.seriesName?.text ?? ""] = !item.aliases.isEmpty
    }
    guard !items.isEmpty, SeriesSite.of(session).understands(query) else { return [:] }
    let scope: Scope = Scope(enclosing: nil, isTopLevel: true)
    return query.source.map { Lowerer(session: session).isTimeSeries($0, scope) } == false ? [:] : items
  }

  /// By their codes, the types of numbers that a variable does not keep.
  private static let typeNames: [Int: String] = [
    1: "bool", 2: "tinyint", 3: "smallint", 4: "int", 6: "float", 9: "timestamp", 11: "tinyint unsigned",
    12: "smallint unsigned", 13: "int unsigned", 14: "bigint unsigned",
  ]

  static func wrongCount(_ given: Int, _ wanted: Int, _ noun: String) -> KernelError {
    .arguments("the statement has \(wanted) \(noun), and \(given) are bound")
  }
}

/// The description of one parameter of an insert.
package struct ParameterField {
  /// The raw values are TDengine's.
  package enum Role: Int {
    case column = 1
    case tag = 2
    case tableName = 4
  }

  package let name: String
  package let role: Role
  package let typeCode: Int
  package let bytes: Int
  /// For a timestamp 0, 1 or 2 (ms, us, ns); for a decimal its digits.
  package let precision: Int
  package let scale: Int

  init(_ column: SeriesColumn, _ role: Role, _ time: TimePrecision) {
    let type = column.type
    name = column.name
    self.role = role
    typeCode = type.clientCode
    // A string has two bytes for its length.
    bytes = type.form != .text || type.kind == .json ? type.size : (type.kind == .nchar ? 4 : 1) * type.length + 2
    let unit = time == .milliseconds ? 0 : time == .microseconds ? 1 : 2
    precision = type.form == .time ? unit : type.isDecimal ? type.length : 0
    scale = if case .decimal(let scale) = type.kind { scale } else { 0 }
  }
}
