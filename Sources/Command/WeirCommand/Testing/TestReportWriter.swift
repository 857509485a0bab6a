import WeirHost
import WeirTables

/// Writes the results of `weir test` to standard output, for people or as JSON records.
struct TestReportWriter {
  let output: ByteStream
  let format: OutputFormat

  func write(_ file: TestedFile) {
    for line in format == .json ? file.records.map({ json($0, in: file.path) }) : lines(file) { output.writeLine(line) }
    output.flush()
  }

  /// - Parameter withoutCases: the scripts that did not run because they have no case.
  func writeSummary(_ files: [TestedFile], withoutCases: [String], isComplete: Bool) {
    let (cases, failed) = (files.map(\.records.count).reduce(0, +), files.map(\.failedCount).reduce(0, +))
    guard format == .console else {
      let counts = #""files":\#(files.count),"cases":\#(cases),"failed":\#(failed),"complete":\#(isComplete)"#
      return output.writeLine(#"{"summary":{\#(counts),"withoutCases":\#(Self.list(withoutCases.map(jsonString)))}}"#)
    }
    if !withoutCases.isEmpty {
      output.writeLine(ControlCharacters.escaped("without cases, not run: " + withoutCases.joined(separator: ", ")))
    }
    let counts = "\(cases - failed) passed, \(failed) failed, in \(Self.counted(files.count, "file"))"
    output.writeLine(counts + (isComplete ? "" : "; the run was stopped"))
  }

  // MARK: For people

  private func lines(_ file: TestedFile) -> [String] {
    let cases = Self.counted(file.records.count, "case")
    let heading =
      file.failedCount == 0 ? "ok    \(file.path): \(cases)" : "FAIL  \(file.path): \(file.failedCount) of \(cases)"
    var lines = [ControlCharacters.escaped(heading)]
    for record in file.records where record.hasFailed || !record.warnings.isEmpty {
      lines += ["", ControlCharacters.escaped("--- \(record.name)")]
      lines += (record.failures + record.warnings).map(\.rendered)
      if record.hasFailed, !record.output.isEmpty {
        lines += ["output:"] + ControlCharacters.escaped(record.output).split(separator: "\n").map { "    \($0)" }
      }
    }
    return lines.count > 1 ? lines + [""] : lines
  }

  private static func counted(_ count: Int, _ noun: String) -> String { "\(count) \(noun)\(count == 1 ? "" : "s")" }

  // MARK: For programs

  private func json(_ record: TestRecord, in path: String) -> String {
    Self.object([
      ("file", jsonString(path)), ("case", jsonString(record.name)), ("line", "\(record.line)"),
      ("status", jsonString(record.hasFailed ? "failed" : "passed")),
      ("seconds", JUnitReport.seconds(record.nanoseconds)), ("failures", Self.list(record.failures.map(json))),
      ("warnings", Self.list(record.warnings.map(json))), ("output", jsonString(record.output)),
    ])
  }

  private func json(_ problem: TestRecord.Problem) -> String {
    let (location, mismatch) = (problem.location, problem.mismatch)
    let texts: [(String, String?)] = [
      ("code", problem.code), ("message", problem.message), ("left", mismatch?.left), ("right", mismatch?.right),
      ("difference", mismatch?.difference), ("file", location?.file),
    ]
    let numbers: [(String, String)] = location.map { [("line", "\($0.line)"), ("column", "\($0.column)")] } ?? []
    return Self.object(texts.compactMap { name, text in text.map { (name, jsonString($0)) } } + numbers)
  }

  private static func object(_ members: [(String, String)]) -> String {
    "{\(members.map { "\"\($0)\":\($1)" }.joined(separator: ","))}"
  }

  private static func list(_ elements: [String]) -> String { "[\(elements.joined(separator: ","))]" }
}
