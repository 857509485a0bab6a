import WeirHost

/// Many small scripts in few processes. What ends a process is told together with the script that did it, and the
/// others go on.
struct SnippetRunner {
  /// What a snippet showed, line by line as JSON, or how it ended its process.
  enum Answer: Equatable {
    case lines([Substring])
    case ended(ScriptProcess.Ending)
  }

  /// Snippets of one process: so many that its start does not count, so few that they hardly disturb each other.
  private static let countMax = 200

  let process: ScriptProcess
  /// Statements that each process runs before its snippets.
  var prelude = ""

  func run(_ snippets: [String], fill: UInt8) throws -> [Answer] {
    var answers: [Answer] = []
    while answers.count < snippets.count {
      let batch = snippets[answers.count..<min(answers.count + Self.countMax, snippets.count)]
      let (lines, ending) = try process.run(prelude + Self.script(batch), fill: fill)
      let parts = lines.split(separator: Substring(Self.mark), omittingEmptySubsequences: false).dropFirst()
      guard !parts.isEmpty else { throw NothingRan(output: lines.joined(separator: "\n")) }
      answers += parts.prefix(batch.count).map { .lines(Array($0)) }
      // A process that has reached the last mark ends with 1 if the handler of some snippet has failed.
      if ending == .exited(0) || ending == .exited(1), parts.count > batch.count { continue }
      answers[answers.count - 1] = .ended(ending)
    }
    return answers
  }

  /// The executable did not start, or read no script.
  private struct NothingRan: Error { let output: String }

  /// Stands before the output of each snippet, and after that of the last one.
  private static let mark = "{\"print\":\"next\",\"value\":{\"form\":\"scalar\",\"type\":\"STRING\",\"data\":\"next\"}}"

  /// Each snippet is a unit of its own with its own random numbers, and its errors are output.
  private static func script(_ snippets: ArraySlice<String>) -> String {
    snippets.map {
      "print(\"next\")\nsetRandomSeed(1)\ntry { runScript(\(literal($0))) } catch (ex) { print(ex) }\n"
        + cleaning(after: $0)
    }
    .joined() + "print(\"next\")\n"
  }

  /// A snippet that fails leaves its simulated nodes to the next ones, of which a process can have few.
  private static func cleaning(after snippet: String) -> String {
    guard snippet.contains("createSimCluster") else { return "" }
    return ["a", "b", "c"].map { "try { runScript(\"dropSimCluster(\($0))\") } catch (ex) {}\n" }.joined()
  }

  private static func literal(_ text: String) -> String {
    var result = "\""
    for character in text {
      switch character {
      case "\\": result += "\\\\"
      case "\"": result += "\\\""
      case "\n": result += "\\n"
      default: result.append(character)
      }
    }
    return result + "\""
  }
}
