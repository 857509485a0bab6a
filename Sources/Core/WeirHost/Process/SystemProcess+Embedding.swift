import CLibrary

// Services for a program that loads Weir as a library.
extension SystemProcess {
  /// A path or an argument of the system, whose bytes need not be UTF-8.
  package static func text(_ name: UnsafePointer<CChar>) -> String { SystemName.text(name) }

  static var temporaryDirectory: String { environment("TMPDIR").flatMap { $0.isEmpty ? nil : $0 } ?? "/tmp" }

  /// Makes a new directory in `$TMPDIR` or `/tmp` that only this user can enter. The caller removes it, so nothing in
  /// it is synced.
  package static func makeTemporaryDirectory(prefix: String) throws(HostError) -> String {
    let parent = temporaryDirectory
    var template = SystemName.bytes(FilePath.join(parent, prefix + String(repeating: "X", count: 6)))
    guard mkdtemp(&template) != nil else { throw HostError.last("make a directory in", parent) }
    let path: String = SystemName.text(template)
    TemporaryDirectories.insert(path)
    return path
  }
}
