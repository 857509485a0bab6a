import WeirHost

extension Subcommand {
  static let examples = [
    Subcommand(
      word: "example", usage: "weir example [NAME [ARG...]]", summary: "lists the example scripts, or runs one."
    ) { tool, words throws(UsageError) in try tool.runExample(words) }
  ]
}

extension CommandLineTool {
  fileprivate func runExample(_ words: [String]) throws(UsageError) -> ExitCode {
    let isJSON = words.first == "--json"
    let words = words.dropFirst(isJSON ? 1 : 0)
    let examples: ExampleFolder
    do { examples = try ExampleFolder(on: host.disk) } catch {
      streams.report("weir: \(error)")
      return .inputOutput
    }
    guard let word = words.first, word != "--help", word != "-h" else { return list(examples) }
    guard let name = examples.names.first(where: { $0 == word || $0 + ".dos" == word }) else {
      throw UsageError(description: "there is no example '\(word)', only \(examples.names.joined(separator: ", "))")
    }
    let (script, arguments) = (ScriptSource.file(examples.path(of: name)), Array(words.dropFirst()))
    // `WEIR_HOME` has the user's own data, so it does not count.
    var tool = self
    tool.site.home = settings.home ?? HomeDirectory.memory
    return isJSON ? tool.runJSON(script, arguments: arguments) : tool.runScript(script, arguments: arguments)
  }

  private func list(_ examples: ExampleFolder) -> ExitCode {
    let width = (examples.names.map(\.count).max() ?? 0) + 2
    for name in examples.names {
      let padding = String(repeating: " ", count: width - name.count)
      do { streams.output.write(name + padding + (try examples.summary(of: name)) + "\n") } catch {
        streams.report("weir: \(error)")
        return .inputOutput
      }
    }
    streams.output.write("\n`weir example NAME` runs one. The scripts and their data are in \(examples.directory)\n")
    return .success
  }
}

/// The folder of the example scripts: `$WEIR_EXAMPLES`, which the wheel sets, or `examples` in the checkout that this
/// program was built in.
private struct ExampleFolder {
  let directory: String
  let names: [String]
  private let disk: any Disk

  init(on disk: any Disk) throws {
    self.disk = disk
    directory = try SystemProcess.environment("WEIR_EXAMPLES") ?? ExampleFolder.inCheckout(on: disk)
    names = try disk.list(directory).filter { $0.hasSuffix(".dos") }.map { String($0.dropLast(4)) }
  }

  private static func inCheckout(on disk: any Disk) throws -> String {
    var directory = try disk.canonical("/proc/self/exe")
    while directory.count > 1 {
      directory = FilePath.parent(of: directory)
      let examples = FilePath.join(directory, "examples")
      if try disk.exists(FilePath.join(examples, "minute_bars.dos")) { return examples }
    }
    throw KernelError(.io, "the examples come with the wheel and the source; set WEIR_EXAMPLES to their folder")
  }

  func path(of name: String) -> String { FilePath.join(directory, name + ".dos") }

  /// The first sentence of the script's opening comment, up to a colon.
  func summary(of name: String) throws -> String {
    let lines = String(decoding: try disk.contents(of: path(of: name)), as: UTF8.self).split(separator: "\n")
    let words = lines.prefix { $0.hasPrefix("// ") }.flatMap { $0.dropFirst(3).split(separator: " ") }
    let end = words.firstIndex { $0.hasSuffix(".") || $0.hasSuffix(":") }
    return end.map { words[...$0].joined(separator: " ").dropLast() + "." } ?? words.joined(separator: " ")
  }
}
