import TestSamples
import Testing
import WeirHost
import WeirRuntime

/// Virtual tables and the streams over them agree with a model, whatever happens to their sources and the process.
@Suite struct VirtualTableTests {
  private typealias Life = SeriesJournalTests.Life

  private static let sources = ["c0", "c1", "plain"]
  /// The sources of the columns `a` and `b` of each virtual child, as indices in `sources`.
  private static let children = [(a: 0, b: 2), (a: 1, b: 0)]

  private static let definitions = """
    create database d; use d;
    create stable raw (ts timestamp, v int, other int) tags (g int);
    create table c0 using raw tags (0) c1 using raw tags (1);
    create table plain (ts timestamp, v int, other int) ttl 7 comment 'kept';
    create vtable link (ts timestamp, v int from plain.v) tags (own int = 5);
    create stable vs (ts timestamp, a int, b int) tags (g int) virtual 1;
    create vtable v0 (c0.v, link.v) using vs tags (c0.g) v1 (c1.v, c0.v) using vs tags (c1.g);
    create stream sums into sums as select _wstart, count(*) n, sum(a) a, max(b) b from vs partition by g interval(5s);
    create stream runs into runs as select _wstart, count(*) n, last(b) b from v0 session(ts, 1s);
    create stream pairs into pairs as select ts, a + b v from v1;
    """

  @Test(arguments: 1...Sample.count(4, small: 1) as ClosedRange<UInt64>, [1 << 30, 300])
  func queriesAndStreamsFollowTheSources(seed: UInt64, journalBytes: Int) throws {
    var random = SeededRandom(seed: seed)
    func number(_ count: Int) -> Int { Int.random(in: 0..<count, using: &random) }
    let disk = MemoryDisk()
    var life: Life? = try Life(disk, journalBytes: journalBytes)
    try life?.run(Self.definitions)
    var model: [[Int: Int]] = [[:], [:], [:]]
    func insertion() -> String {
      let (table, time, value) = (number(3), number(20), number(50))
      model[table][time] = value
      return "\(Self.sources[table]) values (\(time * 1000), \(value), \(number(3)))"
    }
    for step in 0..<60 {
      let (table, first) = (number(3), number(20))
      let range = "where ts between \(first * 1000) and \(first * 1000 + 2000)"
      switch number(10) {
      case 0:
        model[table] = model[table].filter { !(first...first + 2).contains($0.key) }
        try life?.run("delete from \(Self.sources[table]) \(range)")
      case 1:
        for time in first...first + 2 { model[table][time]? += 1 }
        try life?.run("update \(Self.sources[table]) set v = v + 1 \(range)")
      case 2: try life?.run("flush database d")
      case 3:
        life?.endsNormally = false
        life = nil
        life = try Life(disk, journalBytes: journalBytes)
        try life?.run("use d")
      default: try life?.run("insert into " + (0...number(3)).map { _ in insertion() }.joined(separator: " "))
      }
      if step % 10 == 9 { try check(try #require(life), model) }
    }
    let options = "exec concat(cast(`ttl` as varchar(4)), table_comment) from information_schema.ins_tables"
    #expect(try life?.shown("\(options) where table_name = 'plain'") == "[\"7kept\"]")
    try life?.run("insert into plain values (0, 1, 1); alter table c1 set tag g = 9")
    #expect(try life?.shown("exec distinct g from vs") == "[0,9]")
    #expect(try life?.shown("exec distinct own from link") == "[5]")
  }

  private func check(_ life: Life, _ model: [[Int: Int]]) throws {
    let rows = Self.children.flatMap { a, b in
      Set(model[a].keys).union(model[b].keys).sorted().map { time in
        time * 1_000_000 + (model[a][time] ?? 999) * 1000 + (model[b][time] ?? 999)
      }
    }
    let code = "cast(ts as bigint) * 1000 + ifnull(a, 999) * 1000 + ifnull(b, 999)"
    let shown = try life.shown("concat(string(exec cast(\(code) as bigint) from vs), \" \")")
    #expect(shown.split { !$0.isNumber }.compactMap { Int($0) } == rows)
    for stream in ["sums", "runs", "pairs"] {
      #expect(try life.shown("size(verifyStream(\"\(stream)\"))") == "0", "\(stream)")
    }
  }
}
