/// The arguments of `weir datax`.
package struct DataxRequest: Equatable, Sendable {
  /// The word that asks for it, in the place of a script.
  static let word = "datax"
  static let usage = "weir [--home DIR] [--simulate-at MOMENT] datax [-p \"-Dname=value ...\"] [--strict] JOB.json"

  package var path: String
  /// The values for `${name}` in the job file.
  package var parameters: [String: String] = [:]
  package var isStrict = false

  /// The options of DataX's launcher that take a value. Only `-p` has an effect.
  private static let options = ["-p", "--params", "-j", "--jvm", "-m", "--mode", "--jobid", "--loglevel"]

  /// Errors never show a value, which may be an `accessKey`.
  package init(parsing words: some Sequence<String>) throws(UsageError) {
    var paths: [String] = []
    var words = words.makeIterator()
    path = ""
    while let word = words.next() {
      if word == "--strict" {
        isStrict = true
      } else if word == "--" {
        while let rest = words.next() { paths.append(rest) }
      } else if word.hasPrefix("-") {
        // The value may be attached: `-p"-Da=1"`, `--jobid=7`.
        let isLong = word.hasPrefix("--")
        let name = String(isLong ? word.prefix { $0 != "=" } : word.prefix(2))
        guard Self.options.contains(name) else {
          throw UsageError(description: "unknown option '\(name)'; usage: \(Self.usage)")
        }
        guard let value = word == name ? words.next() : String(word.dropFirst(name.count + (isLong ? 1 : 0))) else {
          throw UsageError(description: "'\(name)' needs a value")
        }
        if name == "-p" || name == "--params" { try addParameters(value) }
      } else {
        paths.append(word)
      }
    }
    guard paths.count == 1 else { throw UsageError(description: "one job file is needed; usage: \(Self.usage)") }
    path = paths[0]
  }

  /// Splits at blanks outside quotes, as the shell does to which DataX's launcher passes the text.
  private mutating func addParameters(_ text: String) throws(UsageError) {
    var items = [""]
    var quote: Character?
    for character in text {
      if character == quote {
        quote = nil
      } else if quote == nil, character == "'" || character == "\"" {
        quote = character
      } else if quote == nil, character.isWhitespace {
        items.append("")
      } else {
        items[items.count - 1].append(character)
      }
    }
    guard quote == nil else { throw UsageError(description: "a quote in the value of '-p' is not closed") }
    for (index, item) in items.filter({ !$0.isEmpty }).enumerated() {
      let parts = item.dropFirst(2).split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      guard item.hasPrefix("-D"), parts.count == 2, !parts[0].isEmpty else {
        throw UsageError(description: "word \(index + 1) in the value of '-p' is not of the form -Dname=value")
      }
      parameters[String(parts[0])] = String(parts[1])
    }
  }
}
