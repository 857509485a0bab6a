import WeirRuntime
import WeirSyntax

/// The text of one level of indentation.
package struct IndentUnit: Sendable {
  let bytes: [UInt8]

  package static let standard = IndentUnit(bytes: [32, 32, 32, 32])
}

extension IndentUnit {
  /// - Parameter setting: `tab`, or a number of spaces from 1 to 8.
  package init?(_ setting: String) {
    if setting == "tab" {
      bytes = [9]
    } else if let count = Int(setting), (1...8).contains(count) {
      bytes = [UInt8](repeating: 32, count: count)
    } else {
      return nil
    }
  }
}

/// Sets the indentation and the spacing of a script. It changes only blanks, and never the meaning.
///
///     let text = try ScriptFormatter.format(SourceText(name: "a.dos", text: "x=1"), indent: .standard)
package struct ScriptFormatter {
  package enum Failure: Error {
    case syntax([SyntaxError])
    /// The indentation or a comment cannot be set without a change of the meaning.
    case changesMeaning
  }

  /// A top-level statement, and the search for the spaces in it that may change.
  private struct Part {
    let firstToken: Int
    let fingerprint: StatementFingerprint
    /// The sets of gaps that are still to be tried.
    var trials: [ArraySlice<Int>] = []
  }

  private let script: ParsedScript
  private let writer: LayoutWriter
  private let wanted: [Bool]
  /// For each token, whether a space precedes it within its line.
  private var spaces: [Bool]
  /// Bounds the search in a text with very many spaces that have a meaning.
  private var parsesLeft = 1_000

  /// - Precondition: lines end with LF.
  package static func format(_ source: SourceText, indent: IndentUnit) throws(Failure) -> String {
    let script = ParsedScript.parse(source)
    guard script.errors.isEmpty else { throw .syntax(script.errors) }
    var formatter = ScriptFormatter(script, indent)
    return String(decoding: try formatter.format(), as: UTF8.self)
  }

  private init(_ script: ParsedScript, _ indent: IndentUnit) {
    let rules = SpacingRules(script)
    self.script = script
    writer = LayoutWriter(script, Indentation(script, blockBraces: rules.blockBraces), indent, fixed: rules.fixed)
    wanted = rules.spaces
    spaces = script.tokens.map(\.hasBlankBefore)
  }

  private mutating func format() throws(Failure) -> [UInt8] {
    let ideal = writer.write(wanted).bytes
    if ideal == script.source.bytes { return ideal }
    let fingerprints = script.statements.map { StatementFingerprint($0, in: script) }
    if keepsMeaning(ideal, fingerprints) { return ideal }
    let parts = zip(script.statements, fingerprints).map {
      Part(firstToken: script.token(at: $0.span.start), fingerprint: $1)
    }
    // The last pass accepts nothing, and is the one that formatting the result again would make.
    while acceptHarmlessSpaces(parts) {}
    let result = writer.write(spaces).bytes
    guard keepsMeaning(result, fingerprints) else { throw .changesMeaning }
    return result
  }

  private func keepsMeaning(_ bytes: [UInt8], _ fingerprints: [StatementFingerprint]) -> Bool {
    let other = script.reparsed(bytes)
    return other.errors.isEmpty && other.tokens.count == script.tokens.count
      && other.statements.map { StatementFingerprint($0, in: other) } == fingerprints
  }

  /// Bisects the open changes of all statements at once, and accepts those that leave their statement equal.
  /// - Returns: whether any change was accepted.
  private mutating func acceptHarmlessSpaces(_ statements: [Part]) -> Bool {
    var parts = statements
    for index in parts.indices {
      let end = index + 1 < parts.count ? parts[index + 1].firstToken : spaces.count - 1
      let changes = (parts[index].firstToken..<end).map { $0 + 1 }.filter { spaces[$0] != wanted[$0] }
      if !changes.isEmpty { parts[index].trials = [changes[...]] }
    }
    var hasAccepted = false
    while parsesLeft > 0 {
      parts.removeAll { $0.trials.isEmpty }
      if parts.isEmpty { break }
      parsesLeft -= 1
      let trials = parts.indices.map { parts[$0].trials.removeLast() }
      var tried = spaces
      for gap in trials.joined() { tried[gap] = wanted[gap] }
      let (bytes, offsets) = writer.write(tried)
      let other = script.reparsed(bytes)
      let found = Dictionary(other.statements.map { (Int($0.span.start), $0) }) { first, _ in first }
      for (index, gaps) in trials.enumerated() {
        let statement = found[offsets[parts[index].firstToken]]
        if statement.map({ StatementFingerprint($0, in: other) }) == parts[index].fingerprint {
          for gap in gaps { spaces[gap] = wanted[gap] }
          hasAccepted = true
        } else if gaps.count > 1 {
          parts[index].trials += [gaps.dropFirst(gaps.count / 2), gaps.prefix(gaps.count / 2)]
        }
      }
    }
    return hasAccepted
  }
}

/// The properties of a statement that formatting must keep: its tokens, its tree and its ambiguities.
private struct StatementFingerprint: Equatable {
  /// The tree, with parentheses around each operation.
  private let shape: String
  /// The kind, length and dialect of each token, and the tokens that each node covers.
  private var numbers: [Int] = []
  private var assumptions: [String] = []

  init(_ statement: Statement, in script: ParsedScript) {
    shape = TreePrinter(showsShape: true).text(statement)
    let own = script.tokens(in: statement.span)
    for token in script.tokens[own] {
      let flags = token.flags.subtracting([.blankBefore])
      numbers.append(Int(token.end - token.start) << 16 | Int(token.kind.rawValue) << 8 | Int(flags.rawValue))
    }
    func position(_ span: SourceSpan) -> Int {
      let range = script.tokens(in: span)
      return (range.lowerBound - own.lowerBound) << 32 | range.count
    }
    let nodes = TreeNodes([statement])
    for node in nodes.statements { numbers.append(position(node.span)) }
    for node in nodes.expressions where node.span != .none { numbers.append(position(node.span)) }
    for ambiguity in nodes.statements.map(\.ambiguity) + nodes.functions.map(\.ambiguity) {
      assumptions.append("")
      assumptions += ambiguity?.names.map { "\($0.text) \($0.isFunction) \($0.mayBeColumn)" } ?? []
      for query in ambiguity?.queries ?? [] {
        let guess = query.guess.map { "\($0.kind) \(position($0.span))" } ?? ""
        assumptions.append("\(position(query.statement.span)) \(query.reading) \(guess)")
      }
    }
  }
}
