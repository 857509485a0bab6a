import Testing
import WeirHost

/// Each file of a home is missing or cut in turn. The home gives all its rows or an error, and writing to it harms no
/// other file.
@Suite struct MissingFileTests {
  @Test(arguments: StoredKind.allCases) func eachFileIsMissing(kind: StoredKind) throws {
    var history = StoredHistory(kind, seed: Scale.seed)
    let (sample, rows) = try history.sampleHome()
    let (files, additions) = (try sample.files(), history.additions())
    #expect(files.count > 3)
    for (path, bytes) in files {
      let disk = try MemoryDisk.holding(files.filter { $0.key != path })
      let model = try Self.use(disk, kind, rows, additions, without: path)
      let left = try disk.files()
      // Writes that flush, or merge their partition, replace files. The comparison of the rows below covers those.
      let mayMerge = { (file: String) in model != rows && (kind == .flushingSeries || file.contains("/20_1000/")) }
      for (other, old) in files where other != path && !mayMerge(other) && Self.holdsRows(other) {
        let used = old.prefix((old.lastIndex { $0 != 0 } ?? -1) + 1)
        let isReplaced =
          other.hasSuffix(".rows") && left.keys.contains { $0.hasSuffix(".rows") && files[$0] == nil }
          || other.hasSuffix(".table-changes") && model != rows
        #expect(isReplaced || left[other]?.starts(with: used) == true, "without \(path), \(other) is lost")
      }
      if left[path] == nil {
        try disk.makeDirectories(FilePath.parent(of: path))
        try disk.write(bytes, to: path)
      }
      let found = Result { try Self.rows(on: disk, kind) }
      #expect((try? found.get()) == model, "\(path) is back: \(found)")
    }
  }

  /// Reads, makes the tables again, and writes, each in a process of its own. Any statement may be refused.
  /// - Returns: the model after the writes that were accepted.
  private static func use(
    _ disk: MemoryDisk, _ kind: StoredKind, _ rows: StoredKind.Rows, _ additions: [StoredKind.Step],
    without path: String
  ) throws -> StoredKind.Rows {
    if let found = try? Self.rows(on: disk, kind) { #expect(found == rows, "without \(path)") }
    try {
      let life = try kind.life(on: disk)
      for script in kind.creation { _ = life.failure(of: script) }
    }()
    var model = rows
    let life = try kind.life(on: disk)
    _ = life.failure(of: kind.opening)
    for step in additions where life.failure(of: step.script) == nil { step.change(&model) }
    return model
  }

  private static func rows(on disk: MemoryDisk, _ kind: StoredKind) throws -> StoredKind.Rows {
    let life = try kind.life(on: disk)
    try life.run(kind.opening)
    return try kind.rows(in: life)
  }

  /// False for the manifests, their spare copies and the marks, which writes replace.
  private static func holdsRows(_ path: String) -> Bool {
    ![".manifest", ".spare", ".end", "/length", ".tbl"].contains { path.hasSuffix($0) }
      && !["/.inventory/", "/series/spare"].contains { path.contains($0) }
  }

  /// After an orderly end each log loses its last sectors, or one sector becomes zeros.
  @Test(arguments: [StoredKind.series, .wide, .search, .mvcc])
  func eachLogIsCutAtEachSector(kind: StoredKind) throws {
    var history = StoredHistory(kind, seed: Scale.seed)
    var (sample, rows) = try history.sampleHome()
    try {
      let life = try kind.life(on: sample)
      try life.run(kind.opening)
      for step in (0..<20).flatMap({ _ in history.additions() }) {
        try life.run(step.script)
        step.change(&rows)
      }
    }()
    let files = try sample.files()
    var refusedCount = 0
    for (path, bytes) in files where path.hasSuffix(".log") {
      for start in stride(from: 0, to: bytes.count, by: 512) {
        var zeroed = bytes
        for index in start..<min(start + 512, bytes.count) { zeroed[index] = 0 }
        for damaged in [Array(bytes[..<start]), zeroed] {
          sample = try MemoryDisk.holding(files.merging([path: damaged]) { $1 })
          let found = Result { try Self.rows(on: sample, kind) }
          switch found {
          case .success(let found): #expect(found == rows, "\(path) at \(start)")
          case .failure(let error):
            #expect(StoredLife.message(error).contains(path), "\(error)")
            #expect(try sample.contents(of: path) == damaged)
            refusedCount += 1
          }
        }
      }
    }
    #expect(refusedCount > 3)
  }
}
