import Synchronization
import WeirHost
import WeirTables

/// The promises that the host program has made for one of its functions.
package struct HostTraits: OptionSet, Sendable {
  package let rawValue: UInt8

  package init(rawValue: UInt8) { self.rawValue = rawValue }

  /// The result for a row depends only on that row, so `case` may leave rows out.
  package static let perRow = HostTraits(rawValue: 1)
  /// The type of the result is declared, so it is also right for no rows.
  package static let typed = HostTraits(rawValue: 2)
}

extension Function {
  /// Nil unless the host program has defined the function.
  package var hostTraits: HostTraits? { (self as? BuiltinFunction)?.declaration.hostTraits }
}

extension BuiltinFunction {
  /// A function of the host program.
  package static func ofHost(_ signature: String, _ traits: HostTraits, body: @escaping Builtin.Body) -> BuiltinFunction
  {
    let declaration: Builtin = Builtin(signature, body: body).takingRowByRow(0...).takingWholeColumns
    declaration.hostTraits = traits
    return BuiltinFunction(declaration)
  }
}

/// The functions that the host program has registered in any session of a site. They have no text that could be
/// stored, so stored code calls them by name, and gets the newest one.
///
///     session.functions["fee"] = HostFunctions.of(site).reference(to: "fee(amount)", [])
package final class HostFunctions: SiteService {
  private struct Registration {
    weak var function: BuiltinFunction?
  }

  private struct Entry {
    /// Oldest first. They are weak, because a function may hold the workspace.
    var registrations: [Registration] = []
    /// Whether stored code refers to the name.
    var isReferenced = false
    /// The newest function of a referenced name, which outlives its session.
    var kept: BuiltinFunction?

    var newest: BuiltinFunction? { kept ?? registrations.compactMap(\.function).last }
  }

  private let entries = Mutex<[String: Entry]>([:])

  package static func of(_ site: Site) -> HostFunctions { site.services.service { HostFunctions() } }

  package func register(_ function: BuiltinFunction, as name: String) {
    update(name) { entry in
      entry.registrations = entry.registrations.filter { $0.function != nil } + [Registration(function: function)]
      if entry.isReferenced { entry.kept = function }
    }
  }

  /// The old entry is released outside of the mutex, because the end of a function calls the host program.
  private func update(_ name: String, _ change: (inout Entry) -> Void) {
    let old: Entry? = entries.withLock { entries in
      var entry = entries[name] ?? Entry()
      change(&entry)
      return entries.updateValue(entry, forKey: name)
    }
    withExtendedLifetime(old) {}
  }

  package func function(named name: String) -> BuiltinFunction? { entries.withLock { $0[name] }?.newest }

  package var all: [String: BuiltinFunction] { entries.withLock { $0 }.compactMapValues(\.newest) }

  /// A function that calls the registered one of its name, or fails while there is none.
  package func reference(to signature: String, _ traits: HostTraits) -> BuiltinFunction {
    let name = String(signature.prefix { $0 != "(" })
    update(name) { entry in
      entry.isReferenced = true
      entry.kept = entry.newest
    }
    return .ofHost(signature, traits) { [self] call in
      guard let function = function(named: name) else {
        throw KernelError(
          .name, "the function `\(name)` is not registered",
          hint: "it belongs to the program that stored this code; register it after each start", cause: .unknownName)
      }
      return try call.session.call(function, call.arguments, count: call.count)
    }
  }

  package func checkRemoval(of name: String) {}
  package func settle() {}
  package func finish(isWanted: Bool) -> [ScriptError] { [] }
  package func release(_ check: LeakCheck) { withExtendedLifetime(entries.withLock { exchange(&$0, with: [:]) }) {} }
}

extension SessionContext {
  /// Defines a function of the host program for this session, and for the stored code of its site.
  package func register(_ function: BuiltinFunction, as name: String) {
    functions[name] = function
    HostFunctions.of(site).register(function, as: name)
  }

  /// Whether a name, in any case, means a function with `HostTraits.perRow`.
  package func isPerRowFunction(_ name: String) -> Bool {
    functions.contains { $0.value.hostTraits?.contains(.perRow) == true && $0.key.lowercased() == name.lowercased() }
  }
}
