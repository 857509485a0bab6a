import WeirRuntime

/// A script that the editor has open, or that a request reads from the disk.
final class EditorDocument {
  let uri: String
  /// The URI itself for a buffer without a file.
  let path: String
  var version: Int?
  var text: EditorText
  /// The latest analysis; it may be one of an earlier text.
  var analysis: ScriptAnalysis?
  /// Whether `analysis` is that of `text` and of the present modules.
  var isCurrent = false
  /// Whether the client's diagnostics are out of date.
  var needsDiagnostics = false
  /// The paths at which the latest analysis has looked for modules and included files.
  var dependencies: Set<String> = []

  init(uri: String, text: String) {
    (self.uri, path) = (uri, EditorURI.path(of: uri) ?? uri)
    self.text = EditorText(Array(text.utf8))
  }

  func invalidate() { (isCurrent, needsDiagnostics) = (false, true) }
}
