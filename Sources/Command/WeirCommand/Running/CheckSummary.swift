/// The last lines of `--check`: the features that Weir lacks, and the files that need none of them.
struct CheckSummary {
  private var fileCount = 0
  /// The files without an error or a note.
  private var cleanFiles: [String] = []
  /// The number of files that need each function or plug-in.
  private var missingFeatures: [String: Int] = [:]

  mutating func add(_ file: String, _ findings: [CheckFinding]) {
    fileCount += 1
    if !findings.contains(where: { $0.severity == .error || $0.severity == .note }) { cleanFiles.append(file) }
    for feature in Set(findings.compactMap(\.missingFeature)) { missingFeatures[feature, default: 0] += 1 }
  }

  mutating func addUnreadable() { fileCount += 1 }

  /// Nil for a single file that needs no missing feature: its findings say everything.
  var text: String? {
    guard fileCount > 1 || !missingFeatures.isEmpty else { return nil }
    var lines: [String] = missingFeatures.isEmpty ? [] : ["Weir lacks:"]
    for feature in missingFeatures.keys.sorted() {
      lines.append("  \(feature), in \(Self.files(missingFeatures[feature, default: 0]))")
    }
    let listed: [String] = cleanFiles.count < fileCount ? cleanFiles : []
    let verb: String = cleanFiles.count == 1 || fileCount == 1 ? "names" : "name"
    lines.append(
      "\(cleanFiles.count) of \(Self.files(fileCount)) \(verb) nothing that is missing or wrong"
        + (listed.isEmpty ? "." : ":"))
    return (lines + listed.map { "  " + $0 }).joined(separator: "\n")
  }

  private static func files(_ count: Int) -> String { count == 1 ? "1 file" : "\(count) files" }
}
