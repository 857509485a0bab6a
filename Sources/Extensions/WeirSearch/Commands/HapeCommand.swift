import WeirAnalytics

/// A parsed command line of `hape`, `swift_writer` or `sql_query`.
package struct HapeCommand: Sendable {
  /// One form of a command line.
  private struct Form {
    let name: String
    var required: [String] = []
    var optional: [String] = []
    let summary: String
  }

  /// The words before the options, such as `start havenask`; `swift_writer` and `sql_query` for these programs.
  package let name: String
  /// The values by the long names of the options, without dashes.
  package private(set) var options: [String: String] = [:]
  /// The program and its arguments, for another process.
  let words: [String]
  /// The text to print instead of running the command.
  package private(set) var help: String?

  private static let forms: [Form] = [
    Form(name: "validate", summary: "checks the configuration"),
    Form(name: "start havenask", summary: "starts havenask, bs, and swift if it does not run"),
    Form(name: "start swift", summary: "starts swift"),
    Form(name: "stop havenask", summary: "stops havenask and bs; the data stay"),
    Form(name: "stop swift", summary: "stops swift; the data stay"),
    Form(name: "stop container", required: ["ip", "name"], summary: "stops one node"),
    Form(name: "restart havenask", summary: "stops and starts havenask and bs"),
    Form(name: "restart swift", summary: "stops and starts swift"),
    Form(name: "restart container", required: ["ip", "name"], summary: "brings a stopped node back"),
    Form(
      name: "create table", required: ["table", "schema"], optional: ["partition", "full"],
      summary: "creates a direct table, or with -f a full table from a data file or folder"),
    Form(name: "delete table", required: ["table"], optional: ["keeptopic"], summary: "removes a table and its topic"),
    Form(name: "delete havenask", summary: "stops havenask, and removes its tables and their topics"),
    Form(name: "delete swift", summary: "stops swift, and removes its topics"),
    Form(name: "delete all", summary: "stops all services, and removes their data"),
    Form(name: "gs havenask", optional: ["table", "detail"], summary: "prints the state of the cluster as JSON"),
    Form(name: "gs swift", optional: ["table", "detail"], summary: "prints the state of swift and its topics"),
    Form(name: "gs bs", optional: ["table", "detail"], summary: "prints the state of the builds"),
    Form(name: "gs table", optional: ["table", "detail"], summary: "prints the state of the tables"),
    Form(name: "update candidate", summary: "reads the lists of machines again"),
    Form(name: "install", summary: "writes hape and its examples to /ha3_install, or to DIR"),
  ]

  private static let programs: [Form] = [
    Form(
      name: "swift_writer", required: ["zk", "topic", "count", "schema", "file"],
      summary: "sends the documents of a data file to the topic of a full table"),
    Form(name: "sql_query", required: ["query"], optional: ["address"], summary: "sends a query to a qrs"),
  ]

  /// Commands of Havenask's `hape`.
  private static let unbuilt = [
    "update offline-table-index", "update table-schema", "update hippo-config", "update load-strategy",
    "update template",
  ]

  private static let shortNames = [
    "-c": "config", "-v": "verbose", "-t": "table", "-p": "partition", "-s": "schema", "-f": "full", "-i": "ip",
    "-n": "name", "-d": "detail", "-h": "help",
  ]
  private static let flags = ["verbose", "detail", "keeptopic", "help"]
  private static let operands = [
    "config": "DIR", "table": "NAME", "partition": "N", "schema": "FILE", "full": "DATA", "count": "N",
    "topic": "NAME", "file": "DATA", "query": "SQL", "address": "URL",
  ]

  /// - Parameter program: `hape`, `swift_writer` or `sql_query`.
  /// - Throws: `SearchFailure` with the status 2 for an unknown command or option, or a missing option.
  package init(program: String, _ words: [String]) throws {
    self.words = [program] + words
    let given = try Self.split(words)
    var path = given.operands
    let isInstall = program == "hape" && path.count == 2 && path[0] == "install"
    if isInstall { options["directory"] = path.removeLast() }
    let name = ((program == "hape" ? [] : [program]) + path).joined(separator: " ")
    self.name = name
    let known = program == "hape" ? Self.forms : Self.programs
    if Self.unbuilt.contains(name) { throw SearchFailure.notBuilt("hape \(name)") }
    let related = known.filter { name.isEmpty || $0.name == name || $0.name.hasPrefix(name + " ") }
    if given.options.contains(where: { $0.name == "help" }), !related.isEmpty {
      help = Self.help(program, related)
      return
    }
    guard let form = known.first(where: { $0.name == name }) else {
      let choices = Set(related.map { $0.name.split(separator: " ")[path.count] }).sorted().joined(separator: ", ")
      let fault = related.isEmpty ? "unknown command \(name.cited)" : "one of these words is missing: \(choices)"
      throw SearchFailure("\(fault); try '\(program) -h'", status: 2)
    }
    let allowed = form.required + form.optional + (program == "hape" ? ["config", "verbose"] : [])
    for (option, written, value) in given.options {
      guard allowed.contains(option) else { throw SearchFailure("unknown option \(written) for `\(name)`", status: 2) }
      guard let value else { throw SearchFailure("the option \(written) needs a value", status: 2) }
      options[option] = value
    }
    let missing = form.required.filter { options[$0] == nil }
    guard missing.isEmpty else {
      throw SearchFailure(lines: missing.map { "`\(name)` needs the option \(Self.usage($0, program))" }, status: 2)
    }
  }

  private typealias Option = (name: String, written: String, value: String?)

  private static func split(_ words: [String]) throws -> (operands: [String], options: [Option]) {
    var (rest, operands, options) = (words[...], [String](), [Option]())
    while let word = rest.popFirst() {
      guard word.hasPrefix("-") else {
        operands.append(word)
        continue
      }
      // A value follows its option, or is attached: `--table=in0`, `-p2`.
      let isLong = word.hasPrefix("--")
      let written = String(isLong ? word.prefix { $0 != "=" } : word.prefix(2))
      let attached = word == written ? nil : String(word.dropFirst(written.count + (isLong ? 1 : 0)))
      let name = isLong ? String(written.dropFirst(2)) : shortNames[written] ?? ""
      options.append((name, written, flags.contains(name) ? "" : attached ?? rest.popFirst()))
    }
    return (operands, options)
  }

  private static func usage(_ option: String, _ program: String) -> String {
    let short = program == "hape" ? shortNames.first { $0.value == option }.map { $0.key + "|" } : nil
    return "\(short ?? "")--\(option)" + (flags.contains(option) ? "" : " " + (operands[option] ?? option.uppercased()))
  }

  private static func help(_ program: String, _ forms: [Form]) -> String {
    let lines = forms.map { form in
      let words =
        (program == "hape" ? [program, form.name] : [program]) + form.required.map { usage($0, program) }
        + form.optional.map { "[\(usage($0, program))]" } + (form.name == "install" ? ["[DIR]"] : [])
      return "  \(words.joined(separator: " "))\n      \(form.summary)\n"
    }
    let shared = """

      Options of all commands:
        -c|--config DIR   the folder with global.conf. Without it, `start` and `validate` take
                          \(SearchInstallation.defaultConfiguration), and the others the cluster that runs
        -v|--verbose      has no effect

      """
    return "Usage:\n" + lines.joined() + (program == "hape" ? shared : "")
  }

  /// Splits a command line as a shell does, with quotes and backslashes.
  static func words(of line: String) throws -> [String] {
    var (words, word, quote) = ([String](), String?.none, Unicode.Scalar?.none)
    var rest = line.unicodeScalars[...]
    while var next = rest.popFirst() {
      if quote == nil, next.properties.isWhitespace {
        if let ended = word.take() { words.append(ended) }
        continue
      }
      word = word ?? ""
      if next == quote || quote == nil && (next == "'" || next == "\"") {
        quote = quote == nil ? next : nil
        continue
      }
      if next == "\\", let escaped = rest.first,
        quote == nil || quote == "\"" && "\"\\$`".unicodeScalars.contains(escaped)
      {
        next = rest.removeFirst()
      }
      word?.unicodeScalars.append(next)
    }
    guard quote == nil else { throw SearchFailure("a quote of the command is not closed", status: 2) }
    return words + (word.map { [$0] } ?? [])
  }

  /// Whether the command can start a cluster that does not run.
  package var starts: Bool { name.hasPrefix("start ") || name == "restart havenask" || name == "restart swift" }
  /// Whether the command means the default configuration when it names none.
  package var takesDefault: Bool { name.hasPrefix("start ") || name == "validate" }

  /// The value of an option that counts shards.
  func shardCount(_ option: String) throws -> Int {
    let text = options[option] ?? "1"
    guard let count = Int(text), (1...4096).contains(count) else {
      throw SearchFailure("\(option == "count" ? "--count" : "-p") is a number from 1 to 4096, not \(text.cited)")
    }
    return count
  }
}

/// The outcome of a command.
package struct HapeReport: Sendable {
  /// The lines for standard output and for standard error.
  package var output: [String] = []
  package var errors: [String] = []
  package var status = 0
  /// The state that `gs` prints.
  package var state: JSONValue?

  package init() {}

  package mutating func fail(_ error: any Error) {
    let failure = SearchFailure(error)
    errors += failure.lines
    status = failure.status
  }
}
