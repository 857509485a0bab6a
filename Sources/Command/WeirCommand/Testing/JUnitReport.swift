import WeirAnalytics
import WeirTables

/// The results of `weir test` as JUnit XML: a `testsuite` for each file, and a `testcase` for each case.
///
/// A case whose assertions failed has a `failure`; one that ended in an error has an `error`.
enum JUnitReport {
  static func text(_ files: [TestedFile]) -> String {
    var lines = [#"<?xml version="1.0" encoding="UTF-8"?>"#, "<testsuites \(counts(files.flatMap(\.records)))>"]
    for file in files {
      lines.append("  <testsuite name=\(quoted(file.path)) \(counts(file.records))>")
      var names: Set<String> = []
      for var record in file.records {
        // GitLab shows only the first of the cases with one name.
        while !names.insert(record.name).inserted { record.name += " (line \(record.line))" }
        lines += testCase(record, in: file.path).map { "    " + $0 }
      }
      lines.append("  </testsuite>")
    }
    return (lines + ["</testsuites>", ""]).joined(separator: "\n")
  }

  static func seconds(_ nanoseconds: Int64) -> String { NumberText.fixed(Double(nanoseconds) / 1e9, digits: 3) }

  private static func hasError(_ record: TestRecord) -> Bool { record.failures.contains { !$0.isAssertion } }

  private static func counts(_ records: [TestRecord]) -> String {
    let (failed, errors) = (records.count(where: \.hasFailed), records.count(where: hasError))
    let time = seconds(records.map(\.nanoseconds).reduce(0, +))
    return #"tests="\#(records.count)" failures="\#(failed - errors)" errors="\#(errors)" time="\#(time)""#
  }

  private static func testCase(_ record: TestRecord, in path: String) -> [String] {
    let names = "name=\(quoted(record.name)) classname=\(quoted(path)) file=\(quoted(path))"
    var lines = [#"<testcase \#(names) line="\#(record.line)" time="\#(seconds(record.nanoseconds))">"#]
    if let first = record.failures.first(where: { !$0.isAssertion }) ?? record.failures.first {
      let tag = hasError(record) ? "error" : "failure"
      let attributes = "message=\(quoted(first.message)) type=\(quoted(first.code))"
      lines.append("  <\(tag) \(attributes)>\(rendered(record.failures))</\(tag)>")
    }
    if !record.output.isEmpty { lines.append("  <system-out>\(escaped(record.output))</system-out>") }
    if !record.warnings.isEmpty { lines.append("  <system-err>\(rendered(record.warnings))</system-err>") }
    return lines + ["</testcase>"]
  }

  private static func rendered(_ problems: [TestRecord.Problem]) -> String {
    escaped(problems.map(\.rendered).joined(separator: "\n"))
  }

  private static func escaped(_ text: String) -> String { XMLText.escaped(ControlCharacters.escaped(text)) }
  private static func quoted(_ text: String) -> String { "\"\(escaped(text))\"" }
}
