import WeirAnalytics
import WeirEditor
import WeirHost
import WeirServer
import WeirWire

/// The schema of a supertable or a normal table, from the answer to `describe`.
struct CopiedTable {
  struct Column {
    let name: String
    let type: RestType
    /// Such as `INT UNSIGNED` or `DECIMAL(10, 2)`.
    let typeName: String
    var length: Int
    let isSecondKey: Bool

    var quoted: String { "`\(name)`" }
    var hasLength: Bool { [.varchar, .nchar, .varbinary, .geometry].contains(type) }
    /// The item that reads it. Ticks need no time zone.
    var item: String { type == .timestamp ? "cast(\(quoted) as bigint)" : quoted }
    var declaration: String {
      "\(quoted) \(typeName)\(hasLength ? "(\(length))" : "")\(isSecondKey ? " PRIMARY KEY" : "")"
    }

    func literal(_ value: JSONValue) throws -> String {
      if case .object = value { return SQLValues.quoted(value.serialized) }
      return try RestClient.literals([value], of: [type])
    }

    /// Whether two values are equal. Servers differ in the digits of reals, and in the order of a JSON tag's members.
    func areEqual(_ first: JSONValue, _ second: JSONValue) -> Bool {
      switch (first, second, type) {
      case (.number(let one), .number(let other), .float): Float(one) == Float(other)
      case (.number(let one), .number(let other), .double), (.number(let one), .number(let other), .json):
        Double(one) == Double(other)
      case (.object, _, _), (_, .object, _):
        (first.memberNames + second.memberNames).allSatisfy {
          areEqual(first.member($0) ?? .null, second.member($0) ?? .null)
        }
      default: first.scalarText == second.scalarText
      }
    }
  }

  let name: String
  var columns: [Column] = []
  var tags: [Column] = []
  var comment: String?

  static func canQuote(_ name: String) -> Bool {
    !name.isEmpty && !name.utf8.contains { $0 < 32 || $0 == UInt8(ascii: "`") }
  }

  /// - Throws: `.io` for an unknown type, or a table without a timestamp.
  init(_ name: String, describedBy rows: [[JSONValue]]) throws {
    self.name = name
    for row in rows {
      guard row.count >= 4, let field = row[0].text, let typeName = row[1].text,
        let length = row[2].number.flatMap({ Int32($0) }), let type = Self.type(named: typeName)
      else { throw KernelError(.io, "`\(name)` has a column of an unknown type: \(JSONValue.array(row).serialized)") }
      let note: String = row[3].text ?? ""
      let column = Column(
        name: field, type: type, typeName: type == .varchar ? type.name : typeName, length: max(1, Int(length)),
        isSecondKey: columns.count == 1 && note.hasSuffix("KEY"))
      if note == "TAG" { tags.append(column) } else { columns.append(column) }
    }
    guard columns.first?.type == .timestamp else { throw KernelError(.io, "`\(name)` has no timestamps") }
  }

  private static func type(named name: String) -> RestType? {
    if name.hasPrefix("DECIMAL("), name.dropFirst(8).drop(while: "0123456789, ".contains) == ")" { return .decimal }
    return name == "BINARY" ? .varchar : RestType(named: name)
  }

  /// The columns that order the rows of one table, and tell them apart.
  var keys: [Column] { [columns[0]] + columns.filter(\.isSecondKey) }

  /// The number of rows to ask for at once: about 32 MB at most, if all strings have their greatest length.
  var pageLength: Int {
    let rowBytes: Int = columns.reduce(0) { $0 + 100 + ($1.type == .nchar ? 4 : 1) * $1.length }
    return min(20_000, max(1, (32 << 20) / rowBytes))
  }

  func declaration(in database: CopiedDatabase) -> String {
    func list(_ columns: [Column]) -> String { "(" + columns.map(\.declaration).joined(separator: ", ") + ")" }
    let head: String = "create table \(database.path(name)) \(list(columns))"
    return head + (tags.isEmpty ? "" : " tags " + list(tags))
      + (comment.map { " comment " + SQLValues.quoted($0) } ?? "")
  }

  /// The first column or tag that another table lacks, or has with another type or role. Lengths may differ.
  func firstMisfit(in other: CopiedTable) -> Column? {
    guard keys.map(\.name) == other.keys.map(\.name), tags.isEmpty == other.tags.isEmpty else { return keys.last }
    func misfit(_ own: [Column], _ others: [Column]) -> Column? {
      own.first { column in !others.contains { $0.name == column.name && $0.typeName == column.typeName } }
    }
    return misfit(columns, other.columns) ?? misfit(tags, other.tags)
  }
}
