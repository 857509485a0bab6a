import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// A column of the table that JSON objects make.
struct JSONColumn {
  let name: String
  let values: Vector
  private let type: ElementType
  private let scale: Int
  /// A row has a list of values.
  private let isArray: Bool
  private let pattern: TemporalPattern?
  /// Nil for a type that was found in the values, and so holds them all.
  private var losses: Losses?
  /// The names of all columns of a schema, against which other keys are checked; nil to skip all other keys.
  private var siblings: Set<String>?

  private final class Losses {
    var byKind: [Loss?] = CellLoss.allCases.map { _ in nil }
  }

  /// - Throws: `.type` for an unknown type.
  init(_ name: String, typeName: String, format: String = "") throws {
    guard let (type, scale, isArray) = TypeDesignator.read(named: typeName), type.category != .other else {
      throw KernelError.type("column `\(name)` of the schema has the type '\(typeName)', which no JSON can be read as")
    }
    self.name = name
    (self.type, self.scale, self.isArray) = (type, scale, isArray)
    // Array vectors hold no texts: their lists make a tuple.
    values =
      try isArray && !type.isLiteral
      ? ArrayVector(type, scale: scale) : Vector.empty(isArray ? .any : type, scale: scale)
    pattern = format.isEmpty ? nil : try TemporalPattern(format, for: type)
  }

  /// The columns that a table of `name`, `type` and maybe `format` describes.
  /// - Parameter checksKeys: false if a key in another case is meant to be another key.
  static func read(_ schema: Table, checksKeys: Bool = true) throws -> [JSONColumn] {
    let rows = schema.snapshot
    guard let names = rows.columnIndex("name"), let types = rows.columnIndex("type") else {
      throw KernelError.value("the schema must have the columns `name` and `type`")
    }
    let formats = rows.columnIndex("format").map { rows.columns[$0] }
    let all: Set<String> = Set((0..<rows.rowCount).map { rows.columns[names].text(at: $0) })
    return try (0..<rows.rowCount).mapRows { row in
      var column = try JSONColumn(
        rows.columns[names].text(at: row), typeName: rows.columns[types].text(at: row),
        format: formats?.text(at: row) ?? "")
      if !column.type.isLiteral { column.losses = Losses() }
      if checksKeys { column.siblings = all }
      return column
    }
  }

  /// The values of a column for some objects.
  enum Part {
    case converted(Vector)
    /// These are converted one by one, because a value may not fit.
    case parsed([JSONValue])
  }

  /// Reads the member of each object. Several threads may call it at once.
  func part(of objects: [Int], in tape: JSONTape, isExact: Bool) throws -> Part {
    var members: [Int] = tape.members(named: name, of: objects, isExact: isExact)
    for key in siblings != nil && members.contains(-1) ? tape.distinctNames(of: objects) : [] where resembles(key) {
      let others: [Int] = tape.members(named: key, of: objects, isExact: true)
      for row in members.indices where members[row] < 0 && others[row] >= 0 {
        try Misspelling.requireSameLetters(key: key, column: name)
        members[row] = others[row]
      }
    }
    if pattern == nil, values.storage != .any, Shortcut.largeKernels.isOn,
      let part = try isArray ? tape.lists(members, as: type) : tape.column(members, as: type)
    {
      return .converted(part)
    }
    return .parsed(try members.indices.mapRows { tape.value(at: members[$0]) })
  }

  /// Adds the rows of a part, and returns whether all values fitted.
  func append(_ part: Part) throws -> Bool {
    switch part {
    case .converted(let vector):
      try values.append(contentsOf: vector)
      return true
    case .parsed(let members): return try members.indices.filterRows { try !add(members[$0]) }.isEmpty
    }
  }

  /// Adds a row for each object.
  /// - Returns: whether all values fitted.
  static func fill(_ columns: [JSONColumn], _ objects: [[JSONValue.Member]], isExact: Bool) throws -> Bool {
    var fits = true
    for (row, members) in objects.enumerated() {
      try Interruption.check(atRow: row)
      for column in columns where try !column.add(members, isExact: isExact) { fits = false }
    }
    return fits
  }

  /// Reports the values that the types of a schema have not kept.
  static func reportLosses(_ columns: [JSONColumn], _ call: borrowing Call) throws {
    for column in columns {
      for case let loss? in column.losses?.byKind ?? [] {
        try loss.throwIfRefused()
        try call.report(loss)
      }
    }
  }

  /// A column for each name in `objects`, in the order in which they come: INT, LONG or DOUBLE for numbers, BOOL, else
  /// STRING; for arrays a column of lists of such a type. Where some values are arrays and others are not, and for
  /// objects, the column holds their JSON.
  static func find(_ objects: ArraySlice<[JSONValue.Member]>, isExact: Bool) throws -> [JSONColumn] {
    var names: [String] = []
    var types: [String: ElementType] = [:]
    var arrays: Set<String> = []
    var scalars: Set<String> = []
    var places: [String: String] = [:]
    var precise: Set<String> = []
    for member in objects.joined() {
      let key = isExact ? member.name : member.name.lowercased()
      if places.updateValue(places[key] ?? member.name, forKey: key) == nil { names.append(key) }
      var values = [member.value]
      if case .array(let elements) = member.value {
        arrays.insert(key)
        values = elements
      } else if !member.value.isNull {
        scalars.insert(key)
      }
      if values.contains(where: isPrecise) { precise.insert(key) }
      for type in values.compactMap(type) { types[key] = types[key].map { joined($0, type) } ?? type }
    }
    return try names.map {
      let isMixed = arrays.contains($0) && scalars.contains($0)
      let type = isMixed || types[$0] == .double && precise.contains($0) ? .string : types[$0] ?? .string
      return try JSONColumn(places[$0] ?? $0, typeName: type.name + (arrays.contains($0) && !isMixed ? "[]" : ""))
    }
  }

  private static func type(of value: JSONValue) -> ElementType? {
    switch value {
    case .null: return nil
    case .bool: return .bool
    case .number(let digits):
      if Int32(digits) != nil { return .int }
      return Int64(digits) == nil ? .double : .long
    default: return .string
    }
  }

  /// Whether the value is a whole number that a DOUBLE would round.
  private static func isPrecise(_ value: JSONValue) -> Bool {
    guard case .number(let digits) = value, let whole = Int64(digits) else { return false }
    return Double(exactly: whole) == nil
  }

  private static func joined(_ left: ElementType, _ right: ElementType) -> ElementType {
    if left == right { return left }
    let numbers: [ElementType] = [.int, .long, .double]
    guard let first = numbers.firstIndex(of: left), let second = numbers.firstIndex(of: right) else { return .string }
    return numbers[max(first, second)]
  }

  /// Adds the member of that name; null when the object has none or it does not read as the type.
  /// - Returns: whether the column, if its type was found, holds the value as it is.
  private func add(_ members: [JSONValue.Member], isExact: Bool) throws -> Bool {
    let wanted = isExact ? name : name.lowercased()
    if let own = members.last(where: { (isExact ? $0.name : $0.name.lowercased()) == wanted }) {
      return try add(own.value)
    }
    guard let other = members.last(where: { resembles($0.name) }) else { return try add(.null) }
    try Misspelling.requireSameLetters(key: other.name, column: name)
    return try add(other.value)
  }

  /// Whether a key names no column of the schema, and is probably meant for this one.
  private func resembles(_ key: String) -> Bool {
    guard let siblings, !siblings.contains(key), Misspelling.isLikely(key, of: name) else { return false }
    return !siblings.contains { $0 != name && $0.lowercased() == key.lowercased() }
  }

  private func add(_ value: JSONValue) throws -> Bool {
    guard isArray else {
      try values.append(try cell(value))
      return fits(value)
    }
    guard case .array(let elements) = value else {
      if !value.isNull { count(.nulled, value) }
      try values.append(.void)
      return value.isNull
    }
    let list = try Vector.empty(type, capacity: elements.count, scale: scale)
    for element in elements { try list.append(try cell(element)) }
    try values.append(.vector(list))
    return elements.allSatisfy(fits)
  }

  private func fits(_ value: JSONValue) -> Bool {
    type == .string || !(type == .double && JSONColumn.isPrecise(value))
      && JSONColumn.type(of: value).map { JSONColumn.joined($0, type) == type } ?? true
  }

  private func cell(_ value: JSONValue) throws -> Cell {
    let cell: Cell = try converted(value)
    guard losses != nil, !value.isNull else { return cell }
    guard var text = value.text ?? value.number else {
      if cell.isNull { count(.nulled, value) }
      return cell
    }
    let isNull: Bool = cell.isNull
    // A cast reads only the digits that a string begins with, and an integer has no exponent.
    let isCut: Bool =
      type.isFloating
      ? value.number == nil && Double(text.filter { $0 != " " }) == nil
      : type.category == .integral && type != .char && text.utf8.contains { $0 > 57 || $0 == UInt8(ascii: ",") }
    let loss: CellLoss? =
      try isCut && !isNull
      ? text.withUTF8 { Loss.dropsDigits(of: $0, as: type) } ? .unfit : .cut
      : text.withUTF8 { try CellLoss($0, isNull: isNull, as: type, scale: scale, pattern: pattern) }
    if let loss { count(loss, value) }
    return cell
  }

  @inline(never)
  private func count(_ kind: CellLoss, _ value: JSONValue) {
    guard let losses else { return }
    if losses.byKind[kind.rawValue] == nil {
      let example: String = "\(Loss.quoted(value.text ?? StandardJSON.text(of: value))) in object \(values.count + 1)"
      losses.byKind[kind.rawValue] = kind.loss(count: 0, column: name, type: type, example: example)
    }
    losses.byKind[kind.rawValue]?.count += 1
  }

  private func converted(_ value: JSONValue) throws -> Cell {
    switch value {
    case .string(let text) where pattern != nil:
      var text = text
      guard let pattern, let moment = text.withUTF8({ pattern.parse($0) }) else { return .null(type) }
      return .integer(try TemporalConversion.convert(moment, from: pattern.type, to: type), type)
    case .array(let parts) where (type == .complex || type == .point) && parts.count == 2:
      let bits: [UInt64] = parts.map { (($0.number ?? $0.text).flatMap { Double($0) } ?? .null).bitPattern }
      return .wide(Wide(low: bits[0], high: bits[1]), type)
    case .object where type.isTemporal:
      guard let ticks = value.member("ticks")?.number.flatMap({ Int($0) }) else { return .null(type) }
      return try Cell.long(ticks).cast(to: type)
    case .string(let text), .number(let text):
      return type == .char && text.utf8.count > 1 && Int8(text) == nil
        ? .null(type) : try ScalarParser.parse(text, as: type, scale: scale)
    case .bool(let flag):
      return type.isLiteral ? .literal(flag ? "true" : "false", type) : try Cell.bool(flag).cast(to: type)
    case .array, .object: return type.isLiteral ? .literal(StandardJSON.text(of: value), type) : .null(type)
    case .null: return .null(type)
    }
  }
}
