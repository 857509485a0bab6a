import WeirHost
import WeirRuntime

/// A refused command or query, with one line for each fault.
package struct SearchFailure: Error, CustomStringConvertible {
  package let lines: [String]
  /// The exit status: 2 for a command line that is not understood, else 1.
  package let status: Int

  package init(lines: [String], status: Int = 1) { (self.lines, self.status) = (lines, status) }
  package init(_ line: String, status: Int = 1) { self.init(lines: [line], status: status) }

  package init(_ error: any Error) {
    switch error {
    case let failure as SearchFailure: self = failure
    case let failure as ScriptError: self.init(failure.text)
    default: self.init("\(error)")
    }
  }

  package var description: String { lines.joined(separator: "\n") }

  static func notBuilt(_ feature: String) -> SearchFailure { SearchFailure("\(feature): not built") }
}

extension StringProtocol {
  /// The string in backquotes for a message, shortened when it is long.
  var cited: String {
    "`\(String(String.UnicodeScalarView(unicodeScalars.prefix(80))))\(unicodeScalars.dropFirst(80).isEmpty ? "" : "…")`"
  }

  var withoutOuterSpace: String {
    var text = drop(while: \.isWhitespace)
    while text.last?.isWhitespace == true { text = text.dropLast() }
    return String(text)
  }
}
