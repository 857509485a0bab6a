import CLibrary

package enum FileOwnership {
  /// Whether a local path exists, and belongs to another user than that of this process.
  package static func isForeign(_ path: String) -> Bool {
    var found = stat()
    return stat(path, &found) == 0 && found.st_uid != geteuid()
  }
}
