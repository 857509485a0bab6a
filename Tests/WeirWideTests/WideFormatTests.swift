import Testing
import WeirHost
import WeirLog

/// The stored form of wide tables. `Homes/<version>` has a home that a script in `Homes` wrote in that version.
@Suite struct WideFormatTests {
  private static let time = WideLife.start + 3_600_000

  private static func home(_ version: Int) throws -> MemoryDisk {
    let (source, disk) = (FilePath.parent(of: #filePath) + "/Homes/\(version)", MemoryDisk())
    for path in try LocalDisk().files(under: source) {
      let target = "/home" + path.dropFirst(source.count)
      try disk.makeDirectories(FilePath.parent(of: target))
      try disk.write(try LocalDisk().contents(of: path), to: target)
    }
    return disk
  }

  @Test func theFirstFormatOpens() throws {
    let life = WideLife(try Self.home(1), at: Self.time)
    let cells = try life.run(
      """
      t = loadWideTable(`inst, `t)
      updateRow(t, ("a", 1, blob("b")), {c: 3}, 3)
      for (row in select * from t) print(concat(each(string, row.values()), " "))
      """)
    #expect(
      cells == ["a 1 b c 3 3", "a 1 b c 2 0.5", "a 1 b d 1 text", "m -1 b   ", "z 2 b e 7 true", "z 2 b f 7 bytes"])
    let lines = try life.run("print(\(WideLife.job(WideLife.start + 1000..<Self.time)).resumed)")
    #expect(lines == ["z\t2\tb\te\t7\ttrue\tU", "z\t2\tb\tf\t7\tbytes\tU", "z\t2\tb\tg\tnull\tnull\tDA", "true"])
  }

  /// `Homes/write2.py` made the table through the endpoint, and lowered its versions from 3 to 2.
  @Test func theOptionsOfTheSecondFormatHold() throws {
    let life = WideLife(try Self.home(2), at: Self.time)
    #expect(try life.run("for (value in exec columnValue from loadWideTable(`inst, `t)) print(value)") == ["3", "2"])
    let failure = life.failure(of: "updateRow(loadWideTable(`inst, `t), (`a, 1), {c: 4})")
    #expect(failure.contains("allows no updates"), "\(failure)")
  }

  @Test(arguments: [("/table", "weirwid3"), (".log", "weirwlg2"), (".rows", "weirwrw2")])
  func aNewerMarkIsRefused(suffix: String, mark: String) throws {
    let disk = try Self.home(1)
    let path = try #require(try disk.files(under: "/home/wide/inst/t").first { $0.hasSuffix(suffix) })
    if let time = path.split(separator: "/").last.flatMap({ UInt64($0.dropLast(suffix.count)) }) {
      let log = try SharedLog.create(path, on: disk, identity: time)
      try Array(mark.utf8).withUnsafeBytes { try log.append($0) }
    } else {
      try disk.write(Array(mark.utf8) + disk.contents(of: path).dropFirst(8), to: path)
    }
    let before = try disk.contents(of: path)
    let failure = WideLife(disk, at: Self.time).failure(of: "size(loadWideTable(`inst, `t))")
    #expect(failure.contains("'\(path)' was written by a newer Weir"), "\(failure)")
    #expect(try disk.contents(of: path) == before)
  }
}
