import CEditLine
import WeirHost

// Commands for changing code and running it again, and those that use the shell.
extension Prompt {
  private static let listedEntries = 20

  func listHistory(_ word: String) {
    guard let count = word.isEmpty ? Self.listedEntries : word == "all" ? .max : Int(word), count > 0 else {
      return complain(".history takes a positive number or `all`, not `\(word)`")
    }
    guard !state.entries.isEmpty else { return say("the history is empty") }
    let digits = String(state.entries.count).count
    let listed = state.entries.indices.suffix(count).map { index in
      let number = String(index + 1)
      let lines = state.entries[index].split(separator: "\n", omittingEmptySubsequences: false)
      return String(repeating: " ", count: digits - number.count) + number + "  "
        + lines.joined(separator: "\n" + String(repeating: " ", count: digits + 2))
    }
    say(listed.joined(separator: "\n"))
  }

  func reloadModules() {
    let outcome = tool.interrupts.whileCalling({ [engine] in engine.interrupt() }) {
      engine.reloadModules(into: output)
    }
    tool.report(outcome)
    state.commandStatus = outcome.exitCode
  }

  func edit(_ path: String) {
    let name = path.filter { $0 != "\"" }
    do {
      if name.isEmpty { return try editLastScript() }
      guard try editFile(name) else { return }
      if engine.isModuleFile(try tool.host.disk.canonical(name)) { reloadModules() } else { readScript(name) }
    } catch { complain(error) }
  }

  private func editLastScript() throws {
    let disk = tool.host.disk
    // Only the user can enter this directory. An entry may have a password.
    let directory = try SystemProcess.makeTemporaryDirectory(prefix: "weir-edit-")
    let edited = Result { () throws -> String? in
      let path = FilePath.join(directory, "entry.dos")
      try disk.write(Array((state.lastScript.isEmpty ? "" : state.lastScript + "\n").utf8), to: path)
      // Saving is then noticed even where file times are coarse.
      try disk.setModified(0, of: path)
      return try editFile(path) ? try tool.reader.read(.file(path)).text : nil
    }
    try disk.removeTree(directory)
    guard var text = try edited.get() else { return }
    while text.last?.isWhitespace == true { text.removeLast() }
    guard !text.isEmpty else { return }
    state.lastScript = text
    remember(text)
    tool.streams.report(text)
    state.commandStatus = run(SourceUnit(text: text, name: "<input>", origin: .typed))
  }

  /// Opens a file in the user's editor.
  /// - Returns: whether the user has saved it.
  private func editFile(_ path: String) throws -> Bool {
    let before = try tool.host.disk.status(of: path)
    // The name must not be taken for an option, or for code of the shell.
    let word = FilePath.join(".", path).split(separator: "'", omittingEmptySubsequences: false).joined(
      separator: "'\\''")
    let status = lendTerminal(to: "\(PromptEnvironment.editorCommand) '\(word)'")
    guard status == 0 else {
      complain("nothing has run: the editor `\(PromptEnvironment.editorCommand)` ended with status \(status)")
      return false
    }
    guard let after = try tool.host.disk.status(of: path), after != before else {
      tool.streams.report("weir: nothing has run, because the text was not saved")
      return false
    }
    return true
  }

  func runShell(_ command: String) {
    let status = lendTerminal(to: command.allSatisfy(\.isWhitespace) ? "exec \"${SHELL:-sh}\"" : command)
    if status != 0 { complain(status < 0 ? "cannot start /bin/sh" : "the command ended with status \(status)") }
  }

  private func lendTerminal(to command: String) -> Int32 {
    tool.streams.output.flush()
    return weir_edit_run_shell(command)
  }

  func changeDirectory(_ path: String) {
    var name = path.filter { $0 != "\"" }
    if name == "~" || name.hasPrefix("~/"), let home = PromptEnvironment.home.value { name = home + name.dropFirst() }
    do {
      if name.isEmpty { return say(try tool.host.disk.canonical(".")) }
      if let obstacle = obstacleToLeaving() { return complain("cannot change the directory: \(obstacle)") }
      let target = try tool.host.disk.canonical(name)
      // A working directory that has been removed has no modules.
      if let left = try? tool.host.disk.canonical(".") { engine.keepModuleDirectories(relativeTo: left) }
      if let reason = weir_edit_change_directory(target) {
        complain("cannot enter '\(name)': \(String(cString: reason))")
      }
    } catch { complain(error) }
  }

  /// Databases and stored tables keep their paths as a script has written them. With a relative path, they would
  /// write their next files into the new directory.
  private func obstacleToLeaving() -> String? {
    let home = tool.site.directory
    guard home.hasPrefix("/") else { return "the data directory '\(home)' is a relative path" }
    // A data directory that does not exist yet has no open files.
    let inside = FilePath.join((try? tool.host.disk.canonical(home)) ?? home, "")
    return openFiles().subtracting(state.inheritedFiles).filter { !$0.hasPrefix(inside) }.min().map {
      "'\($0)' is open, and belongs to a file, database or table outside the data directory"
    }
  }

  /// The regular files that the process has open; none on a system without `/proc`.
  func openFiles() -> Set<String> {
    let (disk, folder) = (tool.host.disk, "/proc/self/fd")
    // Pipes, sockets and descriptors that have been closed since the listing have no path.
    let targets = ((try? disk.list(folder)) ?? []).compactMap { try? disk.canonical(FilePath.join(folder, $0)) }
    return Set(targets.filter { (try? disk.status(of: $0))?.kind == .file })
  }
}
