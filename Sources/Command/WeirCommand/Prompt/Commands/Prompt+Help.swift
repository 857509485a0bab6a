import Weir
import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

extension Prompt {
  /// Help for a name: a command with its dot, a function, a word of the language.
  func help(_ name: String) {
    if name.isEmpty { return helpOnCommands() }
    if name.hasPrefix("."), let command = DotCommand.named(String(name.dropFirst())) {
      return say(paragraphs([command.usage, "  " + command.summary]))
    }
    if let foreign = DotCommand.split(name).flatMap({ ForeignCommand(named: $0.name) }) {
      return complain(foreign.refusal)
    }
    let functions = engine.inspection.functions()
    let topics = LanguageTopic.all(named: name).map { FunctionEntry($0) } + FunctionEntry.seriesFunctions(named: name)
    let topic = topics.isEmpty ? nil : topics.map(help).joined(separator: "\n\n")
    if let entry = engine.inspection.function(named: name) {
      return say(([help(entry)] + (topic.map { [$0] } ?? [])).joined(separator: "\n\n"))
    }
    if let topic { return say(topic) }
    if let function = OperatorFunctions.name(ofSign: name),
      let entry = functions.first(where: { $0.name == function })
    {
      return say("`\(name)` is the function `\(function)`.\n\n\(help(entry))")
    }
    if let entry = functions.first(where: { $0.foreignNames.contains(name.lowercased()) }) {
      return say("Here `\(name)` is `\(entry.name)`.\n\n\(help(entry))")
    }
    if let variable = engine.inspection.variables().first(where: { $0.name == name }) {
      return say("`\(name)` is a variable: \(variable.kind)")
    }
    complain(aboutFunction: name, among: functions.map(\.name) + LanguageTopic.all.map(\.name))
  }

  func showSource(_ name: String) {
    guard !name.isEmpty else { return complain(".source needs a function; .funcs lists yours") }
    guard let entry = engine.inspection.function(named: name) else {
      if (try? tool.host.disk.status(of: name))?.kind == .file {
        return complain("`\(name)` is a file, not a function; `.read \(name)` runs it")
      }
      return complain(aboutFunction: name, among: engine.inspection.functions().map(\.name))
    }
    guard let source = entry.source else { return say("`\(name)` has no source code in a script.\n\n\(help(entry))") }
    let comment = entry.summary.split(separator: "\n").map { "// \($0)" }
    say((comment + [source.text]).joined(separator: "\n"))
  }

  private func complain(aboutFunction name: String, among known: [String]) {
    let nearest = Suggestion.nearest(to: name, among: known)
    complain(
      "there is no function `\(name)`\(nearest.map { "; did you mean `\($0)`?" } ?? "; .search looks for words")")
  }

  private func help(_ entry: FunctionEntry) -> String {
    var lines = [entry.signature]
    lines += entry.summary.split(separator: "\n").map { "  \($0)" }
    if !entry.isBuiltIn { lines.append("  Defined in \(entry.source?.location ?? "this session").") }
    var parts = [paragraphs(lines)] + entry.details.map { paragraphs(["  " + $0]) }
    if let parameters = entry.help?.allParameters, !parameters.isEmpty {
      let items = parameters.map { "  " + TextWidth.wrapped($0.line, to: width - 4).joined(separator: "\n    ") }
      parts.append((["Parameters:"] + items).joined(separator: "\n"))
    }
    if let source = entry.source {
      let lines = source.text.split(separator: "\n", omittingEmptySubsequences: false).map { "  \($0)" }
      let rest =
        lines.count > Self.sourceLinesMax ? ["  ... `.source \(entry.name)` shows all \(lines.count) lines"] : []
      parts.append((["Source:"] + lines.prefix(Self.sourceLinesMax) + rest).joined(separator: "\n"))
    }
    return (parts + entry.examples.map(example)).joined(separator: "\n\n")
  }

  private static let sourceLinesMax = 12

  private func example(_ text: String) -> String {
    let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
    return (["Example:"] + lines.map { "  \($0)" }).joined(separator: "\n")
  }

  private func paragraphs(_ lines: [String]) -> String { TextColumns.paragraphs(lines, width: width) }

  private func helpOnCommands() {
    // One usage is longer than all others together: its summary goes below.
    let column = 24
    let blanks = String(repeating: " ", count: column)
    let lines = DotCommand.all.map { command in
      let summary = TextWidth.wrapped(command.summary, to: width - column).joined(separator: "\n" + blanks)
      return command.usage.count + 2 > column
        ? "\(command.usage)\n\(blanks)\(summary)" : "\(TextWidth.padded(command.usage, to: column))\(summary)"
    }
    let keys = TextWidth.wrapped(
      "Alt-Enter adds a line to an entry, Tab completes, Ctrl-R searches earlier entries.", to: width)
    say((lines + [""] + keys).joined(separator: "\n"))
  }
}
