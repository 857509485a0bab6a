import Glibc
import Testing
import WeirCommand

/// What is made from the list of options.
@Suite struct ManualTests {
  @Test(arguments: Shell.allCases) func aShellCompletesEveryOption(shell: Shell) {
    let script = ShellCompletions.script(for: shell)
    for option in CommandOption.all {
      for name in option.names { #expect(script.contains(shell == .fish ? String(name.drop { $0 == "-" }) : name)) }
      if shell != .bash { #expect(script.contains(option.summary)) }
    }
    for other in Shell.allCases { #expect(script.contains(other.rawValue)) }
  }

  /// What bash offers for the last word of a command line.
  @Test(arguments: [
    (["--js"], "--json"), (["--completions", "f"], "fish"), (["--co"], "--config --completions"), (["-c", "1"], ""),
    (["/usr/inclu"], "/usr/include"), (["a.dos", "/etc/nsswitc"], "/etc/nsswitch.conf"), (["si"], "sim"),
    (["--home", "/tmp", "sim", "--no"], "--nodes"), (["serve", "--rest"], "--rest-port"),
    (["test", "a.dos", "--ju"], "--junit"), (["serve", "/etc/nsswitc"], "/etc/nsswitch.conf"),
    (["datax", "--"], "--params --strict --remote"), (["lsp", "--"], "--module-dir --portable --indent"),
  ]) func bashOffersWhatFits(words: [String], offered: String) throws {
    guard access("/bin/bash", X_OK) == 0 else { return }
    let line = (["weir"] + words).joined(separator: " ")
    let check =
      ShellCompletions.script(for: .bash)
      + "COMP_WORDS=(\(line)); COMP_CWORD=\(words.count); _weir; echo \"<${COMPREPLY[*]}>\"\n"
    let terminal = try PseudoTerminal(columns: 200)
    try terminal.start("/bin/bash", ["-c", check], environment: ["PATH": "/usr/bin:/bin"])
    try terminal.expect("<\(offered)>")
    #expect(try terminal.waitForExit() == 0)
  }

  @Test func theManualTellsOfEveryOptionAndCommand() {
    let manual = ManualPage.text(version: "9.9")
    func isListed(_ name: String) -> Bool {
      manual.contains("\n.B " + name.split(separator: "-", omittingEmptySubsequences: false).joined(separator: "\\-"))
    }
    for option in CommandOption.all { #expect(isListed(option.names[0])) }
    for command in ["help", "mode", "watch", "quit"] { #expect(isListed("\\&.\(command)")) }
    for name in PromptEnvironment.allCases { #expect(isListed(name.rawValue)) }
    // Every line that begins with a dot is a request that `man` knows.
    for line in manual.split(separator: "\n") where line.hasPrefix(".") {
      #expect([".TH", ".SH", ".TP", ".B", ".br"].contains { line == $0 || line.hasPrefix($0 + " ") })
    }
  }

  @Test(arguments: [
    ("sim", "--mutant NAME"), ("datax", "-p, --params TEXT"), ("lsp", "--portable"), ("ui", "--rest-port"),
  ]) func aSubcommandHasItsOwnHelp(word: String, option: String) throws {
    let text = try Sandbox().run("weir \(word) --help; echo $?")
    #expect(text.hasPrefix("Usage: weir ") && text.prefix { $0 != "\n" }.split(separator: " ").contains(word[...]))
    #expect(text.contains("\n  " + option) && text.hasSuffix("\n0\n") && !text.contains("weir serve"), "\(text)")
  }

  @Test func theLanguageServerTakesTheOptionsOfClientsAndScripts() throws {
    let options = "--stdio --clientProcessId=7 --module-dir=m --portable --home h --read-only --simulate=2"
    let exit = #"printf 'Content-Length: 33\r\n\r\n{"jsonrpc":"2.0","method":"exit"}'"#
    #expect(try Sandbox().run("\(exit) | weir lsp \(options); echo $?") == "1\n")
    #expect(try Sandbox().run("weir lsp --stdi; echo $?").hasPrefix("weir: unknown option '--stdi' for 'lsp'"))
  }

  @Test func helpTellsOfEveryOption() {
    for option in CommandOption.all { #expect(fullHelpText.contains("  \(option.names[0])")) }
  }

  @Test func theShortHelpFitsOnOneScreen() {
    let lines: [Substring] = helpText.split(separator: "\n", omittingEmptySubsequences: false)
    #expect(lines.count <= 24 && lines.allSatisfy { $0.count < 80 })
  }

  @Test func theShortHelpNamesOptionsAndCommandsThatExist() {
    let options: [Substring] = helpText.split { !$0.isLetter && $0 != "-" }.filter { $0.hasPrefix("--") }
    let commands: [Substring] = helpText.split(separator: "\n  weir ").dropFirst().map { $0.prefix { $0.isLowercase } }
    #expect(options.contains("--help-all") && commands.contains("serve"))
    for name in options + commands where !name.isEmpty { #expect(fullHelpText.contains("\n  \(name) "), "\(name)") }
  }
}
