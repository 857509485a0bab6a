import WeirRuntime
import WeirSyntax
import WeirTables

// What a statement takes from the script is kept as vectors of one element: a variable under its name, the members of
// a vector under `name[]`, the type of an empty one under `name[0]`, and each text of its functions under `name()`.
// A setting of the configuration that the statement depends on is kept under `name=`.
extension JournalStatement {
  private static let (memberMark, emptyMark, functionMark) = ("[]", "[0]", "()")
  private static let settingMark = "="
  /// Longer vectors are no lists that a statement compares with: a column may have the name of any variable.
  private static let membersMax = 10_000

  /// The variables, functions and classes that the text of a statement names.
  static func scriptValues(
    of text: String, _ variables: CapturedVariables, in session: SessionContext
  ) throws -> [(name: String, value: Vector)] {
    var values: [(name: String, value: Vector)] = []
    for (name, value) in variables.sorted(by: { $0.key < $1.key }) {
      if value.cell.isScalar, value.cell.function == nil {
        values.append((name, try single(value.cell)))
      } else if let members = value.cell.vector ?? value.cell.set?.elements {
        values += try parts(of: members, name)
      }
    }
    for function in try session.definitions(namedIn: text) {
      values.append((function.name + functionMark, try single(.string(function.text))))
    }
    return values
  }

  /// Nothing for what cannot be kept.
  private static func parts(of members: Vector, _ name: String) throws -> [(name: String, value: Vector)] {
    guard members.type != .any, members.storage != .array, members.count <= membersMax else { return [] }
    if members.count == 0 {
      return [(name + emptyMark, try single(.null(members.type, scale: members.scale)))]
    }
    return try (0..<members.count).map { (name + memberMark, try single(members.cell(at: $0))) }
  }

  private static func single(_ value: borrowing Cell) throws -> Vector {
    let one = try Vector.repeating(value, count: 1)
    return one.storage == .symbol ? try one.cast(to: .string) : one
  }

  /// The variables of the statement.
  func scriptVariables() throws -> CapturedVariables {
    var values: CapturedVariables = [:]
    var lists: [String: Vector] = [:]
    for (name, value) in variables where !name.hasSuffix(JournalStatement.functionMark) {
      if name.hasSuffix(JournalStatement.settingMark) { continue }
      if name.hasSuffix(JournalStatement.emptyMark) {
        lists[String(name.dropLast(JournalStatement.emptyMark.count))] = try value.emptyLike(capacity: 0)
      } else if name.hasSuffix(JournalStatement.memberMark) {
        let name = String(name.dropLast(JournalStatement.memberMark.count))
        if let list = lists[name] { try list.append(contentsOf: value) } else { lists[name] = value.sharingHeader() }
      } else {
        values[name] = EmbeddedValue(value.cell(at: 0), name: name)
      }
    }
    for (name, list) in lists { values[name] = EmbeddedValue(.vector(list), name: name) }
    return values
  }

  /// The value that a setting had when the statement ran; nil if it was not kept.
  func setting(_ name: String) -> String? {
    variables.first { $0.name == name + JournalStatement.settingMark }?.value.text(at: 0)
  }

  static let readingName = "reading"

  /// The rules by which the text was split into tokens; nil for those of a newer release.
  var reading: TextReading? { TextReading(rawValue: setting(Self.readingName) ?? TextReading.script.rawValue) }

  mutating func keep(setting name: String, _ value: String) throws {
    variables.removeAll { $0.name == name + JournalStatement.settingMark }
    variables.append((name + JournalStatement.settingMark, try JournalStatement.single(.string(value))))
  }

  var functionTexts: [String] {
    variables.filter { $0.name.hasSuffix(JournalStatement.functionMark) }.map { $0.value.text(at: 0) }
  }

  /// Makes the functions of the statement known to a session.
  /// - Returns: their names.
  func defineFunctions(in session: SessionContext) throws -> Set<String> {
    let functions = variables.filter { $0.name.hasSuffix(JournalStatement.functionMark) }
    let names = Set(functions.map { String($0.name.dropLast(JournalStatement.functionMark.count)) })
    defineHostFunctions(in: session, besides: names)
    for function in functions {
      try session.receive(definitions: function.value.text(at: 0), of: names, calledAs: "journal")
    }
    return names
  }
}
