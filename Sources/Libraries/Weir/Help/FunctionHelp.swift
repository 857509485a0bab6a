import WeirRuntime

/// The help of a function, or a section that several functions share. `Sources/Libraries/CWeir/README.md`
/// describes its source.
package struct FunctionHelp: Sendable {
  /// The description of one parameter, or of several together.
  package struct Parameter: Sendable {
    package var names: [String]
    /// Begins with "Has no effect." for an ignored parameter, and with "These have no effect." for several.
    package var text: String

    package var line: String { names.joined(separator: ", ") + ": " + text }
  }

  /// An example. Its steps run one after another in one session.
  package struct Script: Sendable {
    package let steps: [Example]

    package var text: String { steps.map(\.text).joined(separator: "\n") }
  }

  /// The signature of the function, or the name of the shared section.
  package let heading: String
  /// The entry's own paragraphs, without those of `sections`.
  package var paragraphs: [String] = []
  /// The parameters that the entry describes itself.
  package var parameters: [Parameter] = []
  /// The shared sections that the entry uses.
  package var sections: [FunctionHelp] = []
  package var examples: [Script] = []
  /// An example for tests, which help does not show.
  package var sample: Script?

  package var name: String { String(Substring(heading.utf8.prefix { $0 != UInt8(ascii: "(") })) }
  package var summary: String { paragraphs.first ?? "" }
  package var allParagraphs: [String] { paragraphs + sections.flatMap(\.paragraphs) }

  /// The script from which tests and benchmarks derive calls of the function.
  package var sampleScript: String? { (sample ?? examples.first)?.steps.first?.script }

  /// The descriptions of the parameters, own and shared, in the order of the signature.
  package var allParameters: [Parameter] {
    let candidates = parameters + sections.flatMap(\.parameters)
    var found: [(candidate: Int, parameter: Parameter)] = []
    for name in wordsOfSignature {
      guard let candidate = candidates.firstIndex(where: { $0.names.contains(name) }) else { continue }
      if let known = found.firstIndex(where: { $0.candidate == candidate }) {
        found[known].parameter.names.append(name)
      } else {
        found.append((candidate, Parameter(names: [name], text: candidates[candidate].text)))
      }
    }
    return found.map(\.parameter)
  }

  /// The words between the parentheses, without default values and without the second name of `x|y`.
  private var wordsOfSignature: [String] {
    heading.drop { $0 != "(" }.split(separator: ",").flatMap { part -> [String] in
      let names = part.replacing(" | ", with: " ").prefix { $0 != "=" && $0 != "|" }
      return names.split { !$0.isLetter && !$0.isNumber && $0 != "_" }.map { String($0) }
    }
  }

  /// The text that the function `help` returns.
  func plainText(aliases: [String]) -> String {
    var parts = [heading] + allParagraphs
    if !aliases.isEmpty { parts.append("Also called " + aliases.joined(separator: ", ") + ".") }
    let lines = allParameters.map { "- " + $0.line }
    if !lines.isEmpty { parts.append(lines.joined(separator: "\n")) }
    return (parts + examples.map(\.text)).joined(separator: "\n\n")
  }
}
