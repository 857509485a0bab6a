/// The arguments of `weir datax`.
struct DataxRequest: Sendable {
  let path: String
  /// The values for `${name}` in the job file.
  private(set) var parameters: [String: String] = [:]
  let isStrict: Bool
  /// Whether the job reads through its `endpoint`.
  let isRemote: Bool

  /// Errors never show a value, which may be an `accessKey`.
  init(_ arguments: SubcommandArguments) throws(UsageError) {
    guard arguments.operands.count == 1 else { throw UsageError(description: "'datax' takes one job file") }
    path = arguments.operands[0]
    isStrict = arguments["--strict"] != nil
    isRemote = arguments["--remote"] != nil
    for option in arguments.options where option.name == "--params" { try addParameters(option.value) }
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
