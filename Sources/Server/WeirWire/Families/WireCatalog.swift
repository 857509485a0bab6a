import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// The built-in functions that clients call. Scripts may define functions with the same names.
package enum WireCatalog {
  package static var `extension`: LanguageExtension {
    Extension(topics: [FunctionTopic("Servers and clients", declarations).forEveryone])
  }

  package static let declarations: [Builtin] = connecting + requests + objectFiles

  private static let connecting: [Builtin] = [
    Builtin("getRequiredAPIVersion([apiType])") { _ in
      let tuple = AnyVector(capacity: 2)
      tuple.push(.int(100))
      tuple.push(.string(""))
      return .vector(tuple)
    },
    Builtin("isNodeInitialized()") { _ in .bool(true) },
    Builtin("isClientAuth()") { call in .bool(call.session.site.logins.areRequired) },
    Builtin("license([fileName], [pubKeyFile], [read])") { call in
      let (lastDay, values) = (Int64(2_932_896), AnyVector(capacity: 5))
      values.push(.string("free"))
      values.push(.string("weir"))
      values.push(.integer(lastDay, .date))
      values.push(.int(1))
      values.push(.int(call.session.host.threads.parallelism))
      let keys = try StringVector(["authorization", "clientName", "expiration", "maxNodes", "maxCoresPerNode"])
      return .dictionary(try DictionaryObject(keys: keys, values: values, isOrdered: true))
    },
  ]

  private static let requests: [Builtin] = [
    Builtin("cancelConsoleJob(rootJobId)") { call in
      let ids = try call.vectorOrScalar(0)
      for row in 0..<ids.count {
        guard let id = WideParser.parse(ids.text(at: row), as: .uuid) else { throw call.expected(0, "ids of jobs") }
        try ConsoleJobs.of(call.session.site).cancel(id, for: call.session)
      }
      return .missing
    }.callable(by: .unrestricted),
    Builtin("generateTextFromTable(table, offset, length, [maxBytes=0], [delimiter], [header=true])") { call in
      let (table, offset, length) = (try call.table(0).snapshot, try call.int(1), try call.int(2))
      guard 0...table.rowCount ~= offset else { throw call.invalid(1, "must be from 0 to \(table.rowCount)") }
      guard length >= 0 else { throw call.invalid(2, "must not be negative") }
      let character = call.has(4) ? call[4].moment(.char) : nil
      let delimiter =
        try character.map { ForeignBytes.text([UInt8(truncatingIfNeeded: $0)]) } ?? call.string(4, default: ",")
      let columns = try table.columns.map { try ConsoleDisplay.flat($0.slice(offset, min(length, $0.count - offset))) }
      let names = try call.bool(5, default: true) ? table.names : nil
      var bytes = ForeignBytes.bytes(
        of: try TextWriter(try TextFormat(delimiter: delimiter)).text(names: names, columns))
      if names != nil || columns.first?.isEmpty == false { bytes.append(UInt8(ascii: "\n")) }
      let most = try call.int(3, default: 0)
      guard most <= 0 || bytes.count <= most else {
        throw call.invalid(3, "is less than the \(bytes.count) bytes of the text")
      }
      let text = try FixedVector(.char, count: bytes.count)
      text.raw.copyMemory(from: bytes, byteCount: bytes.count)
      return .vector(text)
    },
  ]
}
