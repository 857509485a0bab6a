import Testing

/// Each `inout` access to a bare function in a generic type wraps it in further thunks: see `Callback`.
@Suite struct BoxedFunctionTests {
  @Test func noGenericTypeHoldsABareFunction() {
    let files = RepositoryFile.all().filter { $0.isSwift && $0.module != nil }
    let code = files.map { CodeLine.lines(of: $0.text).map(\.code).joined(separator: "\n") }
    let aliases = code.map(Self.functionAliases)
    let shared = aliases.joined().filter(\.isTopLevel).map(\.name)
    #expect(shared.count > 3)
    for (index, file) in files.enumerated() {
      for type in Self.boxedFunctions(in: code[index], aliases: Set(shared + aliases[index].map(\.name))) {
        Issue.record("\(file.path): `\(type)` holds a bare function; use `Callback`")
      }
    }
  }

  @Test(arguments: [
    ("let a = Mutex<(@Sendable () -> Void)?>(nil)", 1),
    ("let a: ReadMostly<(count: Int, work: (Int) throws -> Int)> = b", 1),
    ("typealias Work =\n  @Sendable () -> Void\nlet a = Mutex<Work?>(nil)", 1),
    ("let a = Mutex({ print(1) })", 1),
    ("let a = Mutex<Callback<Void, Void>?>(nil)", 0),
    // An access to a collection does not convert its elements.
    ("let a = Mutex<[String: () -> Void]>([:])", 0),
    ("func add(_ row: Atomic<Int>, _ key: Int) -> Bool { a<b }", 0),
    ("typealias Work = @convention(c) () -> Void\nlet a = Mutex<Work?>(nil)", 0),
  ])
  func findsBoxedFunctions(code: String, count: Int) {
    #expect(Self.boxedFunctions(in: code, aliases: Set(Self.functionAliases(code).map(\.name))).count == count)
  }

  private static func functionAliases(_ code: String) -> [(name: String, isTopLevel: Bool)] {
    guard code.has("typealias") else { return [] }
    return code.replacing("=\n", with: "=").split(separator: "\n").map(String.init).compactMap { line in
      guard line.has("typealias "), line.has("->"), !line.has("@convention(c)") else { return nil }
      let name = CodeLine(number: 0, code: line).words.drop { $0 != "typealias" }.dropFirst().first
      return name.map { (String($0), !line.hasPrefix(" ")) }
    }
  }

  /// Returns the generic types that have a function among their arguments, outside of arrays and dictionaries.
  private static func boxedFunctions(in code: String, aliases: Set<String>) -> [String] {
    let bytes = Array(code.utf8)
    var found: [String] = code.has("Mutex({") ? ["Mutex"] : []
    for start in bytes.indices where bytes[start] == UInt8(ascii: "<") {
      let name = bytes[..<start].reversed().prefix { Character(Unicode.Scalar($0)).isLetter }.reversed()
      guard let first = name.first, Character(Unicode.Scalar(first)).isUppercase,
        !name.starts(with: "Array".utf8),
        let arguments = arguments(in: bytes[start...])
      else { continue }
      let words = CodeLine(number: 0, code: arguments).words
      let isFunction = arguments.has("->") && !arguments.has("@convention(c)")
      if isFunction || words.contains(where: { aliases.contains(String($0)) }) {
        found.append(String(decoding: name, as: UTF8.self) + arguments)
      }
    }
    return found
  }

  /// The text from an opening angle bracket to its closing one, without the parts in square brackets.
  private static func arguments(in bytes: ArraySlice<UInt8>) -> String? {
    var kept: [UInt8] = []
    var (angles, squares) = (0, 0)
    for index in bytes.indices {
      switch Unicode.Scalar(bytes[index]) {
      case "[": squares += 1
      case "]": squares -= 1
      case "<": angles += 1
      case ">" where bytes[index - 1] != UInt8(ascii: "-"): angles -= 1
      case "{", "}", "=": return nil
      default: break
      }
      if squares == 0 { kept.append(bytes[index]) }
      if angles == 0 { return String(decoding: kept, as: UTF8.self) }
    }
    return nil
  }
}
