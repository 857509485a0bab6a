/// The exit status of the command. A script can choose another one by `exit`.
package struct ExitCode: RawRepresentable, Equatable, Sendable {
  package let rawValue: Int32

  package init(rawValue: Int32) { self.rawValue = rawValue }

  package static let success = ExitCode(rawValue: 0)
  /// The script raised an error, or did not parse.
  package static let scriptError = ExitCode(rawValue: 1)
  /// The command line was not understood.
  package static let usage = ExitCode(rawValue: 2)
  /// The script could not be read, or the output or a server's last rows not be written.
  package static let inputOutput = ExitCode(rawValue: 3)
  /// Stopped by Ctrl-C: 128 and the number of the signal, as shells count.
  package static let interrupted = ExitCode(rawValue: 130)

  /// The codes that the command gives by itself, and what they mean in help and manual.
  static let documented: [(code: ExitCode, meaning: String)] = [
    (success, "success"), (scriptError, "script error"), (usage, "usage"),
    (inputOutput, "script not readable or output not writable"), (interrupted, "interrupted"),
  ]
}
