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
      guard let written = QualifiedName(text: try call.string(0)) else {
        throw KernelError(.name, "`seriesTable` takes the name of a table")
      }
      let site = SeriesSite.of(call.session)
      let isExact = try site.exists(written.quoted, in: call.session) || !site.exists(written, in: call.session)
      return Cell(object: try SeriesWriter(isExact ? written.quoted : written, in: call.session), kind: .resource)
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
