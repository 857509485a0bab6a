import CLibrary

/// The files that a session with a policy may use. The empty value allows none.
package struct FileRules: Sendable {
  package enum Access: Sendable {
    case read, write
    /// Renames or removes the entry, which must not hold a protected path.
    case move
  }

  package enum Grant: Sendable {
    /// Reading and writing.
    case all
    /// Reading of names that do not begin with a dot.
    case visibleFiles
    /// Reading of files that end with `.dos` or `.dom`. The directory of the grant may itself be protected.
    case modules
  }

  /// The names of an absolute path without links. They are bytes, because `String` merges equivalent characters.
  private typealias Names = [[UInt8]]

  private var grants: [(root: Names, grant: Grant)] = []
  private var protected: [Names] = []
  private var marker: (path: String, isExempt: @Sendable () -> Bool)?
  private let refusal: String?

  /// `PATH_MAX` of Linux. It also limits the recursion of `resolve`.
  private static let pathBytesMax = 4096
  private static let linksMax = 40
  private static let (slash, dot) = (UInt8(ascii: "/"), UInt8(ascii: "."))

  /// - Parameter refusal: the reason in the errors of `check`; nil for that of a server.
  package init(refusal: String? = nil) { self.refusal = refusal }

  /// Opens everything below a directory.
  package mutating func allow(_ grant: Grant, below directory: String, on disk: any Disk) throws(HostError) {
    grants.append((try Self.resolved(directory, on: disk), grant))
  }

  /// Closes a file, or a directory with all its contents, whatever is allowed.
  package mutating func protect(_ path: String, on disk: any Disk) throws(HostError) {
    protected.append(try Self.resolved(path, on: disk))
  }

  /// Closes each directory that has a file at a relative path, wherever it is and whenever it was made.
  /// - Parameter isExempt: whether the calling task may use such directories.
  package mutating func protectDirectories(with path: String, unless isExempt: @escaping @Sendable () -> Bool) {
    marker = (path, isExempt)
  }

  /// Checks a path after `..` and links are resolved.
  /// - Parameter followsLink: false for an operation on the directory entry itself.
  /// - Returns: the resolved path.
  /// - Throws: `HostError.notAllowed`, also for a path that cannot be resolved, so that errors reveal nothing.
  package func check(
    _ path: String, for access: Access, followsLink: Bool = true, on disk: any Disk
  ) throws(HostError) -> String {
    let names: Names? = try? Self.resolved(path, followsLink: followsLink, on: disk)
    func refused(_ reason: String?) -> HostError {
      HostError(access == .read ? "read" : "write", path: path, code: HostError.notAllowed, detail: reason)
    }
    guard let names, allows(access, to: names, protected: protected) else { throw refused(refusal) }
    guard allows(access, to: names, protected: protected + markedDirectories(along: names, on: disk)) else {
      throw refused("only administrators may use a copy of a data directory")
    }
    return Self.text(names)
  }

  /// A directory whose marker cannot be looked up counts as marked.
  private func markedDirectories(along names: Names, on disk: any Disk) -> [Names] {
    guard let marker, !marker.isExempt() else { return [] }
    return names.indices.map { Array(names[...$0]) }.filter {
      do { return try disk.status(of: Self.text($0) + "/" + marker.path) != nil } catch { return true }
    }
  }

  private func allows(_ access: Access, to names: Names, protected: [Names]) -> Bool {
    let isProtected = protected.contains { names.starts(with: $0) || access == .move && $0.starts(with: names) }
    return grants.contains { root, grant in
      guard names.starts(with: root) else { return false }
      switch grant {
      case .all: return !isProtected
      case .visibleFiles:
        return !isProtected && access == .read && !names[root.count...].contains { $0.first == Self.dot }
      case .modules:
        let isModule = [".dos", ".dom"].contains { names.last?.suffix(4).elementsEqual($0.utf8) == true }
        return access == .read && isModule && !protected.contains { $0.count > root.count && names.starts(with: $0) }
      }
    }
  }

  // MARK: Resolving

  private static func resolved(_ path: String, followsLink: Bool = true, on disk: any Disk) throws(HostError) -> Names {
    // The system would read a path with a zero byte only up to that byte.
    guard !path.isEmpty, path.utf8.count < pathBytesMax, !path.utf8.contains(0) else {
      throw HostError("find", path: path, code: ENOENT)
    }
    let path = LocalDisk.expanded(path)
    if followsLink, let existing = try? disk.canonical(path) { return split(existing) }
    var resolver = Resolver(disk: disk, names: path.utf8.first == slash ? [] : split(try disk.canonical(".")))
    try resolver.walk(split(path), followsLastLink: followsLink)
    return resolver.names
  }

  /// Walks a path name by name, as the system does. Missing names stay as they are.
  private struct Resolver {
    let disk: any Disk
    var names: Names
    var linkCount = 0

    mutating func walk(_ path: Names, followsLastLink: Bool) throws(HostError) {
      for (index, name) in path.enumerated() where name != [FileRules.dot] {
        if name == [FileRules.dot, FileRules.dot] {
          _ = names.popLast()
          continue
        }
        let entry = FileRules.text(names + [name])
        guard let target = try disk.linkTarget(of: entry) else {
          // On a disk that ignores case, `canonical` gives the stored spelling. It fails for a missing name.
          names = (try? disk.canonical(entry)).map(FileRules.split) ?? names + [name]
          continue
        }
        guard followsLastLink || index < path.count - 1 else { return names.append(name) }
        linkCount += 1
        guard linkCount <= FileRules.linksMax else { throw HostError("follow the links of", path: entry, code: ELOOP) }
        if target.utf8.first == FileRules.slash { names = [] }
        try walk(FileRules.split(target), followsLastLink: true)
      }
    }
  }

  private static func split(_ path: String) -> Names { path.utf8.split(separator: slash).map { Array($0) } }

  private static func text(_ names: Names) -> String {
    String(decoding: [slash] + names.joined(separator: [slash]), as: UTF8.self)
  }
}
