import WeirHost
import WeirRuntime
import WeirTables

/// The dictionary `config` of a function that connects. Its errors show no value, which may be a secret.
package struct ConnectionConfig {
  private let entries: DictionaryObject?
  private let session: SessionContext

  /// - Throws: `.value` for a key that is not among `keys`.
  package init(_ call: borrowing Call, keys: [String]) throws {
    let index = call.index(of: "config")
    session = call.session
    entries = call.has(index) && !call[index].isVoid ? try call.dictionary(index) : nil
    guard let given = try entries?.keys else { return }
    for key in (0..<given.count).map({ given.text(at: $0) }) where !keys.contains(key) {
      throw KernelError.value("`config` has no key '\(key)'; it takes \(keys.joined(separator: ", "))")
    }
  }

  private func value(_ key: String) throws -> Cell {
    guard let entries, entries.count > 0 else { return .void }
    return try entries.value(.string(key)) ?? .void
  }

  package func string(_ key: String) throws -> String? {
    let value = try self.value(key)
    guard !value.isVoid else { return nil }
    guard let text = value.textValue, !text.utf8.contains(0) else {
      throw KernelError.type("\"\(key)\" of `config` must be a string")
    }
    return text.isEmpty ? nil : text
  }

  package func number(_ key: String, in range: ClosedRange<Int>) throws -> Int? {
    let value = try self.value(key)
    guard !value.isVoid else { return nil }
    guard !value.isHeap, [.integral, .logical].contains(value.elementType.category),
      range.contains(Int(value.rawInteger))
    else { throw KernelError.value("\"\(key)\" of `config` must be from \(range.lowerBound) to \(range.upperBound)") }
    return Int(value.rawInteger)
  }

  package func flag(_ key: String) throws -> Bool? { try number(key, in: 0...1).map { $0 == 1 } }

  /// The path of a file that a library opens, past the file rules of the host.
  /// - Throws: `.unsupported` for a client of a server, `.io` for a missing or forbidden file.
  package func file(_ key: String) throws -> String? {
    guard let path = try string(key) else { return nil }
    if session.restriction != nil {
      do { return try session.host.disk.canonical(path) } catch { throw KernelError(converting: error) }
    }
    try session.requireLocal("name a file in `config`, as \"\(key)\" does")
    guard try session.host.disk.exists(path) else { throw KernelError(.io, "there is no file '\(path)'") }
    return path
  }
}

extension Builtin {
  /// A function that takes passwords. Its errors have its name, and do not show an argument of a wrong type.
  package static func connecting(_ signature: String, body: @escaping Body) -> Builtin {
    Builtin(signature) { call in
      do { return try naming(call.name) { try body(call) } } catch let error as KernelError where error.kind == .type {
        let text = error.text.utf8
        let end = text.indices.first { text[$0...].starts(with: ", got ".utf8) } ?? text.endIndex
        throw KernelError(.type, String(error.text[..<end]), cause: error.cause)
      }
    }
  }
}
