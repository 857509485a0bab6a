import Testing
import WeirHost
import WeirStorage
import WeirTables

/// Long columns of databases on disk, which are stored in blocks.
@Suite struct PackedColumnTests {
  private static let rowCount = 9000

  static func table(on disk: any Disk, like column: Vector? = nil) throws -> DatabaseTable {
    let catalog = DatabaseCatalog(DatabaseHome("/home/weir", on: disk))
    guard let column else { return try catalog.table("pt", in: try catalog.database("dfs://packed")) }
    let scheme = try PartitionScheme(.value, try Vector.repeating(.int(1), count: 1))
    let database = try catalog.make("dfs://packed", levels: [scheme], engine: "OLAP")
    let shape = try TableSnapshot(names: ["v"], columns: [column.slice(0, 0)])
    return try catalog.makeTable("pt", TableDefinition(shape: shape, partitionColumns: []), in: database)
  }

  static func files(below folder: String, on disk: any Disk) throws -> [String] {
    try disk.list(folder).flatMap { name -> [String] in
      let path = folder + "/" + name
      if folder.hasSuffix(".table") { return [path] }
      return name.contains(".") && !name.hasSuffix(".table") ? [] : try files(below: path, on: disk)
    }
  }

  static func bits(_ column: Vector) -> [UInt8] {
    withExtendedLifetime(column) {
      Array(UnsafeRawBufferPointer(start: column.raw, count: column.count * column.storage.width))
    }
  }

  private static func doubles(_ value: (Int) -> Double) throws -> Vector {
    let column = try FixedVector(.double, count: rowCount)
    for row in 0..<rowCount { column.pointer(Double.self)[row] = value(row) }
    return column
  }

  private static func columns() throws -> [Vector] {
    let odd = [-0.0, .nan, .infinity, -.infinity, .null, .leastNonzeroMagnitude, .greatestFiniteMagnitude, 0.1 + 0.2]
    let mixed = try doubles { $0 % 100 == 0 ? odd[$0 / 100 % odd.count] : Double($0 % 77) / 4 }
    let floats = try FixedVector(.float, count: rowCount)
    for row in 0..<rowCount { floats.pointer(Float.self)[row] = Float(mixed.pointer(Double.self)[row]) }
    let integers = try [ElementType.char, .short, .int, .long, .date, .nanotimestamp].flatMap { type in
      let limit = Int64.max >> Int64(64 - 8 * type.storage.width)
      return [
        try FixedVector.ofIntegers(type, count: rowCount) { $0 % 9 == 0 ? nil : Int64($0 % 7) - 3 },
        try FixedVector.ofIntegers(type, count: rowCount) { $0 < 4096 ? limit : $0 < 8192 ? -limit : nil },
        try FixedVector.ofIntegers(type, count: rowCount) { $0 < 8998 ? 1 : $0 % 2 == 0 ? limit : -limit },
      ]
    }
    return integers + [mixed, floats, try doubles { _ in -0.0 }, try doubles { _ in .null }]
  }

  @Test func valuesComeBackBitForBit() throws {
    var packedCount = 0
    for column in try Self.columns() {
      let disk = MemoryDisk()
      try Self.table(on: disk, like: column).append([column])
      #expect(Self.bits(try Self.table(on: disk).rows(in: nil).columns[0]) == Self.bits(column), "\(column.type)")
      let path = try #require(try Self.files(below: "/home/weir/dfs/packed", on: disk).first)
      if try disk.copiedContents(of: path).suffix(8).elementsEqual("weircol4".utf8) { packedCount += 1 }
    }
    #expect(packedCount >= 16)
  }

  @Test(arguments: [ElementType.string, .blob]) func stringsComeBack(type: ElementType) throws {
    let padding = String(repeating: "é", count: 200)
    let kinds: [(Int) -> String] = [
      { _ in "" }, { $0 == 8999 ? "last" : "" }, { $0 % 5 == 3 ? "" : "n\($0 % 700)" }, { padding + String($0) },
    ]
    for text in kinds {
      let (texts, disk) = ((0..<Self.rowCount).map(text), MemoryDisk())
      let column = try StringVector(texts).cast(to: type)
      try Self.table(on: disk, like: column).append([column])
      let read = try Self.table(on: disk).rows(in: nil).columns[0]
      #expect(read.type == type && (0..<read.count).map { read.text(at: $0) } == texts)
      #expect((0..<read.count).allSatisfy { read.isNull(at: $0) == texts[$0].isEmpty })
      let path = try #require(try Self.files(below: "/home/weir/dfs/packed", on: disk).first)
      #expect(try disk.copiedContents(of: path).suffix(8).elementsEqual("weircol3".utf8))
    }
  }

  @Test(arguments: [ElementType.symbol, .string]) func aChangedOrCutFileIsReported(type: ElementType) throws {
    let column = try StringVector((0..<Self.rowCount).map { "s\($0 / 2000)" }).cast(to: type)
    let disk = MemoryDisk()
    try Self.table(on: disk, like: column).append([column])
    let path = try #require(try Self.files(below: "/home/weir/dfs/packed", on: disk).first)
    let bytes = try disk.copiedContents(of: path)
    #expect(try Self.table(on: disk).rows(in: nil).columns[0].text(at: 8999) == "s4")
    for offset in bytes.indices where offset % 97 == 0 || offset > bytes.count - 180 {
      var changed = bytes
      changed[offset] ^= 0x10
      for damaged in [changed, Array(bytes[..<offset])] {
        try disk.write(damaged, to: path)
        #expect(throws: KernelError.self, "offset \(offset)") { try Self.table(on: disk).rows(in: nil) }
      }
    }
  }

  @Test func aCrashLeavesTheOldRowsOrTheNew() throws {
    let column = try FixedVector.ofIntegers(.long, count: Self.rowCount) { Int64($0) }
    var counts: Set<Int> = []
    for step in 1... {
      let disk = MemoryDisk()
      try Self.table(on: disk, like: column).append([column])
      disk.inject(DiskFaults(lastChange: step))
      var isDone = false
      do {
        try Self.table(on: disk).append([column])
        isDone = true
      } catch let error as KernelError { #expect(error.kind == .io, "\(error.text)") }
      disk.losePower(seed: UInt64(step))
      let left = Self.bits(try Self.table(on: disk).rows(in: nil).columns[0])
      #expect(left == Self.bits(column) + Self.bits(column) || !isDone && left == Self.bits(column), "step \(step)")
      counts.insert(left.count)
      if isDone { break }
    }
    #expect(counts.count == 2)
  }
}
