import Weir
import WeirEditor
import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

extension Subcommand {
  static let formatting = Subcommand(
    word: "fmt", usage: "weir fmt [--check] [--indent N|tab] [PATH...]",
    summary: "sets the indentation and spacing of scripts.",
    details: """
      Sets the indentation and spacing of scripts, and of the .dos and .sql files in folders. Comments, line breaks and
      the encoding stay. Without a path, or with -, it formats standard input to standard output. A file with a syntax
      error is not changed, and gives the exit status 1.
      """,
    options: [
      SubcommandOption("--check", "change nothing; list the files that need formatting, with the exit status 1"),
      .indent,
    ]
  ) { tool, arguments throws(UsageError) in
    var run = FormatRun(tool: tool, indent: try arguments.indent(), isChecking: arguments["--check"] != nil)
    if arguments.operands.isEmpty, tool.streams.input.isTerminal {
      throw UsageError(description: "'fmt' needs a file or folder, or a script on standard input")
    }
    for path in arguments.operands.isEmpty ? ["-"] : arguments.operands { run.format(path) }
    return run.status
  }
}

extension SubcommandOption {
  static let indent = SubcommandOption("--indent N|tab", "indent with N spaces or with a tab; the default is 4")
}

extension SubcommandArguments {
  func indent() throws(UsageError) -> IndentUnit {
    guard let setting = self["--indent"] else { return .standard }
    guard let unit = IndentUnit(setting) else {
      throw UsageError(description: "'--indent' takes a number from 1 to 8 or 'tab', not '\(setting)'")
    }
    return unit
  }
}

/// One run of `weir fmt`. A file that fails does not stop the others.
private struct FormatRun {
  let tool: CommandLineTool
  let indent: IndentUnit
  let isChecking: Bool
  private(set) var status = ExitCode.success
  /// Keeps the texts for the messages of their errors. It runs nothing and opens no database.
  private let session: SessionContext

  /// As in the language server. The tree takes many times the memory of its text.
  private static let fileBytesMax = 16 << 20

  init(tool: CommandLineTool, indent: IndentUnit, isChecking: Bool) {
    self.tool = tool
    self.indent = indent
    self.isChecking = isChecking
    var settings = SiteSettings(isReadOnly: true)
    settings.databaseDisk = MemoryDisk()
    session = SessionFactory(catalog: LanguageCatalog.functions, moduleDirectories: [])
      .makeSession(at: Site(on: tool.host, settings: settings))
  }

  mutating func format(_ path: String) {
    guard path != "-" else { return format(.standardInput) }
    do {
      let files = try ScriptFolder.files(in: path, endings: CommandLineTool.scriptEndings, on: tool.host.disk)
      if files.isEmpty { fail("there is no .dos or .sql file in '\(path)'", .inputOutput) }
      for file in files { format(.file(file)) }
    } catch { fail("\(error)", .inputOutput) }
  }

  private mutating func format(_ source: ScriptSource) {
    do {
      let script = try ScriptBytes(try read(source), name: source.name)
      let bytes = try script.replacingBlanks(toMatch: formatted(script) ?? script.text)
      if !isChecking, source == .standardInput { return try writeOutput(bytes) }
      guard bytes != script.bytes else { return }
      if isChecking {
        if status == .success { status = .scriptError }
      } else {
        try UserFile(source.name, on: tool.host.disk).replace { sink in try bytes.withUnsafeBytes(sink) }
      }
      tool.streams.output.writeLine(ControlCharacters.escaped(source.name))
    } catch { fail((error as? KernelError)?.text ?? "\(error)", .inputOutput) }
  }

  private func read(_ source: ScriptSource) throws -> [UInt8] {
    let limit = KernelError(.io, "'\(source.name)' is not a regular file of at most \(Self.fileBytesMax >> 20) MiB")
    guard case .file(let path) = source else {
      let bytes = try tool.streams.input.all()
      guard bytes.count <= Self.fileBytesMax else { throw limit }
      return bytes
    }
    if let file = try tool.host.disk.status(of: path), file.kind != .file || file.size > Self.fileBytesMax {
      throw limit
    }
    return try tool.host.disk.copiedContents(of: path)
  }

  /// Nil, after a report, for a script that stays as it is.
  private mutating func formatted(_ script: ScriptBytes) -> String? {
    let source = session.addSource(script.text, name: script.name)
    do { return try ScriptFormatter.format(source, indent: indent) } catch {
      guard case .syntax(let all) = error else {
        fail("'\(script.name)' is not formatted, because its meaning would change", .scriptError)
        return nil
      }
      let errors = source.unexpected(all.map { ScriptError($0, at: $0.span) }, \.self)
      for error in errors {
        let rendered = DiagnosticRenderer.render(error, in: session.sources)
        tool.streams.report(ScriptFailure(code: error.code, message: error.text, line: 0, rendered: rendered))
      }
      let cause = errors.isEmpty ? "a test case in it expects a syntax error" : "it has a syntax error"
      fail("'\(script.name)' is not formatted, because \(cause)", errors.isEmpty ? .success : .scriptError)
      return nil
    }
  }

  /// The output stream takes arbitrary bytes only in whole lines, so the device takes a last line that is not UTF-8.
  private func writeOutput(_ bytes: [UInt8]) throws {
    let end = bytes.lastIndex(of: 10)
    if let end { tool.streams.output.writeLine(Array(bytes[..<end])) }
    let last = Array(bytes[(end.map { $0 + 1 } ?? 0)...])
    if let text = String(validating: last, as: UTF8.self) { return tool.streams.output.write(text) }
    tool.streams.output.flush()
    let device = try tool.host.disk.open("/dev/stdout", .existing)
    try device.write(last, at: try device.size())
  }

  private mutating func fail(_ reason: String, _ code: ExitCode) {
    tool.streams.report("weir: \(reason)")
    if code.rawValue > status.rawValue { status = code }
  }
}
