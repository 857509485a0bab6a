import TestSamples
import Testing
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// Databases on disk: what is left after a crash, a full disk, and bytes that changed.
@Suite struct DatabaseTests {
  private static let directory = "dfs://stock"

  private static func catalog(_ disk: any Disk, home: String = "/home/weir") -> DatabaseCatalog {
    DatabaseCatalog(DatabaseHome(home, on: disk))
  }

  private static func ints(_ values: [Int]) throws -> Vector {
    let vector = try Vector.empty(.int)
    for value in values { try vector.append(.int(value)) }
    return vector
  }

  private static func rows(_ ids: [Int], _ values: [Int]) throws -> [Vector] {
    [try ints(ids), try ints(values), try StringVector(values.map { "text \($0)" })]
  }

  /// A table of three partitions, the rows of which came with two writes.
  private static func make(
    on disk: any Disk, home: String = "/home/weir", sortColumns: [String] = []
  ) throws -> DatabaseTable {
    let catalog = catalog(disk, home: home)
    let engine = sortColumns.isEmpty ? "OLAP" : "TSDB"
    let database = try catalog.make(directory, levels: [PartitionScheme(.value, ints([1, 2, 3]))], engine: engine)
    let shape = try TableSnapshot(names: ["id", "v", "text"], columns: rows([], []))
    let table = try catalog.makeTable(
      "pt", TableDefinition(shape: shape, partitionColumns: ["id"], sortColumns: sortColumns), in: database)
    try table.append(rows([1, 2, 3, 1], [10, 20, 30, 11]))
    try table.append(rows([3, 2], [31, 21]))
    return table
  }

  /// Turns the logged writes into files.
  private static func endingLog(_ table: DatabaseTable) throws -> DatabaseTable {
    try table.addColumns(["late"], like: [ints([])])
    return table
  }

  private static func open(on disk: any Disk) throws -> DatabaseTable {
    let catalog = catalog(disk)
    return try catalog.table("pt", in: try catalog.database(directory))
  }

  /// All rows as text, and the names of the columns.
  private static func contents(_ table: DatabaseTable) throws -> String {
    let rows = try table.rows(in: nil)
    let lines = (0..<rows.rowCount).map { row in rows.columns.map { $0.cell(at: row).text }.joined(separator: ",") }
    return ([rows.names.joined(separator: ",")] + lines).joined(separator: "\n")
  }

  /// Changes of all kinds, each over several partitions.
  private static let changes: [@Sendable (DatabaseTable) throws -> Void] = [
    { try $0.append(rows([3, 1, 2, 1], [32, 12, 22, 13])) },
    { try $0.append(rows([7, 1], [70, 14])) },
    { try $0.append([ints([8, 9, 8])]) },
    { table in
      try table.update(.update, choosing: { $0.all }) { snapshot in
        snapshot.columns[1] = try ints((0..<snapshot.rowCount).map { 100 + $0 })
        return nil
      }
    },
    // Rows change places with others, come to a partition that nobody touches, and to one that is new.
    { table in
      try table.update(.moveRows, choosing: { Array($0.all.dropLast()) }) { snapshot in
        snapshot.columns[0] = try ints((0..<snapshot.rowCount).map { [2, 1, 3, 9, 2][$0 % 5] })
        return nil
      }
    },
    { table in
      try table.update(.delete, choosing: { $0.all }) { snapshot in (0..<snapshot.rowCount).filter { $0 % 2 == 0 } }
    },
    { table in
      _ = try table.upsert(
        rows([1, 3, 2], [11, 33, 21]), keyColumns: ["v"], ignoresNull: false, sortColumns: [], by: "upsert!")
    },
    { try $0.addColumns(["w"], like: [ints([])]) },
    { try $0.dropColumns(["v"], by: "dropColumns!") },
    { try $0.rename([(old: "v", new: "w")]) },
    { try $0.truncate() },
    { try $0.dropPartitions(["1", "3"]) },
  ]

  /// When the disk fails from some moment on, a failed append has added no rows, or its error says that it may have.
  @Test func anAppendThatCannotBeUndoneSaysSo() throws {
    var unknownCount = 0
    for failing in 1...60 {
      let disk = MemoryDisk()
      let table = try Self.make(on: disk)
      disk.inject(DiskFaults(failingChange: failing, failingCount: 1000))
      do { try table.append(Self.rows([1], [12])) } catch {
        guard !"\(error)".contains("the outcome is unknown") else {
          unknownCount += 1
          continue
        }
        disk.inject(DiskFaults())
        let partitions = try table.partitions()
        let rowCount: Int = (0..<partitions.count).map(partitions.rowCount).reduce(0, +)
        #expect(rowCount == 6, "change \(failing)")
      }
    }
    #expect(unknownCount > 0)
  }

  @Test(arguments: changes.indices.sampled(every: 4), [[String](), ["v"]])
  func crashesLeaveTheOldRowsOrTheNew(change: Int, sortColumns: [String]) throws {
    let change = DatabaseTests.changes[change]
    let example = try DatabaseTests.make(on: MemoryDisk(), sortColumns: sortColumns)
    let before = try DatabaseTests.contents(example)
    do { try change(example) } catch let error as KernelError where error.text.contains("sort column") { return }
    let after = try DatabaseTests.contents(example)
    #expect(before != after)
    var seen: Set<String> = []
    for step in 1... {
      let memory = MemoryDisk()
      try autoreleased { _ = try DatabaseTests.make(on: memory, sortColumns: sortColumns) }
      memory.inject(DiskFaults(lastChange: step))
      var isDone = false
      do {
        try change(try DatabaseTests.open(on: memory))
        isDone = true
      } catch let error as KernelError { #expect(error.kind == .io, "\(error.text)") }
      memory.losePower(seed: UInt64(step))
      let left = try DatabaseTests.contents(try DatabaseTests.open(on: memory))
      seen.insert(left)
      #expect(left == before || left == after, "step \(step) left \(left)")
      guard !isDone else {
        #expect(left == after)
        break
      }
    }
    #expect(seen == [before, after])
  }

  /// Small writes go to a log, and the others end it. Partitions 4 and 5 begin in the log.
  private static let series: [@Sendable (DatabaseTable) throws -> Void] = [
    changes[0], changes[0], { try $0.append(rows([4, 1], [40, 15])) }, changes[6], changes[0], changes[0], changes[5],
    changes[0], { try $0.append(rows([5], [50])) }, changes[0], changes[7],
  ]

  private static func states(_ sortColumns: [String]) throws -> [String] {
    let example = try make(on: MemoryDisk(), sortColumns: sortColumns)
    return try [contents(example)]
      + series.map { change in
        try change(example)
        return try contents(example)
      }
  }

  /// The next process reads the rows and writes, and then loses power too.
  @Test(arguments: [[String](), ["v"]], [false, true])
  func crashesKeepAllLoggedWrites(sortColumns: [String], isKill: Bool) throws {
    let states = try Self.states(sortColumns)
    for step in stride(from: 1, to: .max, by: Sample.count(1, small: 5)) {
      let memory = MemoryDisk()
      try autoreleased { _ = try Self.make(on: memory, sortColumns: sortColumns) }
      memory.inject(DiskFaults(lastChange: step))
      var count = 0
      do {
        let table = try Self.open(on: memory)
        for change in Self.series {
          try change(table)
          count += 1
        }
      } catch let error as KernelError { #expect(error.kind == .io, "\(error.text)") }
      if isKill { memory.inject(DiskFaults()) } else { memory.losePower(seed: UInt64(step)) }
      var left = ""
      try autoreleased {
        let table = try Self.open(on: memory)
        left = try Self.contents(table)
        #expect(states[count...].prefix(2).contains(left), "step \(step) left \(left)")
        _ = try table.database.add(values: Self.ints([6]), at: 0)
      }
      memory.losePower(seed: UInt64(step))
      #expect(try Self.contents(try Self.open(on: memory)) == left, "step \(step)")
      if count == Self.series.count { return }
    }
  }

  @Test(arguments: [1, 2, 3]) func refusedCallsOfALogChangeNothing(failingCount: Int) throws {
    let states = try Self.states([])
    for step in stride(from: 1, to: .max, by: Sample.count(1, small: 5)) {
      let memory = MemoryDisk()
      var isLast = false
      var expected = states[0]
      try autoreleased {
        let table = try Self.make(on: memory)
        memory.inject(DiskFaults(failingChange: step, failingCount: failingCount))
        for (index, change) in Self.series.enumerated() {
          while try Self.contents(table) == states[index] {
            do { try change(table) } catch let error as KernelError {
              #expect(try error.text.contains("outcome is unknown") || Self.contents(table) == states[index])
            }
          }
          expected = states[index + 1]
          #expect(try Self.contents(table) == expected, "step \(step)")
          let reader = DatabaseCatalog(DatabaseHome("/home/weir", on: memory, isReadOnly: true))
          let found = try reader.table("pt", in: reader.database(Self.directory))
          #expect(try Self.contents(found) == expected, "step \(step)")
        }
        isLast = memory.changeCount < step
      }
      memory.inject(DiskFaults())
      #expect(try Self.contents(try Self.open(on: memory)) == expected, "step \(step)")
      if isLast { return }
    }
  }

  @Test func aLoggedWriteIsOneWriteAndOneSync() throws {
    let memory = MemoryDisk()
    let table = try Self.make(on: memory)
    memory.inject(DiskFaults())
    let before = memory.changeCount
    try Self.changes[0](table)
    #expect(memory.changeCount - before == 2)
  }

  /// The spare copy that a crash leaves has all its files, also after the sweep of the next process.
  @Test(arguments: [0, 3, 5]) func theSpareManifestNamesNoMissingFile(change: Int) throws {
    let example = try Self.make(on: MemoryDisk())
    let before = try Self.contents(example)
    try Self.changes[change](example)
    let states = [before, try Self.contents(example)]
    for step in 1... {
      let memory = MemoryDisk()
      try autoreleased { _ = try Self.make(on: memory) }
      memory.inject(DiskFaults(lastChange: step))
      do { try Self.changes[change](try Self.open(on: memory)) } catch let error as KernelError {
        #expect(error.kind == .io, "\(error.text)")
      }
      let isWhole = memory.changeCount < step
      memory.losePower(seed: UInt64(step))
      if step % 2 == 0 { _ = try Self.open(on: memory).database.add(values: Self.ints([5]), at: 0) }
      let manifest = "/home/weir/dfs/stock/1.manifest"
      try memory.write(try memory.contents(of: manifest + ".spare"), to: manifest)
      #expect(states.suffix(isWhole ? 1 : 2).contains(try Self.contents(try Self.open(on: memory))), "step \(step)")
      if isWhole { return }
    }
  }

  /// A call that fails and leaves the process running: the table goes on with what is on disk.
  @Test(arguments: changes.indices.sampled(every: 3))
  func refusedCallsLeaveTheTableWhole(change: Int) throws {
    let change = DatabaseTests.changes[change]
    let example = try DatabaseTests.make(on: MemoryDisk())
    let before = try DatabaseTests.contents(example)
    try change(example)
    let after = try DatabaseTests.contents(example)
    for step in 1... {
      let memory = MemoryDisk()
      try autoreleased { _ = try DatabaseTests.make(on: memory) }
      let table = try DatabaseTests.open(on: memory)
      memory.inject(DiskFaults(failingChange: step))
      var isDone = false
      do {
        try change(table)
        isDone = true
      } catch let error as KernelError { #expect(error.kind == .io, "\(error.text)") }
      let isLast = memory.changeCount < step
      memory.inject(DiskFaults())
      let left = try DatabaseTests.contents(table)
      #expect(left == (isDone ? after : before), "step \(step) left \(left)")
      // What others read is the same.
      #expect(try DatabaseTests.contents(DatabaseTable(opening: 1, in: table.database)) == left)
      try table.append(table.rows(in: nil).columns)
      guard !isLast else { break }
    }
  }

  /// Runs `body`, and what it made is gone afterwards: the home directory is free.
  private func autoreleased(_ body: () throws -> Void) throws { try body() }

  @Test func changedBytesAreFound() throws {
    let memory = MemoryDisk()
    try autoreleased { _ = try DatabaseTests.make(on: memory) }
    let expected = try DatabaseTests.contents(try DatabaseTests.open(on: memory))
    var files: [String] = []
    func collect(_ directory: String) throws {
      for name in try memory.list(directory) {
        let path = FilePath.join(directory, name)
        if try memory.status(of: path)?.kind == .directory {
          try collect(path)
        } else if name != "lock" {
          files.append(path)
        }
      }
    }
    try collect("/home/weir/dfs")
    #expect(files.count >= 6)
    for path in files {
      let bytes = try memory.contents(of: path)
      for place in stride(from: 0, to: bytes.count, by: max(1, bytes.count / 40)) {
        var changed = bytes
        changed[place] ^= 0x41
        try memory.write(changed, to: path)
        do {
          let found = try DatabaseTests.contents(try DatabaseTests.open(on: memory))
          // Bytes between the sections of a file mean nothing.
          #expect(found == expected, "\(path) at \(place)")
        } catch let error as KernelError {
          #expect(error.kind == .io && error.text.contains(path), "\(path) at \(place): \(error.text)")
        }
      }
      try memory.write(bytes, to: path)
    }
  }

  @Test func aHomeBelongsToOneProcess() throws {
    let memory = MemoryDisk()
    let first = DatabaseTests.catalog(memory)
    _ = try first.make(DatabaseTests.directory, levels: [PartitionScheme(.value, DatabaseTests.ints([1]))])
    #expect(try DatabaseTests.catalog(memory).exists(DatabaseTests.directory))
    let error = #expect(throws: KernelError.self) { try DatabaseTests.catalog(memory).drop(DatabaseTests.directory) }
    #expect(error?.text.contains("uses the home directory '/home/weir'") == true)
    let reader = DatabaseCatalog(DatabaseHome("/home/weir", on: memory, isReadOnly: true))
    #expect(try reader.exists(DatabaseTests.directory))
    #expect(throws: KernelError.self) { try reader.drop(DatabaseTests.directory) }
    #expect(try first.exists(DatabaseTests.directory))
  }

  /// The files of tables without the manifest of their database are no place for a new database.
  @Test func aLostManifestIsNamed() throws {
    let memory = MemoryDisk()
    _ = try DatabaseTests.make(on: memory)
    let manifest = "/home/weir/dfs/stock/database.manifest"
    try memory.remove(manifest)
    let catalog = DatabaseTests.catalog(memory)
    let scheme = try PartitionScheme(.value, DatabaseTests.ints([1]))
    let attempts: [() throws -> Void] = [
      { _ = try catalog.exists(DatabaseTests.directory) },
      { _ = try catalog.database(DatabaseTests.directory) },
      { _ = try catalog.make(DatabaseTests.directory, levels: [scheme]) },
    ]
    for attempt in attempts {
      let error = #expect(throws: KernelError.self) { try attempt() }
      #expect(error?.kind == .io && error?.text.contains("'\(manifest)' is missing") == true)
    }
  }

  /// A database goes on with the hash that it was made with.
  @Test(arguments: [BucketHash.signedRemainder, .unsignedRemainder])
  func theHashOfPartitionsStays(hash: BucketHash) throws {
    let memory = MemoryDisk()
    let texts = try StringVector(["pump", "valve", "fan", "rotor-7"])
    let given = try DatabaseTests.ints([Int(ElementType.symbol.rawValue), 7])
    let places = try PartitionScheme(.hash, given, hash: hash).partitions(of: texts)
    #expect((places == [0, 5, 1, 2]) == (hash == .unsignedRemainder))
    _ = try DatabaseTests.catalog(memory).make(
      DatabaseTests.directory, levels: [try PartitionScheme(.hash, given, hash: hash)])
    let database = try DatabaseTests.catalog(memory).database(DatabaseTests.directory)
    #expect(try database.levels[0].scheme.partitions(of: texts) == places)
  }

  /// A file that another process has removed is no damage to who only reads: what has taken its place is there.
  @Test func aReaderGoesOnWithWhatIsThere() throws {
    let memory = MemoryDisk()
    let table = try DatabaseTests.endingLog(DatabaseTests.make(on: memory))
    let catalog = DatabaseCatalog(DatabaseHome("/home/weir", on: memory, isReadOnly: true))
    let reader = try catalog.table("pt", in: try catalog.database(DatabaseTests.directory))
    let view = try reader.partitions()
    try table.update(.delete, choosing: { $0.all }) { snapshot in Array(0..<snapshot.rowCount - 1) }
    let error = #expect(throws: KernelError.self) { try view.open(2).column(1) }
    #expect(error?.cause == .changedInput)
    #expect(try DatabaseTests.contents(reader) == DatabaseTests.contents(table))
  }

  /// However small the writes are, a partition has few files, and no file stays that nobody needs.
  @Test func smallWritesAreMerged() throws {
    let memory = MemoryDisk()
    let table = try DatabaseTests.make(on: memory)
    for value in 0..<300 { try table.append(DatabaseTests.rows([1], [value])) }
    let listing = try DatabaseTests.endingLog(table).listing(withBytes: false)[0]
    #expect(listing.rowCount == 302)
    #expect(listing.fileCount <= 9)
    let folder = "/home/weir/dfs/stock/1/1.table"
    #expect(try memory.list(folder).count == listing.fileCount)
    let values = try table.rows(in: ["1"]).columns[1]
    #expect((0..<300).allSatisfy { values.cell(at: $0 + 2).rawInteger == Int64($0) })
  }

  /// A full disk refuses what it has no room for, and keeps nothing of it. Rows that fit come in, also when there is no
  /// room to merge them with others.
  @Test func aFullDiskTakesWhatFits() throws {
    let memory = MemoryDisk()
    let table = try DatabaseTests.make(on: memory)
    let rows = { (count: Int) throws in
      try DatabaseTests.rows([Int](repeating: 1, count: count), Array(10 * count..<11 * count))
    }
    try table.append(rows(5000))
    let used = memory.usedBytes
    // A packed row takes about four bytes.
    memory.inject(DiskFaults(capacityBytes: used + 35_000))
    let error = #expect(throws: KernelError.self) { try table.append(rows(20_000)) }
    #expect(error?.cause == .diskFull)
    #expect(memory.usedBytes == used)
    try table.append(rows(6000))
    #expect(try table.listing(withBytes: false)[0].fileCount == 2)
    #expect(try table.rows(in: ["1"]).rowCount == 11_002)
    try table.dropPartitions(["1"])
    #expect(memory.usedBytes < used)
  }

  /// A reader keeps what it opened, and its files go after it.
  @Test func readersKeepTheirRows() throws {
    let memory = MemoryDisk()
    // `EmptyDirectories` knows only paths, so a writer of another test would keep the directory.
    let table = try DatabaseTests.endingLog(DatabaseTests.make(on: memory, home: "/home/readers"))
    let folder = "/home/readers/dfs/stock/2/1.table"
    var view: (any PartitionView)? = try table.partitions()
    try table.update(.delete, choosing: { $0.all }) { _ in [] }
    #expect(try table.partitions().count == 0)
    #expect(try view?.open(1).column(1).cell(at: 0).rawInteger == 20)
    #expect(try !memory.list(folder).isEmpty)
    view = nil
    #expect(try !memory.exists(FilePath.parent(of: folder)))
  }

  /// Enough partitions for several chunks of the map. The view that follows the writes equals a new one.
  @Test func partitionsComeAndGoOneByOne() throws {
    let memory = MemoryDisk()
    var model: [Int: [Int]] = [1: [10, 11], 2: [20, 21], 3: [30, 31]]
    var random = SeededRandom(seed: 1)
    func check(_ table: DatabaseTable) throws {
      let view = try table.partitions()
      let ids = model.keys.sorted()
      #expect((0..<view.count).map(view.path) == ids.map(String.init))
      #expect((0..<view.count).map(view.rowCount) == ids.map { model[$0]?.count })
    }
    try autoreleased {
      let table = try Self.make(on: memory)
      for step in 0..<300 {
        let id = Int.random(in: 0..<200, using: &random)
        if Int.random(in: 0..<5, using: &random) == 0 {
          try table.dropPartitions([String(id)])
          model[id] = nil
        } else {
          try table.append(Self.rows([id], [step]))
          model[id, default: []].append(step)
        }
        try check(table)
      }
    }
    let table = try Self.open(on: memory)
    try check(table)
    let values = try table.rows(in: nil).columns[1]
    let expected = model.keys.sorted().flatMap { model[$0] ?? [] }
    #expect((0..<values.count).map { Int(values.cell(at: $0).rawInteger) } == expected)
  }

  // MARK: Configuration

  @Test(arguments: NewValuePolicy.allCases)
  func newValuesAreAddedSkippedOrRefused(policy: NewValuePolicy) throws {
    let catalog = DatabaseCatalog(DatabaseHome("/home/weir", on: MemoryDisk(), newValues: policy))
    let database = try catalog.make(
      DatabaseTests.directory, levels: [PartitionScheme(.value, DatabaseTests.ints([1, 2]))])
    let shape = try TableSnapshot(names: ["id", "v", "text"], columns: DatabaseTests.rows([], []))
    let table = try catalog.makeTable("pt", TableDefinition(shape: shape, partitionColumns: ["id"]), in: database)
    switch policy {
    case .add:
      #expect(try table.append(DatabaseTests.rows([2, 9], [1, 2])) == 2)
      #expect(database.levels[0].labels == ["1", "2", "9"])
    case .skip:
      #expect(try table.append(DatabaseTests.rows([2, 9], [1, 2])) == 1)
    case .fail:
      let error = #expect(throws: KernelError.self) { try table.append(DatabaseTests.rows([2, 9], [1, 2])) }
      #expect(error?.text.hasSuffix("RefId:S01016") == true)
      #expect(try table.rows(in: nil).rowCount == 0)
    }
  }

  @Test func theConfigurationIsRead() throws {
    let disk = MemoryDisk()
    try disk.write(Array("# a server's\nmaxMemSize=8\n newValuePartitionPolicy = skip # here\n".utf8), to: "/weir.cfg")
    let text = String(decoding: try disk.contents(of: "/weir.cfg"), as: UTF8.self)
    #expect(try Configuration(text, path: "weir.cfg").newValues == .skip)
    #expect(try Configuration(text, path: "weir.cfg").values["maxMemSize"] == "8")
    let site = Site(
      on: .system,
      settings: SiteSettings(configuration: try Configuration("localSite=192.168.1.135:18102:node1", path: "weir.cfg")))
    #expect(site.alias == "node1" && site.names.isSuperset(of: ["node1", "192.168.1.135:18102", "localhost:8848"]))
    for word in ["", "host", "host:1", "host:port:node", "host:0:node", "a:1:b:c"] {
      #expect(throws: KernelError.self) { try Configuration("localSite=\(word)", path: "weir.cfg") }
    }
    #expect(throws: KernelError.self) { try Configuration("newValuePartitionPolicy=none", path: "weir.cfg") }
    #expect(throws: KernelError.self) { try Configuration("\nnothing\n", path: "weir.cfg") }
  }
}
