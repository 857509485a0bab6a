import WeirHost

extension SessionContext {
  /// Finds the disk for a path or a URL. Each result for a URL has its own downloads, so no statement reads stale data.
  /// - Throws: `.unsupported` for a host that the session may not reach; `.value` for an invalid URL.
  package func dataFile(_ name: String) throws -> DataFile {
    guard URLPath.isSupported(name), let open = catalog.urls else { return DataFile(name, on: host.disk) }
    if let held = heldFile, held.name == name, held.isRemote == isRemote { return held.file }
    return try open(name, self)
  }

  /// Runs `body`, in which all readers of `name` share one download.
  package func holdingFile<Value: ~Copyable>(_ name: String, _ body: (DataFile) throws -> Value) throws -> Value {
    let file: DataFile = try dataFile(name)
    guard file.disk is any URLDisk else { return try body(file) }
    let outer = heldFile
    heldFile = (name, isRemote, file)
    defer { heldFile = outer }
    return try body(file)
  }
}

extension SiteSettings {
  /// The directory for large temporary files: `spillDir`, `$TMPDIR` or `/var/tmp`, since `/tmp` often lies in memory.
  package var spillDirectory: String {
    if let given = configuration.values["spillDir"], !given.isEmpty { return FilePath.join(directory, given) }
    return SystemProcess.environment("TMPDIR").flatMap { $0.isEmpty ? nil : $0 } ?? "/var/tmp"
  }
}

extension Disk {
  /// Makes a file that has no name once it is open, so it goes with its last reference or with the process.
  package func unnamedFile(in folder: String) throws(HostError) -> any OpenFile {
    // Others may write into the folder, so they must not be able to guess the name.
    let path = FilePath.join(folder, ".weir-spill-" + String(Host.system.entropy.nextSeed(for: "spill"), radix: 16))
    try makeDirectories(folder)
    let file: any OpenFile = try open(path, .ownerOnly)
    try remove(path)
    return file
  }
}
