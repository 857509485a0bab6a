import Weir
import WeirRuntime

/// The part of a function's help that is shown below an error.
enum CallHelp {
  /// - Parameters:
  ///   - names: the words that the message quotes. The parameters among them are described.
  ///   - hasUsage: whether the message already lists the parameters.
  static func lines(of help: FunctionHelp, mentioning names: [String], hasUsage: Bool) -> [String] {
    var lines: [String] = hasUsage ? [] : ["usage: " + signature(of: help)]
    for parameter in help.allParameters where parameter.names.contains(where: names.contains) {
      lines.append("  " + parameter.line)
    }
    if let example = example(of: help) { lines.append("example: " + example) }
    return lines
  }

  private static let parametersMax: Int = 10

  private static func signature(of help: FunctionHelp) -> String {
    let parts: [Substring] = help.heading.split(separator: ",")
    return parts.count > parametersMax ? parts.prefix(parametersMax).joined(separator: ",") + ", …)" : help.heading
  }

  /// The first line of the examples that has a whole call of the function.
  private static func example(of help: FunctionHelp) -> String? {
    for step in help.examples.flatMap(\.steps) {
      for line in step.script.split(separator: "\n") where line.contains(help.name + "(") {
        if line.count(where: { $0 == "(" }) == line.count(where: { $0 == ")" }) { return String(line) }
      }
    }
    return nil
  }
}
