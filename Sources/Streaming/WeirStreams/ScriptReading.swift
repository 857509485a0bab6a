import WeirHost

/// One run of a script file in a session that goes on afterwards, as with `.read` at the prompt.
///
/// A later run of the same file replaces the engines and subscriptions of this one when it creates others with their
/// names. Everywhere else, a name that is in use is an error.
///
///     ScriptReading.current.withValue(ScriptReading(path: path)) { … }
package final class ScriptReading: Sendable {
  /// The run that the calling task belongs to.
  package static let current = TaskLocal<ScriptReading>()

  private let path: String

  package init(path: String) { self.path = path }

  /// Whether the calling task runs the same file.
  var isOfRunningFile: Bool { ScriptReading.current.value?.path == path }

  /// Whether the calling task is a later run of the same file.
  var isSuperseded: Bool { isOfRunningFile && ScriptReading.current.value !== self }
}
