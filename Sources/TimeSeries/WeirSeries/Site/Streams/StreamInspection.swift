import WeirRuntime
import WeirSyntax
import WeirTables

/// The built-in functions of time-series databases.
package enum SeriesCatalog {
  package static var `extension`: LanguageExtension {
    Extension(
      topics: [FunctionTopic("Time-series databases", declarations).forEveryone],
      hooks: [.timeSeries { SeriesSite.of($0) }])
  }

  package static let declarations = streamInspection

  private static let streamInspection: [Builtin] = [
    Builtin("seriesTable(name)") { call in
      let parts = try call.string(0).split(separator: ".").map { Identifier(String($0), span: .none, isQuoted: true) }
      guard !parts.isEmpty else { throw KernelError(.name, "`seriesTable` takes the name of a table") }
      return Cell(object: try SeriesWriter(QualifiedName(parts: parts), in: call.session), kind: .resource)
    },
    Builtin("verifyStream(name)") { call in
      let name = try call.string(0)
      return .table(try SeriesSite.of(call.session).verify(name, in: call.session))
    },
    Builtin("lateRows(name)") { call in
      let name = try call.string(0)
      return .table(try SeriesSite.of(call.session).lateRows(name, in: call.session))
    },
    Builtin("streamNotices(name)") { call in
      let name = try call.string(0)
      return .table(try SeriesSite.of(call.session).notices(name, in: call.session))
    },
  ]
}
