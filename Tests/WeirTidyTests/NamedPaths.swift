/// The paths that a page of documentation names in backquotes.
struct NamedPaths {
  /// Names that stand for the folder of a module, such as `Tables` for `Sources/Core/WeirTables`.
  private let modules: [Substring: String]
  private let files: [String]

  init(among files: [RepositoryFile]) {
    self.files = files.map(\.path)
    let folders = files.filter { $0.module?.hasPrefix("Weir") == true }.map { $0.path.split(separator: "/").prefix(3) }
    modules = Dictionary(folders.map { ($0[2].dropFirst(4), $0.joined(separator: "/")) }) { first, _ in first }
  }

  /// The paths of a line that do not exist.
  /// - Parameter folder: the folder of the path before, where a file name without one is looked for.
  func missing(in line: Substring, _ folder: inout String) -> [String] {
    var missing: [String] = []
    for (index, part) in line.split(separator: "`", omittingEmptySubsequences: false).enumerated() where index % 2 == 1
    {
      guard let path = path(part, &folder), !exists(path) else { continue }
      missing.append(String(part))
    }
    return missing
  }

  /// From the root of the repository; nil for a name that is no path.
  private func path(_ text: Substring, _ folder: inout String) -> String? {
    guard text.first?.isLetter == true, !text.contains(" "), !text.contains("(") else { return nil }
    guard let slash = text.firstIndex(of: "/") else { return text.hasSuffix(".swift") ? "\(folder)/\(text)" : nil }
    let rest = text.hasSuffix("/") ? text[slash...].dropLast() : text[slash...]
    let path = (modules[text[..<slash]] ?? String(text[..<slash])) + rest
    folder = path.hasSuffix(".swift") ? path.split(separator: "/").dropLast().joined(separator: "/") : path
    return path
  }

  /// `*` and `<name>` stand for any text.
  private func exists(_ path: String) -> Bool {
    guard let start = path.firstIndex(where: { $0 == "*" || $0 == "<" }),
      let end = path.lastIndex(where: { $0 == "*" || $0 == ">" })
    else {
      return files.contains { $0 == path || $0.hasPrefix(path + "/") }
    }
    let (before, behind) = (path[..<start], path[path.index(after: end)...])
    return files.contains { $0.hasPrefix(before) && ($0.hasSuffix(behind) || $0.contains(behind + "/")) }
  }
}
