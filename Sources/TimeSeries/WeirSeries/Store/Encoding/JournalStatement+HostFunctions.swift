import WeirRuntime
import WeirTables

// The functions of the host program that a statement names are kept as a setting. It has a line for each function,
// with its `HostTraits` and its signature: `1 fee(amount, [rate])`. Formats before 7 lack the setting.
extension JournalStatement {
  private static let hostSetting = "hostFunctions"

  private var hostFunctions: [(signature: String, traits: HostTraits)] {
    (setting(Self.hostSetting) ?? "").split(separator: "\n").map { line in
      let number = line.prefix { $0 != " " }
      return (String(line.dropFirst(number.count + 1)), HostTraits(rawValue: UInt8(number) ?? 0))
    }
  }

  var hostFunctionNames: [String] { hostFunctions.map { String($0.signature.prefix { $0 != "(" }) } }

  /// The functions whose names occur, in any case, in the statement or in its script functions.
  private func named(among functions: [String: BuiltinFunction]) -> [(signature: String, traits: HostTraits)] {
    guard !functions.isEmpty else { return [] }
    let code: String = ([text] + functionTexts).joined(separator: " ").lowercased()
    let words = Set(code.split { !$0.isLetter && !$0.isNumber && $0 != "_" })
    return functions.keys.sorted().compactMap { name in
      guard words.contains(name.lowercased()[...]), let function = functions[name] else { return nil }
      return (name + function.declaration.signature.drop { $0 != "(" }, function.hostTraits ?? [])
    }
  }

  mutating func keepHostFunctions(of session: SessionContext) throws {
    let lines = named(among: session.functions.compactMapValues { $0 as? BuiltinFunction }).map {
      "\($0.traits.rawValue) " + $0.signature.filter { !$0.isNewline }
    }
    if !lines.isEmpty { try keep(setting: Self.hostSetting, lines.joined(separator: "\n")) }
  }

  /// Defines the functions by name. A statement without the setting gets those that are registered by now.
  func defineHostFunctions(in session: SessionContext, besides scriptFunctions: Set<String>) {
    let registry = HostFunctions.of(session.site)
    var wanted = hostFunctions
    if wanted.isEmpty {
      wanted = named(
        among: registry.all.filter { !scriptFunctions.contains($0.key) && session.catalog.function($0.key) == nil })
    }
    for (signature, traits) in wanted {
      let function = registry.reference(to: signature, traits)
      session.functions[function.name] = function
    }
  }
}
