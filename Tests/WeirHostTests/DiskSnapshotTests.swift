import Testing
import WeirHost

@Suite struct DiskSnapshotTests {
  private let disk = LocalDisk()

  /// The bytes of each file, and nil for each directory.
  private func contents(of tree: any FileTree, _ root: String, between: () -> Void = {}) throws -> [String: [UInt8]?] {
    var found: [String: [UInt8]?] = [:]
    try tree.walk(root) { path, file in
      between()
      found[path] = .some(
        try file.map { file in
          var bytes = [UInt8](repeating: 7, count: file.size)
          try bytes.withUnsafeMutableBytes { try file.read($0, 0) }
          return bytes
        })
      return true
    }
    return found
  }

  /// Makes random changes on another thread, because a snapshot does not hide those of its own thread.
  private func change(_ root: String, count: Int, seed: UInt64) {
    let thread = try? Host.system.threads.start(name: "changes", stackBytes: 1 << 20) { [disk] in
      var random = SeededRandom(seed: seed)
      for _ in 0..<count {
        // Many random changes are impossible, such as the removal of a missing file.
        try? Self.changeOnce(root, disk, &random)
      }
    }
    #expect(thread != nil)
    thread?.join()
  }

  private static func changeOnce(_ root: String, _ disk: LocalDisk, _ random: inout SeededRandom) throws {
    let folders = (0..<2).map { _ in "\(root)/d\(random.next(below: 3))" }
    let files = folders.map { "\($0)/f\(random.next(below: 4))" }
    let offset = Int(random.next(below: 20_000))
    let bytes = [UInt8](repeating: UInt8(random.next(below: 3)), count: Int(random.next(below: 9000)))
    switch random.next(below: 24) {
    case 0..<4: try disk.makeDirectory(folders[0])
    case 4..<12: try disk.open(files[0], .readWrite).write(bytes, at: offset)
    case 12, 13: try disk.write(bytes, to: files[0])
    case 14, 15: try disk.open(files[0], .existing).truncate(to: offset)
    case 16, 17: try disk.rename(files[0], to: files[1])
    case 18: try disk.rename(folders[0], to: folders[1])
    case 19: try disk.removeTree(folders[0])
    case 20, 21: try disk.remove(files[0])
    default:
      let file = try disk.openShared(files[0])
      try file.write(bytes, at: offset)
      try file.truncate(to: offset + bytes.count)
    }
  }

  @Test(arguments: 1...20 as ClosedRange<UInt64>) func laterChangesAreHidden(seed: UInt64) throws {
    let root = try SystemProcess.makeTemporaryDirectory(prefix: "weir-snapshot-")
    defer { try? disk.removeTree(root) }
    change(root, count: 60, seed: seed)
    let before = try contents(of: PresentFiles(on: disk), root)
    var step = seed * 1000
    try disk.withSnapshot { snapshot in
      for _ in 0..<2 {
        change(root, count: 10, seed: step + 500)
        let seen = try contents(of: snapshot, root) {
          step += 1
          change(root, count: 4, seed: step)
        }
        #expect(seen == before)
      }
    }
    #expect(try contents(of: PresentFiles(on: disk), root) != before)
  }
}
