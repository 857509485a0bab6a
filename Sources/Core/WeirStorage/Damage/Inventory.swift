import WeirHost
import WeirLog

/// The list of the objects in a home, by which a check tells a loss from a drop.
///
///     try create(manifest)                                   // durably
///     inventory.add(manifest, of: "the table t", as: .manifest)
///     try inventory.remove(manifest)
///     try drop(manifest)
///
/// Each entry is a file of its own in `.inventory`, so processes need no common lock. An entry is added after its
/// object is durable, and removed durably before its drop. So a crash can leave an object without an entry, as earlier
/// releases do, but never the reverse. That is why an entry is not synced, and a torn one counts as none.
package struct Inventory: Sendable {
  /// The use of the spare copy that an entry has of its file.
  package enum Kind: UInt8, Sendable {
    /// There is no copy.
    case presence = 1
    /// The file has a checksum. The copy only serves a rescue, and may be older after a crash.
    case manifest
    /// The file is compared with the copy, so the entry is removed before the file changes.
    case text
  }

  package struct Entry: Equatable {
    /// The file of the entry itself.
    let location: String
    let path: String
    /// The object in words, such as "the database dfs://a".
    package let owner: String
    let kind: Kind
    let spare: [UInt8]

    /// Whether the object was lost, and a new one has taken its place.
    var isOfLoss: Bool { location.hasSuffix(Inventory.lossSuffix) }

    /// The number of bits in which the start of a file differs from the copy.
    func differingBits(in bytes: ArraySlice<UInt8>) -> Int {
      zip(bytes, spare).reduce(0) { $0 + ($1.0 ^ $1.1).nonzeroBitCount }
    }
  }

  package static let folderName = ".inventory"
  private static let mark: FormatMark = "weirinv1"
  private static let lossSuffix = ".lost"

  let root: String
  let disk: any Disk

  package init(of root: String, on disk: any Disk) {
    self.root = FilePath.normalized(root)
    self.disk = disk
  }

  var folder: String { FilePath.join(root, Self.folderName) }

  /// Nil for a path outside the root, which gets no entry.
  private func relative(_ path: String) -> String? {
    let path = FilePath.normalized(path)
    if root == "." { return path.hasPrefix("/") || path.hasPrefix("../") ? nil : path }
    let prefix = FilePath.join(root, "")
    return path.hasPrefix(prefix) ? String(path.dropFirst(prefix.count)) : nil
  }

  private func location(of path: String) -> String? {
    relative(path).map { FilePath.join(folder, PathWord.encoded($0)) }
  }

  // MARK: Reading

  func entries() throws -> [Entry] { try disk.paths(in: folder, of: .file).compactMap(entry(at:)) }

  /// The listed files with a name.
  package func paths(named name: String) throws -> [String] {
    try entries().map(\.path).filter { FilePath.name(of: $0) == name }
  }

  package func entry(of path: String) throws -> Entry? { try location(of: path).flatMap(entry(at:)) }

  func entry(at location: String) throws -> Entry? {
    guard try onDisk({ try disk.exists(location) }) else { return nil }
    let bytes: [UInt8]
    do { bytes = try disk.copiedContents(of: location) } catch {
      guard error.isMissingFile else { throw KernelError(error) }
      return nil
    }
    let contents = Array(bytes.dropFirst(16))
    guard ManifestFile.framed(contents, kind: Self.mark) == bytes else { return nil }
    return try contents.withUnsafeBytes { contents in
      var decoder = ByteDecoder(contents, at: FilePlace(location))
      let (path, owner) = (FilePath.join(root, try decoder.text()), try decoder.text())
      guard let kind = Kind(rawValue: try decoder.number()), relative(path) != nil else { return nil }
      return Entry(location: location, path: path, owner: owner, kind: kind, spare: Array(try decoder.rest()))
    }
  }

  /// Reads a text file that users may edit.
  /// - Parameters:
  ///   - isValid: tells whether contents that differ from the copy can be the result of an edit.
  ///   - notify: gets the text for a change that may be either an edit or a fault.
  /// - Throws: `.io` for invalid contents that are the usual result of a fault.
  package func checkedContents(
    of path: String, isValid: (_ bytes: [UInt8], _ spare: [UInt8]) throws -> Bool, notify: (String) -> Void
  ) throws -> [UInt8] {
    let known = try entry(of: path)
    let bytes = try disk.copiedContents(of: path)
    // Another process may be replacing both.
    guard let known, known.kind == .text, bytes != known.spare, try entry(of: path) == known else { return bytes }
    let isCut: Bool = known.spare.starts(with: bytes)
    guard isCut || bytes.count == known.spare.count || bytes.contains(0) else { return bytes }
    let advice: String = "if you edited it, remove '\(known.location)'"
    guard try isValid(bytes, known.spare) else {
      throw KernelError.corruption("the file '\(path)' is damaged: Weir wrote other contents (\(advice))")
    }
    notify(
      "\(known.owner): the file '\(path)' \(isCut ? "has lost its end" : "was changed outside Weir") "
        + "(\(advice); if not, remove the file, and `weir recover` restores its former text)")
    return bytes
  }

  // MARK: Writing

  /// Adds or renews an entry.
  /// - Precondition: the file is durable, and nobody drops it meanwhile.
  package func add(_ path: String, of owner: String, as kind: Kind) {
    guard let relative = relative(path), let location = location(of: path) else { return }
    var encoder = ByteEncoder()
    encoder.add(relative)
    encoder.add(owner)
    encoder.add(kind.rawValue)
    do {
      try Simulation.keepingTurn {
        if kind != .presence { encoder.add(try disk.copiedContents(of: path)) }
        let bytes = ManifestFile.framed(encoder.bytes, kind: Self.mark)
        try disk.makeDirectories(folder)
        let file = try disk.open(location, .readWrite)
        try file.write(bytes, at: 0)
        if try file.size() > bytes.count { try file.truncate(to: bytes.count) }
      }
    } catch {
      // The object is committed. The check for its loss is missing, until `addUnlisted` finds it.
      if kind == .manifest, let refusal = error as? HostError { SpareNotice.give(for: path, refusal) }
    }
  }

  /// Removes an entry durably, before a drop.
  /// - Parameter keepsLoss: the record of `noteCreation` stays, because only a failed creation is undone.
  package func remove(_ path: String, keepsLoss: Bool = false) throws {
    guard let location = location(of: path) else { return }
    try onDisk {
      try Simulation.keepingTurn {
        guard try disk.exists(folder) else { return }
        try disk.removeTree(location)
        if !keepsLoss { try disk.removeTree(location + Self.lossSuffix) }
        try disk.syncDirectory(folder)
      }
    }
  }

  /// Called before an object is created. If a lost one had its path, checks go on reporting that loss, so that no
  /// backup replaces its last copy by the new, empty object.
  /// - Parameter exists: whether the object exists, where the presence of its path does not tell.
  /// - Returns: whether an object was lost.
  @discardableResult
  package func noteCreation(of path: String, exists: Bool? = nil) throws -> Bool {
    try onDisk {
      try Simulation.keepingTurn {
        guard let entry = try entry(of: path), try !(exists ?? disk.exists(path)) else { return false }
        try disk.rename(entry.location, to: entry.location + Self.lossSuffix)
        return true
      }
    }
  }

  /// Ends the reports of `noteCreation`, because the object has been restored.
  func noteRestore(of path: String) throws {
    try onDisk {
      guard let location = location(of: path), try disk.exists(location + Self.lossSuffix) else { return }
      try disk.removeTree(location + Self.lossSuffix)
      try disk.syncDirectory(folder)
    }
  }

  /// Runs a script's removal of a file or directory, which counts as the drop of the objects in it.
  package func dropping(_ path: String, by removal: () throws -> Void) throws {
    var inner: String?
    do {
      if try disk.exists(folder) {
        inner = Inventory(of: try disk.canonical(root), on: disk).relative(try disk.canonical(path))
      }
    } catch {
      // The removal reports a wrong path, and needs no access to the home.
    }
    // It goes first, because the session may lack the right to it.
    try removal()
    guard let inner else { return }
    for entry in try entries() where (entry.path + "/").hasPrefix(FilePath.join(root, inner) + "/") {
      if try !disk.exists(entry.path) || disk.entryKind(of: entry.path) == .directory && disk.list(entry.path).isEmpty {
        try remove(entry.path)
      }
    }
  }

  /// Adds the entry of an existing file that has none, as after an upgrade or a crash.
  /// - Precondition: nobody drops it meanwhile.
  package func addUnlisted(_ path: String, of owner: String, as kind: Kind) throws {
    guard let status = try disk.status(of: path), status.kind == .file || kind == .presence, relative(path) != nil,
      try entry(of: path) == nil
    else { return }
    // A damaged manifest must not become the spare copy. Checks report it without an entry.
    do { if kind == .manifest { try FramedFile.verify(path, as: .manifest, on: disk) } } catch
      where ErrorCause.of(error) == .corruption
    { return }
    try disk.syncPath(to: FilePath.parent(of: path))
    add(path, of: owner, as: kind)
  }
}

extension DatabaseHome {
  package var inventory: Inventory { Inventory(of: directory, on: disk) }

  package func addUnlistedDatabases() throws {
    for folder in try disk.paths(in: FilePath.join(directory, "dfs"), of: .directory) {
      let manifest = FilePath.join(folder, Database.manifestName)
      try inventory.addUnlisted(manifest, of: "the database \(Database.name(ofFolder: folder))", as: .manifest)
    }
  }
}
