import WeirRuntime

/// The result of one test case, as the reports of `weir test` need it.
struct TestRecord {
  /// A failed assertion, an error, or a warning.
  struct Problem {
    var code: String
    var message: String
    var location: (file: String, line: Int, column: Int)?
    var mismatch: ValueMismatch?
    /// With the source line and the notes.
    var rendered: String

    var isAssertion: Bool { code == "SYSTEM_Assertion" }
  }

  var name: String
  /// 0 for a failure outside of the cases that has no line.
  var line = 0
  var nanoseconds: Int64 = 0
  var failures: [Problem] = []
  var warnings: [Problem] = []
  /// The lines that the case printed.
  var output = ""

  var hasFailed: Bool { !failures.isEmpty }
}

extension TestRecord.Problem {
  init(_ error: ScriptError, in sources: SourceLibrary, mismatch: ValueMismatch? = nil, severity: String? = nil) {
    let location = sources[error.span].map { source in
      let position = source.position(of: error.span.start)
      return (source.name, position.line, position.column)
    }
    self.init(
      code: error.code, message: error.description, location: location, mismatch: mismatch,
      rendered: DiagnosticRenderer.render(error, in: sources, severity: severity))
  }

  init(_ failure: ScriptFailure) {
    let location = failure.place.map { ($0.file, $0.range.start.line, $0.range.start.column) }
    self.init(code: failure.code, message: failure.message, location: location, rendered: failure.rendered)
  }
}

/// The results of one file.
struct TestedFile {
  let path: String
  var records: [TestRecord] = []

  var failedCount: Int { records.count(where: \.hasFailed) }
}
