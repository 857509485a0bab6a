import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

// Files and directories.
extension StandardCatalog {
  static let files: [Builtin] = textFiles + directories + textLines + fileHandles

  private static let directories: [Builtin] = [
    Builtin("exists(path)") { call in
      guard let paths = call[0].vector else {
        return .bool(try naming(call.name) { try DatabasePaths.exists(try call.string(0), call) })
      }
      let result = try FixedVector(.bool, count: paths.count)
      try naming(call.name) {
        for row in 0..<paths.count {
          result.pointer(Int8.self)[row] = try DatabasePaths.exists(paths.text(at: row), call) ? 1 : 0
        }
      }
      return .vector(result)
    },
    Builtin("mkdir(directory)") { call in
      let path = try call.string(0)
      try naming(call.name) {
        let folder: DataFile = try call.session.dataFile(path)
        try folder.disk.makeDirectories(folder.path)
      }
      return .missing
    },
    Builtin("rm(filename)") { call in
      for path in try call.strings(0) {
        try naming(call.name) {
          let file: DataFile = try call.session.dataFile(path)
          try file.disk.remove(file.path)
        }
      }
      return .missing
    },
    Builtin("rmdir(directory, [recursive=false], [keepRootDir=false])") { call in
      let disk = call.session.host.disk
      let path = try call.string(0)
      // A local folder may have a name such as `s3:`.
      if URLPath.isSupported(path), try naming(call.name, { try !disk.exists(path) }) {
        throw KernelError(
          .io, "rmdir: `directory` must be a local directory, not a URL",
          hint: "a folder in S3 disappears with its last object; list the objects with `files`, and call `rm` for each")
      }
      guard try call.bool(1, default: false) else {
        try naming(call.name) { try disk.removeDirectory(path) }
        return .missing
      }
      let keepsRoot = try call.bool(2, default: false)
      try naming(call.name) {
        // Fails for a path that leads to no directory.
        let names = try disk.list(path)
        try call.session.site.dropping(path) {
          for entry in keepsRoot ? names.map({ FilePath.join(path, $0) }) : [path] { try disk.removeTree(entry) }
        }
      }
      return .missing
    },
    Builtin("files(directory, [pattern])") { call in
      .table(
        try naming(call.name) {
          let folder: DataFile = try call.session.dataFile(try call.string(0))
          return try FileListing.table(folder.path, call.has(1) ? try call.string(1) : "%", folder.disk)
        })
    },
    Builtin("scriptDirectory()") { call in .string(FilePath.parent(of: call.session.scriptName ?? "")) },
  ]

  private static let textLines: [Builtin] = [
    Builtin("saveTextFile(content, filename, [append=false], [lastModified])") { call in
      let bytes = ForeignBytes.bytes(of: try call.string(0))
      let path = try call.string(1)
      let appends = try call.bool(2, default: false)
      let modified = call.has(3) && !call[3].isVoid ? try call.int(3) : nil
      guard modified.map({ (0...1 << 43).contains($0) }) ?? true else {
        throw call.invalid(3, "must be milliseconds since 1970")
      }
      try naming(call.name) {
        let target: DataFile = try call.session.dataFile(path)
        guard appends || modified != nil else { return try target.write(bytes) }
        let file = try target.disk.open(target.path, appends ? .readWrite : .truncate)
        let end = try file.size()
        try file.write(bytes, at: end)
        if let modified { try target.disk.setModified(Int64(modified) * 1_000_000, of: target.path) }
      }
      return .bool(true)
    }
  ]
}

/// What is in a directory.
private enum FileListing {
  static func table(_ directory: String, _ pattern: String, _ disk: any Disk) throws -> Table {
    let like = WildcardPattern(pattern, ignoresCase: true)
    let names = try disk.list(directory).filter { try like.matches($0) }
    let isDirectory = try FixedVector(.bool, count: names.count)
    let sizes = try FixedVector(.long, count: names.count)
    let modified = try FixedVector(.timestamp, count: names.count)
    for (row, name) in names.enumerated() {
      let status = try disk.status(of: FilePath.entry(name, of: directory))
      isDirectory.pointer(Int8.self)[row] = status?.kind == .directory ? 1 : 0
      sizes.pointer(Int64.self)[row] = Int64(status?.size ?? 0)
      modified.pointer(Int64.self)[row] = (status?.modified ?? 0) / 1_000_000
    }
    let columns: [Vector] = [try StringVector(names), isDirectory, sizes, modified, modified]
    return try Table(names: ["filename", "isDir", "fileSize", "lastAccessed", "lastModified"], columns: columns)
  }
}
