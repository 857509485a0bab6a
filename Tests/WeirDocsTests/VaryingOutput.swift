/// The parts of an example's output that differ from run to run, such as the times of `explain`.
///
/// A block marks them after its opening fence: `varies` stands for all numbers, and `varies=PATTERN` for the matches
/// of a regular expression. The width of a run of spaces may differ too, because columns are aligned.
struct VaryingOutput {
  private let pattern: Regex<AnyRegexOutput>

  /// Nil for a block without the marker.
  /// - Throws: an error for an invalid regular expression.
  init?(info: String) throws {
    let words = info.split(separator: " ")
    guard let marker = words.first(where: { $0 == "varies" || $0.hasPrefix("varies=") }) else { return nil }
    pattern = try Regex(marker == "varies" ? "[0-9]+" : String(marker.dropFirst("varies=".count)))
  }

  /// Whether two outputs differ only in their varying parts.
  func isSame(_ written: [String], _ actual: [String]) -> Bool { written.map(masked) == actual.map(masked) }

  private func masked(_ line: String) -> [Substring] { line.replacing(pattern, with: "\u{0}").split(separator: " ") }
}
