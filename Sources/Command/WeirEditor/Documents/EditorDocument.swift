import WeirRuntime

/// A script that the editor has open, or that a request reads from the disk.
final class EditorDocument {
  /// An analysis and its input.
  struct Revision {
    let analysis: ScriptAnalysis
    let hints: [ScriptHint]
    let bytes: [UInt8]
    /// The function bodies that were replaced by blanks for this analysis.
    let skipped: [Range<Int>]
    /// The function bodies without findings, the skipped ones included.
    var cleanBodies: [Range<Int>]

    func covers(_ offset: Int) -> Bool { !skipped.contains { $0.touches(offset) } }
  }

  let uri: String
  /// The URI itself for a buffer without a file.
  let path: String
  var version: Int?
  var text: EditorText
  /// The latest analysis; it may be one of an earlier text.
  var revision: Revision?
  /// Whether `revision` is that of `text` and of the present modules.
  var isCurrent = false
  /// Whether the client's diagnostics are out of date.
  var needsDiagnostics = false
  /// The JSON text of the diagnostics that the client has.
  var published = ""
  /// The paths at which the latest analysis has looked for modules and included files.
  var dependencies: Set<String> = []

  init(uri: String, text: String) {
    (self.uri, path) = (uri, EditorURI.path(of: uri) ?? uri)
    self.text = EditorText(Array(text.utf8))
  }

  func noteEdit() { (isCurrent, needsDiagnostics) = (false, true) }

  func noteChangedDependency() {
    noteEdit()
    revision?.cleanBodies = []
  }

  /// The clean bodies of the latest analysis that no edit has touched since, as ranges of the present text.
  var unchangedBodies: [Range<Int>] {
    guard let revision, !revision.cleanBodies.isEmpty else { return [] }
    let (old, new) = (revision.bytes, text.bytes)
    let (common, shift) = (min(old.count, new.count), new.count - old.count)
    var (prefix, suffix) = (0, 0)
    while prefix < common, old[prefix] == new[prefix] { prefix += 1 }
    while suffix < common - prefix, old[old.count - 1 - suffix] == new[new.count - 1 - suffix] { suffix += 1 }
    return revision.cleanBodies.compactMap { body in
      if body.upperBound < prefix { return body }
      return body.lowerBound > old.count - suffix ? body.lowerBound + shift..<body.upperBound + shift : nil
    }
  }
}

extension Range<Int> {
  func touches(_ offset: Int) -> Bool { lowerBound <= offset && offset <= upperBound }
}
