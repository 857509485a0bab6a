import CLibrary

/// Directories and files that can be read one after another.
package protocol FileTree {
  /// Visits all below a directory: names in ascending order, a directory before its contents. Follows symbolic links.
  /// - Parameter visit: gets the path from `root`, and nil for a directory. Returns false to skip a directory.
  func walk(_ root: String, _ visit: (String, TreeFile?) throws -> Bool) throws
}

/// A file of a `FileTree`.
package struct TreeFile {
  package let size: Int
  /// Nanoseconds since 1970 UTC.
  package let modified: Int64
  /// Fills a buffer from an offset on, with bytes below `size`.
  package let read: (UnsafeMutableRawBufferPointer, _ offset: Int) throws -> Void
}

/// The present files of a disk. A file that is removed during the walk is skipped.
package struct PresentFiles: FileTree {
  private let disk: any Disk

  package init(on disk: any Disk) { self.disk = disk }

  package func walk(_ root: String, _ visit: (String, TreeFile?) throws -> Bool) throws {
    try walk(root, as: "", visit)
  }

  private func walk(_ directory: String, as prefix: String, _ visit: (String, TreeFile?) throws -> Bool) throws {
    let names: [String]
    do { names = try disk.list(directory) } catch {
      guard error.isMissingFile, !prefix.isEmpty else { throw error }
      return
    }
    for name in names {
      let (path, relative) = (FilePath.join(directory, name), FilePath.join(prefix, name))
      guard let status = try disk.status(of: path) else { continue }
      switch status.kind {
      case .directory: if try visit(relative, nil) { try walk(path, as: relative, visit) }
      case .file:
        let file = TreeFile(size: status.size, modified: status.modified) { [disk] buffer, offset in
          let count = try disk.open(path, .read).read(into: buffer, at: offset)
          UnsafeMutableRawBufferPointer(rebasing: buffer[count...]).initializeMemory(as: UInt8.self, repeating: 0)
        }
        _ = try visit(relative, file)
      case .other: continue
      }
    }
  }
}

extension Disk {
  /// Runs `body` with the files as they are now. A simulated disk needs no snapshot: only the calling task runs.
  package func withSnapshot<Value>(_ body: (any FileTree) throws -> Value) throws -> Value {
    self is LocalDisk ? try DiskSnapshot.taking { try body($0) } : try body(PresentFiles(on: self))
  }

  /// The bytes that can still be written to the file system of a path; nil when that is not known.
  package func freeBytes(at path: String) -> Int? { space(at: path)?.free }

  /// The bytes of the file system of a path; nil when they are not known.
  package func space(at path: String) -> (free: Int, used: Int, capacity: Int)? {
    var status = statvfs()
    guard self is LocalDisk, statvfs(LocalDisk.native(path), &status) == 0 else { return nil }
    let unit = Int(status.f_frsize)
    let capacity: Int = Int(status.f_blocks) * unit
    return (Int(status.f_bavail) * unit, capacity - Int(status.f_bfree) * unit, capacity)
  }
}

extension UnsafeRawBufferPointer {
  package func hasSameBytes(as other: UnsafeRawBufferPointer) -> Bool {
    guard count == other.count, let own = baseAddress, let others = other.baseAddress else {
      return isEmpty && other.isEmpty
    }
    return memcmp(own, others, count) == 0
  }
}
