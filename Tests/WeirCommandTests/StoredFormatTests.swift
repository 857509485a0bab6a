import Testing
import WeirHost

/// The homes that earlier releases wrote open whole, and files of later releases are refused as such.
@Suite struct StoredFormatTests {
  private static let samples = FilePath.parent(of: FilePath.parent(of: #filePath)) + "/StoredFormats"
  static let formats = ((try? LocalDisk().list(samples)) ?? []).compactMap { Int($0) }

  private static func unpack(_ format: Int) throws -> Sandbox {
    let sandbox = try Sandbox()
    #expect(try sandbox.run("unpack '\(samples)/\(format)/home.tar.gz'") == "")
    return sandbox
  }

  /// - Returns: the errors and notices; the output is in the file `found.txt`.
  private static func read(_ format: Int, in sandbox: Sandbox) throws -> String {
    let folder = "'\(samples)/\(format)'"
    return try sandbox.run("weir --module-dir home/files \(folder)/read.dos $WEIR_HOME \(folder) >found.txt")
  }

  @Test func everyFormatHasASample() {
    #expect(Self.formats.count >= 3 && Self.formats.sorted() == Array(1...Self.formats.count))
  }

  @Test(arguments: formats) func aHomeOpensWhole(format: Int) throws {
    let sandbox = try Self.unpack(format)
    let errors = try Self.read(format, in: sandbox)
    #expect(!errors.contains("error") && !errors.contains("missing"), "\(errors)")
    #expect(try sandbox.run("diff '\(Self.samples)/\(format)/expected.txt' found.txt") == "")
  }

  /// `expected.txt` is what the release that wrote the home shows. A second start reads the image that the first wrote.
  @Test func storedStreamsAndViewsKeepTheirMeaning() throws {
    let (sandbox, folder) = (try Sandbox(), "'\(Self.samples)/meaning'")
    #expect(try sandbox.run("unpack \(folder)/home.tar.gz") == "")
    for _ in 1...2 {
      #expect(try sandbox.run("weir \(folder)/read.dos | diff \(folder)/expected.txt -") == "")
      #expect(try sandbox.weir("flush database d") == "")
    }
    let fresh = "use d; create view fresh as select a + b as s, abs (v) - 5 as n from t;"
    #expect(try sandbox.weir(fresh) == "")
    #expect(try sandbox.weir("[exec s from d.fresh, exec n from d.fresh]") == "([42,9],[-4,-2])\n")
    #expect(try sandbox.weir("def isNew(v) { return not v in [0, 1] }; addFunctionView(isNew)") == "")
    #expect(try sandbox.weir("isNew(0 1 2)") == "[false,false,true]\n")
    #expect(try sandbox.weir("def wrap(v) { return isOther(v) }; addFunctionView(wrap)") == "")
    #expect(try sandbox.weir("[wrap(1), isOther(1)]") == "[1,1]\n")
    // A function view keeps its reading within a newer view, and in its time-series SQL.
    #expect(try sandbox.weir("use d; create view mixed as select isOther(v) as n from t;") == "")
    #expect(try sandbox.weir("[(exec n from d.mixed), joinedNames()]") == #"([1,1],["1230","45"])"# + "\n")
  }

  @Test func storedQueriesKeepTheirResults() throws {
    let (sandbox, folder) = (try Sandbox(), "'\(Self.samples)/meaning-queries'")
    #expect(try sandbox.run("unpack \(folder)/home.tar.gz") == "")
    for _ in 1...2 {
      #expect(try sandbox.run("weir \(folder)/read.dos | diff \(folder)/expected.txt -") == "")
      #expect(try sandbox.weir("flush database d") == "")
    }
  }

  @Test func primaryKeysAndBackupsWithoutIdentitiesOpenWhole() throws {
    let (sandbox, folder) = (try Sandbox(), "'\(Self.samples)/keys'")
    #expect(try sandbox.run("unpack \(folder)/home.tar.gz") == "")
    #expect(try sandbox.run("weir \(folder)/read.dos $WEIR_HOME | diff \(folder)/expected.txt -") == "")
  }

  @Test func deltasAndARetentionPolicyOpenWhole() throws {
    let (sandbox, folder) = (try Sandbox(), "'\(Self.samples)/deltas'")
    #expect(try sandbox.run("unpack \(folder)/home.tar.gz") == "")
    #expect(try sandbox.run("weir \(folder)/read.dos 2>notices | diff \(folder)/expected.txt -") == "")
    #expect(try sandbox.run("cat notices").contains("the retention policy of dfs://keys is inactive"))
  }

  /// The first start reads the owner from the journal, and the second from the image.
  @Test func aPartitionKeepsItsSubtable() throws {
    let sandbox = try Sandbox()
    #expect(try sandbox.run("unpack '\(Self.samples)/subtables/home.tar.gz'") == "")
    for start in 1...2 {
      let script = """
        use d; insert into t values (\(start)100, 1\(start), 100); insert into t values (\(start)200, 1, 1);
        flush database d; [exec sum(v) from same, exec sum(v) from one]
        """
      #expect(try sandbox.weir(script) == "[\(1 + start),\(1 + 101 * start)]\n")
    }
  }

  /// `expected.txt` is what the release that wrote the home shows. A second start reads the image that the first wrote.
  @Test func storedTriggersKeepTheirEvents() throws {
    let (sandbox, folder) = (try Sandbox(), "'\(Self.samples)/triggers'")
    #expect(try sandbox.run("unpack \(folder)/home.tar.gz") == "")
    for _ in 1...2 {
      #expect(try sandbox.run("weir \(folder)/read.dos | diff \(folder)/expected.txt -") == "")
      #expect(try sandbox.weir("flush database d") == "")
    }
  }

  @Test(arguments: ["ledger", "borders", "folds", "folded-slices", "retagged", "paused-removals", "suspended"])
  func theHistoryOfAStreamOpens(name: String) throws {
    let (sandbox, folder) = (try Sandbox(), "'\(Self.samples)/\(name)'")
    #expect(try sandbox.run("unpack \(folder)/home.tar.gz") == "")
    // That script inserts a row into a final window.
    let late: String = "weir: the stream `visits` has ignored late rows, which `lateRows(\"visits\")` lists\n"
    let notices: String = name == "paused-removals" ? late : ""
    #expect(try sandbox.run("weir \(folder)/read.dos | diff \(folder)/expected.txt -") == notices)
  }

  @Test func theRemovedPartitionsOfAStreamOpen() throws {
    let (sandbox, folder) = (try Sandbox(), "'\(Self.samples)/removed'")
    #expect(try sandbox.run("unpack \(folder)/home.tar.gz") == "")
    #expect(try sandbox.run("weir \(folder)/read.dos 2>notices | diff \(folder)/expected.txt -") == "")
  }

  @Test func theStartsOfLifetimesOpen() throws {
    let (sandbox, folder) = (try Sandbox(), "'\(Self.samples)/lifetimes'")
    #expect(try sandbox.run("unpack \(folder)/home.tar.gz") == "")
    let read = "weir --config \(folder)/weir.cfg --simulate-at 1704931200000 \(folder)/read.dos"
    #expect(try sandbox.run("\(read) | diff \(folder)/expected.txt -") == "")
  }

  /// The first start reads the sample, and the second the files that its compaction has written.
  @Test(arguments: ["shared-segments", "segment-dictionaries", "summaries"])
  func segmentFilesOpenWhole(sample: String) throws {
    let (sandbox, folder) = (try Sandbox(), "'\(Self.samples)/\(sample)'")
    #expect(try sandbox.run("unpack \(folder)/home.tar.gz") == "")
    for _ in 1...2 {
      #expect(try sandbox.run("weir \(folder)/read.dos | diff \(folder)/expected.txt -") == "")
      #expect(try sandbox.weir("compact database d") == "")
    }
  }

  @Test(arguments: ["", "6"]) func integersKeepTheirNullsAndTheirRange(format: String) throws {
    let (sandbox, folder) = (try Sandbox(), "'\(Self.samples)/integers'")
    #expect(try sandbox.run("unpack \(folder)/home\(format).tar.gz") == "")
    #expect(try sandbox.run("weir \(folder)/read.dos | diff \(folder)/expected\(format).txt -") == "")
  }

  @Test func heldStreamsAndHorizonsOpen() throws {
    let unpack = "unpack '\(Self.samples)/streams/home.tar.gz';"
    let script = """
      use d; insert into t values (1500, 10); resume stream ignore untreated s4;
      [exec v from o1, exec v from o2, exec v from o3, exec status from information_schema.ins_streams]
      """
    let found = try Sandbox().weir(script, after: unpack)
    #expect(found.contains(#"([11,2,3,4,5],[11,2,3,4,5],[11,2,3,4],["ready","ready","ready","ready","held"])"#))
  }

  @Test func segmentsThatOnlyARecordNamesOpenWhole() throws {
    let sandbox = try Sandbox()
    let unpack = "unpack '\(Self.samples)/bulk/home.tar.gz';"
    let sums = try sandbox.weir("use d; exec sum(v) from st partition by tbname", after: unpack)
    #expect(sums.contains("[100000,100009,100000]"), "\(sums)")
  }

  @Test(arguments: ["", "--read-only"]) func aJournalWithTheRecordOfAFailedInsertOpensWhole(options: String) throws {
    let sandbox = try Sandbox()
    let unpack = "unpack '\(Self.samples)/failed-insert/home.tar.gz';"
    #expect(
      try sandbox.weir("exec v from d.t; exec v from k.t", options: options, after: unpack) == "[1,5,7]\n[42,43]\n")
  }

  @Test func aJournalThatCannotBeConvertedTakesRowsAndDrops() throws {
    let sandbox = try Sandbox()
    let unpack = "unpack '\(Self.samples)/replaced-row/home.tar.gz'; rm home/series/1.segment;"
    let written = try sandbox.weir("insert into k.t values (2, 43); exec v from k.t", after: unpack)
    #expect(written.contains("[42,43]"), "\(written)")
    let option = "alter table k.t comment 'kept'"
    let refused = try sandbox.weir(option)
    #expect(refused.contains("1.segment"), "\(refused)")
    let dropped = try sandbox.weir("drop database d; \(option); exec v from k.t")
    #expect(dropped.contains("[42,43]"), "\(dropped)")
    let shown = try sandbox.weir("show create table k.t", options: "--mode tsv")
    #expect(shown.contains("kept"), "\(shown)")
  }

  @Test func packedColumnsOpenWholeBesideOthers() throws {
    let sandbox = try Sandbox()
    let unpack = "unpack '\(Self.samples)/packed/home.tar.gz';"
    let script = """
      pt = loadTable("dfs://packed", `pt); t = select * from pt
      [t.size(), count(t.qty), sum(t.qty), sum(t.price), sum(t.ratio), count(t.note), max(t.time) - min(t.time)]
      exec count(*) from pt where sym = `s0
      """
    #expect(try sandbox.weir(script, after: unpack) == "[9010,8109,24320,7882.25,4505,9010,8999]\n3010\n")
  }

  @Test func packedStringsOpenWhole() throws {
    let unpack = "unpack '\(Self.samples)/packed-texts/home.tar.gz';"
    let script = """
      t = select * from loadTable("dfs://packed", `pt)
      [t.size(), count(t.page), nunique(t.page, true), sum(strlen(t.page))]; t.page[8998]; string(t.body[8999])
      """
    #expect(try Sandbox().weir(script, after: unpack) == "[9000,8100,630,79713]\n/päge/598\nbody 2\n")
  }

  @Test func packedListsOpenWhole() throws {
    // The script that wrote the sample makes the same table in memory.
    let unpack = """
      unpack '\(Self.samples)/packed-lists/home.tar.gz';
      grep -v '^database' '\(Self.samples)/packed-lists/write.dos' >rows.dos;
      """
    let script = """
      run("rows.dos")
      go
      each(eqObj, t.values(), (select * from loadTable("dfs://packed", `pt)).values())
      """
    #expect(try Sandbox().weir(script, after: unpack) == "[true,true,true,true,true,true,true]\n")
  }

  @Test(arguments: ["", "--read-only"]) func aPendingVersionOfATableCounts(options: String) throws {
    let unpack = "unpack '\(Self.samples)/pending/home.tar.gz';"
    let script = #"exec v from loadTable("dfs://d", `a); exec v from loadTable("dfs://d", `b)"#
    #expect(try Sandbox().weir(script, options: options, after: unpack) == "[4,6]\n[4,6]\n")
  }

  @Test func endMarksAndDroppedSegmentsAreRead() throws {
    let sandbox = try Sandbox()
    let unpack = "unpack '\(Self.samples)/marks/home.tar.gz';"
    let (series, wide) = ("exec sum(v) from d.t", "size(loadWideTable(`inst, `t))")
    #expect(try sandbox.weir("\(series); \(wide)", options: "--read-only", after: unpack) == "5050\n100\n")
    for (script, log) in [(series, "series/journal1.log"), (wide, "wide/inst/t/shard_00000001/0.log")] {
      let errors = try sandbox.weir(script, after: "truncate -s -512 home/\(log);")
      #expect(errors.contains("\(log)' is damaged"), "\(errors)")
    }
  }

  @Test(arguments: [
    ("dfs/hash/database.manifest", "weirdb01"), ("dfs/hash/1.manifest", "weirtbl1"),
    ("dfs/hash/Key1/1.table/c0.0", "weircol1"), ("files/mvcc/a.tbl", "weirtbl1"), ("files/mvcc/a.sym", "weirlog1"),
    ("files/mvcc/a/4.log", "weirlog1"), ("catalogs", "weircat1"), ("persistence/ticks/schema", "weirstrm"),
    ("persistence/ticks/data0.log", "weirlog1"), ("files/snapshots/reactive.snapshot", "WEIRSTAT"),
    ("files/backup/dfs%3A%2F%2Flist/database.backup", "weirdb01"),
    ("files/backup/dfs%3A%2F%2Flist/t.table", "weirbkt1"),
    ("files/backup/dfs%3A%2F%2Flist/t.0.rows", "WVAL"), ("files/values.bin", "WVAL"), ("files/packed.dom", "WVDM"),
    ("functionViews/doubled.dos", "// function view"),
  ])
  func aNewerFileIsRefusedAndKept(file: String, mark: String) throws {
    let sandbox = try Self.unpack(2)
    let path = sandbox.path + "/home/" + file
    var bytes = try sandbox.disk.copiedContents(of: path)
    bytes[try #require(bytes.firstRange(of: mark.utf8)).upperBound - 1] = UInt8(ascii: "9")
    try sandbox.disk.write(bytes, to: path)
    let errors = try Self.read(2, in: sandbox)
    #expect(errors.contains("\(file)' was written by a newer Weir"), "\(errors)")
    #expect(!errors.contains("damaged") && !errors.contains("changedInput"), "\(errors)")
    #expect(try sandbox.disk.contents(of: path) == bytes)
  }

  @Test(arguments: [
    "select * from market.ranges.t", "use catalog market\ngo\nranges.t", "select * from ranges.t",
    "drop table market.ranges.t",
  ])
  func damagedCatalogsAreReported(script: String) throws {
    let errors = try Self.unpack(2).weir(script, after: "echo >>home/catalogs;")
    #expect(errors.contains("catalogs' is damaged"), "\(errors)")
  }

  @Test func anMVCCTableWithoutItsManifestIsNotOverwritten() throws {
    let sandbox = try Self.unpack(2)
    for name in ["a", "types"] {
      let script = "mvccTable(1:0, [`id], [INT], \"home/files/mvcc\", \"\(name)\")"
      let errors = try sandbox.weir(script, after: "mv home/files/mvcc/\(name).tbl .;")
      #expect(errors.contains("\(name).tbl' is missing"), "\(errors)")
    }
    let script = "size(loadMvccTable(\"home/files/mvcc\", \"types\"))"
    #expect(try sandbox.weir(script, after: "mv *.tbl home/files/mvcc;") == "3\n")
  }
}
