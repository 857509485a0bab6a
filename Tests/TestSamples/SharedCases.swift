import Glibc

/// Divides the cases of a serial test among several processes, which `scripts/test` starts with one empty directory in
/// `WEIR_CLAIMS`. The first process to reach a case runs it.
package enum SharedCases {
  private static let directory: String? = getenv("WEIR_CLAIMS").map { String(cString: $0) }

  /// Returns false only if another process has taken the case.
  package static func claim(_ name: String) -> Bool {
    guard let directory else { return true }
    let entry: String = name.split(separator: "/").joined(separator: " ")
    return mkdir("\(directory)/\(entry)", 0o700) == 0 || errno != EEXIST
  }
}
