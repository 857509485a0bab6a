import WeirRuntime

/// Parses a file of `Sources/Libraries/CWeir/Topics`.
///
/// The parser reports no errors, because the files are part of the program:
/// `Tests/Python/manual/test_help_texts.py` rejects a malformed one.
package struct HelpParser {
  /// The part of an entry that the next line of text continues.
  private enum Block {
    case none
    case paragraph
    case parameter
    case example(isSample: Bool)
  }

  private var entry: FunctionHelp
  private var sectionNames: [String] = []
  private var block = Block.none
  /// The steps of the example that is being read.
  private var steps: [(script: [String], result: [String])] = []

  private init(heading: String) { entry = FunctionHelp(heading: heading) }

  /// Returns the entries of the functions, each with its shared sections.
  /// - Parameter text: UTF-8 with a zero at its end.
  package static func functions(in text: UnsafePointer<UInt8>) -> [FunctionHelp] {
    var parsers: [HelpParser] = []
    for line in lines(of: text) where !line.hasPrefix("#") {
      if let heading = rest(of: line, after: "== ") {
        parsers.append(HelpParser(heading: rest(of: heading, after: "shared ") ?? heading))
      } else if !parsers.isEmpty {
        parsers[parsers.count - 1].read(line)
      }
    }
    for index in parsers.indices { parsers[index].endBlock() }
    let sections = parsers.map(\.entry).filter { !$0.heading.hasSuffix(")") }
    return parsers.filter { $0.entry.heading.hasSuffix(")") }.map { parser in
      var entry = parser.entry
      entry.sections = parser.sectionNames.compactMap { name in sections.first { $0.heading == name } }
      return entry
    }
  }

  private static func lines(of text: UnsafePointer<UInt8>) -> [String] {
    var lines: [String] = []
    var start = text
    while start.pointee != 0 {
      var end = start
      while end.pointee != 0x0A, end.pointee != 0 { end += 1 }
      lines.append(String(decoding: UnsafeBufferPointer(start: start, count: end - start), as: UTF8.self))
      start = end.pointee == 0 ? end : end + 1
    }
    return lines
  }

  /// Returns nil if the line does not begin with the prefix.
  private static func rest(of line: String, after prefix: String) -> String? {
    line.hasPrefix(prefix) ? String(Substring(line.utf8.dropFirst(prefix.utf8.count))) : nil
  }

  private mutating func read(_ line: String) {
    if line.isEmpty {
      if case .paragraph = block { block = .none }
    } else if let text = Self.rest(of: line, after: "  ") {
      continueBlock(with: text)
    } else if line == "example:" || line == "sample:" {
      endBlock()
      block = .example(isSample: line == "sample:")
    } else if let names = Self.rest(of: line, after: "uses: ") {
      sectionNames += Self.names(in: names[...])
    } else if let text = Self.rest(of: line, after: "- ") {
      endBlock()
      entry.parameters.append(Self.parameter(text))
      block = .parameter
    } else if case .paragraph = block {
      entry.paragraphs[entry.paragraphs.count - 1] += " " + line
    } else {
      endBlock()
      entry.paragraphs.append(line)
      block = .paragraph
    }
  }

  private mutating func continueBlock(with text: String) {
    switch block {
    case .none, .paragraph: break
    case .parameter:
      let last = entry.parameters.count - 1
      entry.parameters[last].text += (entry.parameters[last].text.isEmpty ? "" : " ") + text.drop { $0 == " " }
    case .example:
      let result = text == "//>" ? "" : Self.rest(of: text, after: "//> ")
      if steps.isEmpty || (result == nil && !steps[steps.count - 1].result.isEmpty) { steps.append(([], [])) }
      if let result { steps[steps.count - 1].result.append(result) } else { steps[steps.count - 1].script.append(text) }
    }
  }

  private mutating func endBlock() {
    if case .example(let isSample) = block {
      let script = FunctionHelp.Script(
        steps: steps.map { Example($0.script.joined(separator: "\n"), gives: $0.result.joined(separator: "\n")) })
      if isSample { entry.sample = script } else { entry.examples.append(script) }
      steps = []
    }
    block = .none
  }

  /// Parses `a, b: text` and `a (no effect): text`.
  private static func parameter(_ line: String) -> FunctionHelp.Parameter {
    let head = line.prefix { $0 != ":" }
    let text = String(line[head.endIndex...].dropFirst(2))
    let names = names(in: head.prefix { $0 != "(" })
    let notice = names.count == 1 ? "Has no effect." : "These have no effect."
    let parts: [String] = [head.hasSuffix(" (no effect)") ? notice : "", text]
    return FunctionHelp.Parameter(names: names, text: parts.filter { !$0.isEmpty }.joined(separator: " "))
  }

  /// Splits a list at its commas. A name may consist of several words.
  private static func names(in list: Substring) -> [String] {
    list.split(separator: ",").map { $0.split(separator: " ").joined(separator: " ") }
  }
}
