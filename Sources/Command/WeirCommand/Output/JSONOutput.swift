import WeirHost
import WeirRuntime

/// Shows values to programs: one record per line, each flushed at once.
package final class JSONOutput: UnitOutput {
  package let format = OutputFormat.json
  private let output: ByteStream

  package init(_ output: ByteStream) { self.output = output }

  package func show(_ text: String) { write(text) }

  package func print(_ text: String, jsonValue: @autoclosure () -> String) {
    write(#"{"print":\#(jsonString(text)),"value":\#(jsonValue())}"#)
  }

  package func beginCell(_ name: String) { write(#"{"cell":\#(jsonString(name))}"#) }

  package func fail(_ failure: ScriptFailure) { write(#"{"error":{\#(Self.members(failure))}}"#) }

  /// What `--check` found in a file.
  package func report(_ finding: CheckFinding, in file: String) {
    let severity = finding.severity.rawValue
    write(#"{"file":\#(jsonString(file)),"severity":"\#(severity)",\#(Self.members(finding.failure))}"#)
  }

  /// Members that are not known are left out.
  private static func members(_ failure: ScriptFailure) -> String {
    var text = #""code":\#(jsonString(failure.code)),"message":\#(jsonString(failure.message)),"line":\#(failure.line)"#
    if let range = failure.range { text += "," + columns(range) }
    if let place = failure.place {
      text +=
        #","source":{"file":\#(jsonString(place.file)),"line":\#(place.range.start.line),\#(columns(place.range))}"#
    }
    if !failure.callers.isEmpty {
      let callers = failure.callers.map {
        #"{"function":\#(jsonString($0.function)),"file":\#(jsonString($0.file)),"line":\#($0.line)}"#
      }
      text += #","callers":[\#(callers.joined(separator: ","))]"#
    }
    if let hint = failure.hint { text += #","hint":\#(jsonString(hint))"# }
    return text
  }

  private static func columns(_ range: TextRange) -> String {
    #""column":\#(range.start.column),"end":{"line":\#(range.end.line),"column":\#(range.end.column)}"#
  }

  private func write(_ record: String) {
    output.writeLine(record)
    output.flush()
  }
}

/// `text` in double quotes, with the escapes of RFC 8259.
package func jsonString(_ text: String) -> String { JSONDisplay.string(text) }
