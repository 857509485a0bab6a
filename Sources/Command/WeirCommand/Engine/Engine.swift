import WeirRuntime

/// The interpreter, as the command uses it.
///
/// One session: variables and functions stay defined from one `run` to the next. All calls come from one thread, except
/// `interrupt`.
package protocol Engine: AnyObject, Sendable {
  /// Parses `unit` as a whole, then runs it. What it shows goes to `output` while it runs.
  func run(_ unit: SourceUnit, into output: any UnitOutput) -> Outcome

  /// Stops the unit that runs, from any thread; without effect on a later one.
  func interrupt()

  /// Lets what scripts have started go on until `interrupt`.
  func stay()

  /// Waits for what scripts left running beside them; `interrupt` stops that.
  /// - Parameter isWanted: false stops it instead of waiting.
  /// - Returns: the errors of what ran so and that no script has seen.
  func finish(isWanted: Bool) -> [ScriptFailure]

  /// The errors of jobs that no script has seen; each is given once.
  func takeJobFailures() -> [ScriptFailure]

  /// Whether `text` is the beginning of something longer: an open bracket, string or comment, an unfinished statement,
  /// a query whose table is still to come, a `select`, `update` or `delete` without its `;`.
  func needsMoreInput(_ text: String) -> Bool

  /// Whether `line` begins another statement, while a change of all rows at the end of `text` could still get its
  /// condition.
  func leavesChangeOpen(_ line: String, below text: String) -> Bool

  /// Whether `line` is another statement, below a query that only waits for its `;`.
  func endsQuery(_ line: String, below text: String) -> Bool

  /// Names that could stand at the cursor.
  func completions(at context: CompletionContext) -> Completions

  /// Shows the last value again in the format of `output`; false when there is none.
  func showLast(into output: any UnitOutput) throws -> Bool

  /// Shows the rows of a table in memory from an offset on.
  /// - Parameter offset: nil for the last few rows.
  /// - Returns: the offset of the row that comes next.
  /// - Throws: when there is no such table.
  func showRows(of table: String, from offset: Int?, into output: any UnitOutput) throws -> Int

  /// Loads the edited modules again, and tells `output` their names. After an error, all keep their old code.
  func reloadModules(into output: any UnitOutput) -> Outcome

  /// Whether a loaded module was read from the file with this canonical path.
  func isModuleFile(_ path: String) -> Bool

  /// Goes on searching the module directories of a working directory that is about to be left.
  func keepModuleDirectories(relativeTo directory: String)

  /// Starts the nodes of the Raft groups in a configuration.
  func startCluster(_ configuration: Configuration, seed: UInt64) throws

  /// Lets later units run on a node of the cluster.
  /// - Parameter name: nil for the session outside of the nodes.
  /// - Returns: whether the node was started for this.
  func chooseNode(_ name: String?) throws -> Bool

  /// The node that units run on; nil outside of the nodes.
  var node: String? { get }

  /// Information about the session.
  var inspection: any Inspection { get }

  /// The errors, notes and warnings of a unit that is only parsed, in the order of their places. The engine runs no
  /// unit afterwards.
  func check(_ unit: SourceUnit, _ options: CheckOptions) -> [CheckFinding]
}

/// What is parsed at once.
package struct SourceUnit: Equatable, Sendable {
  package var text: String
  /// The name of the file, for errors.
  package var name: String
  /// The lines of the file before the text.
  package var linesBefore: Int
  package var origin: Origin

  package enum Origin: Equatable, Sendable {
    case script
    /// An entry at the prompt, in which `_` is the last value.
    case typed
    /// The file of `.read`, with its canonical path.
    case read(path: String)
  }

  package init(text: String, name: String, linesBefore: Int = 0, origin: Origin = .script) {
    self.linesBefore = linesBefore
    self.origin = origin
    self.text = text
    self.name = name
  }
}

/// How a unit ended.
package enum Outcome: Sendable {
  case completed
  /// At least one error; several when the unit does not parse.
  case failed([ScriptFailure])
  /// Stopped by `interrupt`.
  case interrupted(ScriptFailure)
  /// The script asked for the end of the process.
  case ended(ExitCode)
}

/// An error that a script did not catch.
package struct ScriptFailure: Sendable {
  /// The class of the error; may be empty.
  package var code: String
  /// The error message in one line, without its location.
  package var message: String
  /// Counted from the start of the unit, after its `linesBefore`; 0 when unknown.
  package var line: Int
  /// Nil where the error lies in another text than the unit.
  package var range: TextRange?
  /// Where the error lies if that is another text than the unit, such as an included file.
  package var place: FailurePlace?
  /// The functions of scripts that the error has passed, the innermost first.
  package var callers: [FailureCaller] = []
  /// What to write instead.
  package var hint: String?
  /// For people: place, message, source line, caret and hints, without a newline at the end.
  package var rendered: String

  package init(code: String, message: String, line: Int, range: TextRange? = nil, hint: String? = nil, rendered: String)
  {
    self.code = code
    self.message = message
    self.line = line
    self.range = range
    self.hint = hint
    self.rendered = rendered
  }
}

/// A range in a named text.
package struct FailurePlace: Sendable {
  package var file: String
  package var range: TextRange
}

/// A function on the way of an error, and where it was called.
package struct FailureCaller: Sendable {
  /// Empty for a function without a name.
  package var function: String
  package var file: String
  package var line: Int
}

/// From the first character to the one behind the last; lines and columns count from 1, columns in Unicode scalars.
package struct TextRange: Equatable, Sendable {
  package var start: (line: Int, column: Int)
  package var end: (line: Int, column: Int)

  package init(start: (line: Int, column: Int), end: (line: Int, column: Int)) {
    self.start = start
    self.end = end
  }

  package static func == (left: TextRange, right: TextRange) -> Bool {
    left.start == right.start && left.end == right.end
  }
}

/// What `--check` found.
package struct CheckFinding: Sendable {
  /// The severities of `AnalysisFinding`, and that of a `ScriptHint`.
  package enum Severity: String, Sendable { case error, note, warning, hint }

  package var severity: Severity
  package var failure: ScriptFailure
  /// Whether the settings turn this warning into an error.
  package var isFatal: Bool
  /// The function or plug-in that Weir lacks, if the finding is about one.
  var missingFeature: String?

  package init(_ severity: Severity, _ failure: ScriptFailure, isFatal: Bool = false) {
    self.isFatal = isFatal
    self.severity = severity
    self.failure = failure
  }
}

/// The settings of `--check` for one script.
package struct CheckOptions: Sendable {
  /// Whether functions that only Weir has get a warning.
  var isPortable: Bool
  /// Nil for the directories that the engine was made with.
  var moduleDirectories: [String]?
}
