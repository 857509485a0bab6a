/// Runs the examples of a page from top to bottom, and replaces their outputs by those of today.
struct PageRun {
  private(set) var parts: [PagePart]
  private let shell: ScratchShell
  /// The command of the session whose `dos` blocks have not run yet, and the indices of these blocks.
  private var command = "weir"
  private var scripts: [Int] = []

  /// Printed after each block of a session, to cut the session's output into that of its blocks.
  private static let separator = "-- end of block --"
  /// The commands of `sh` blocks build or measure, so the test cannot run them.
  private static let unrunCommands = [
    "swift ", "scripts/", ".ci/", "WEIR_", "export PATH=", "weir-bench ", "pip install ", "sudo apt-get install ",
  ]

  /// - Throws: `PageError` for a block that cannot be checked, and for a session that fails.
  init(_ parts: [PagePart], in shell: ScratchShell) throws {
    (self.parts, self.shell) = (parts, shell)
    for (index, part) in parts.enumerated() {
      switch part {
      case .prose: break
      case .generated(let name, _): self.parts[index] = .generated(name: name, lines: try GeneratedText.named(name))
      case .block(let info, let lines): try take(info, lines, at: index)
      }
    }
    try finishSession()
  }

  private mutating func take(_ info: String, _ lines: [String], at index: Int) throws {
    let words = info.split(separator: " ").map(String.init)
    if let file = words.first(where: { $0.hasPrefix("file=") }) {
      return try shell.write(lines, to: String(file.dropFirst("file=".count)))
    }
    switch words.first {
    case "dos":
      if words.count > 1 {
        try finishSession()
        command = words.dropFirst().joined(separator: " ")
      }
      scripts.append(index)
    case "text" where scripts.last == index - 2: break
    case "console":
      try finishSession()
      try setOutput(at: index, to: transcript(lines, lastFails: words.contains("fails")))
    // Tests/Python/embedding/test_package_manual.py runs these.
    case "pycon": break
    case "swift": try Self.requireCompiled(lines)
    case "sh" where lines.allSatisfy({ line in Self.unrunCommands.contains(where: line.hasPrefix) }): break
    default: throw PageError(description: "no test checks the block `\(info)` that begins with: \(lines.first ?? "")")
    }
  }

  /// Replaces the lines of a block, unless they differ only in the parts that the block marks as varying.
  private mutating func setOutput(at index: Int, to output: [String]) throws {
    guard case .block(let info, let written) = parts[index] else { return }
    if let varying = try VaryingOutput(info: info), varying.isSame(written, output) { return }
    parts[index] = .block(info: info, lines: output)
  }

  /// Runs the lines that begin with `$ `.
  /// - Parameter lastFails: whether the last command must fail. All others must succeed.
  private func transcript(_ lines: [String], lastFails: Bool) throws -> [String] {
    let commands = lines.filter { $0.hasPrefix("$ ") }
    return try commands.enumerated().flatMap { index, line -> [String] in
      [line] + (try run(String(line.dropFirst(2)), fails: lastFails && index == commands.count - 1))
    }
  }

  private func run(_ command: String, fails: Bool = false) throws -> [String] {
    let (status, lines) = try shell.run(command)
    guard (status != 0) == fails else {
      throw PageError(description: "`\(command)` \(fails ? "succeeds" : "fails"):\n" + lines.joined(separator: "\n"))
    }
    return lines
  }

  /// Runs the waiting `dos` blocks in one process. Each is parsed after those before it have run, as at the prompt.
  private mutating func finishSession() throws {
    guard !scripts.isEmpty else { return }
    defer { (command, scripts) = ("weir", []) }
    let code = scripts.map { Array(parts[$0].lines.dropFirst().dropLast()) }
    try shell.write(code.flatMap { $0 + ["go", "print(\"\(Self.separator)\")", "go"] }, to: ".session.dos")
    let outputs = try run(command + " .session.dos")
      .split(separator: Self.separator, omittingEmptySubsequences: false)
    guard outputs.count == scripts.count + 1, outputs[scripts.count].isEmpty else {
      throw PageError(description: "a session ends early or prints after its last block: \(outputs)")
    }
    for (index, output) in zip(scripts, outputs) {
      if index + 2 < parts.count, parts[index + 2].isOutput {
        try setOutput(at: index + 2, to: Array(output))
      } else if !output.isEmpty {
        throw PageError(description: "a `text` block is missing for: " + output.joined(separator: "\n"))
      }
    }
  }

  /// Swift examples are excerpts of `examples/embedding`, which is built and run with the tests.
  private static func requireCompiled(_ lines: [String]) throws {
    let files = try Repository.swiftFiles(under: Repository.root + "/examples/embedding")
    guard try files.contains(where: { try Repository.text(of: $0).lines.firstRange(of: lines) != nil }) else {
      throw PageError(description: "examples/embedding lacks the Swift block that begins with: \(lines.first ?? "")")
    }
  }
}
