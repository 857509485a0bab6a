import Weir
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
    let functions = engine.inspection.functions()
    let topics = LanguageTopic.all(named: name).map { FunctionEntry($0) } + FunctionEntry.seriesFunctions(named: name)
    let topic = topics.isEmpty ? nil : topics.map(help).joined(separator: "\n\n")
    if let entry = functions.first(where: { $0.name == name }) {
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
    let nearest = Suggestion.nearest(to: name, among: functions.map(\.name) + LanguageTopic.all.map(\.name))
    complain(
      "there is no function `\(name)`\(nearest.map { "; did you mean `\($0)`?" } ?? "; .search looks for words")")
  }

  private func help(_ entry: FunctionEntry) -> String {
    var lines = [entry.signature]
    if !entry.summary.isEmpty { lines.append("  \(entry.summary)") }
    if !entry.isBuiltIn { lines.append("  Defined in this session.") }
    var parts = [paragraphs(lines)] + entry.details.map { paragraphs(["  " + $0]) }
    if let parameters = entry.help?.allParameters, !parameters.isEmpty {
      let items = parameters.map { "  " + TextWidth.wrapped($0.line, to: width - 4).joined(separator: "\n    ") }
      parts.append((["Parameters:"] + items).joined(separator: "\n"))
    }
    return (parts + entry.examples.map(example)).joined(separator: "\n\n")
  }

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
