import WeirHost
import WeirStorage

/// Finds the files that wide tables lack. `HomeCheck` itself checks the checksums of those that are there.
package enum WideCheck {
  package static func verifyFiles(_ check: HomeCheck) throws {
    let disk = check.disk
    func directories(in parent: String) throws -> [String] {
      guard try disk.exists(parent) else { return [] }
      return try disk.list(parent).map { FilePath.join(parent, $0) }.filter {
        try disk.status(of: $0)?.kind == .directory
      }
    }
    for table in try directories(in: FilePath.join(check.directory, "wide")).flatMap(directories) {
      try check.attempt {
        // A drop that was cut short leaves files without a manifest.
        guard try WideManifest.read(in: table, on: disk) != nil else { return }
        for shard in try directories(in: table) { try WideShard(shard, on: disk).files() }
      }
    }
  }
}
