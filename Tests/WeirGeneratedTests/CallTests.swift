import Glibc
import TestSamples
import Testing
import Weir
import WeirHost
import WeirRuntime

/// The functions with arguments that their examples do not have: other types and forms, other lengths, nulls, nothing.
///
/// Each call gives a value of the documented length, or an error, whatever lies in memory beside its arguments.
/// No call ends the process, hangs or takes gigabytes.
@Suite struct CallTests {
  private static let examples = LanguageCatalog.declarations.compactMap { ExampleCall($0) }

  @Test func everyCallAnswersOrFails() throws {
    let seed = Scale.seed
    var random = SeededRandom(seed: seed)
    let directory = "/tmp/weir-calls-\(getpid())"
    defer { try? LocalDisk().removeTree(directory) }
    let runner = SnippetRunner(process: ScriptProcess(directory: directory))
    for _ in 0..<Scale.factor {
      let snippets = (0..<Sample.count(8, small: 1)).flatMap { _ in Self.examples.map { Self.snippet($0, &random) } }
      let first = try runner.run(snippets, fill: 0x55)
      let second = try runner.run(snippets, fill: 0xA3)
      for (place, snippet) in snippets.enumerated() {
        if let fault = Self.fault(first[place], second[place]) { Issue.record("seed \(seed): \(fault)\n\(snippet)") }
      }
    }
  }

  private static func fault(_ first: SnippetRunner.Answer, _ second: SnippetRunner.Answer) -> String? {
    guard case .lines(let lines) = first else { return "\(first)" }
    guard case .lines(let others) = second else { return "\(second)" }
    if lines != others {
      let texts = [lines, others].map { $0.joined(separator: "\n").prefix(300) }
      return "two processes differ: \(texts[0]) and \(texts[1])"
    }
    return lines.first { $0.hasPrefix("{\"print\":\"a result of ") }.map { "\($0)" }
  }

  /// The example with one argument replaced, sometimes two.
  private static func snippet(_ example: ExampleCall, _ random: inout SeededRandom) -> String {
    var arguments = example.arguments
    if arguments.isEmpty { return example.script(random.below(2) == 0 ? [] : [random.element(of: OddValues.all)]) }
    let place = random.below(arguments.count)
    arguments[place] = random.element(of: OddValues.all)
    if random.below(4) == 0 {
      arguments[random.below(arguments.count)] = random.element(of: OddValues.all)
    } else if place == 0, let check = lengthCheck(example, arguments) {
      return check
    }
    return example.script(arguments)
  }

  /// A function of a vector that says so in its declaration gives one of the same length, or one value.
  private static func lengthCheck(_ example: ExampleCall, _ arguments: [String]) -> String? {
    let isRight: String
    switch example.function.axis {
    case .whole: return nil
    case .aggregate: isRight = "form(result) == 0"
    case .vector, .elementwise: isRight = "size(result) == size(given)"
    }
    let others = arguments.dropFirst().filter { !$0.contains("=") }
    let areScalars = others.map { " && form(\($0)) == 0" }.joined()
    return """
      given = \(arguments[0])
      result = \(example.script(["given"] + arguments.dropFirst()))
      result
      if (form(given) == 1 && type(given) < 25\(areScalars) && !(\(isRight))) print("a result of " + size(result) + " elements")
      """
  }
}
