import TestSamples
import Testing
import WeirHost
import WeirSearch

@Suite struct SearchSnapshotTests {
  private static let log = "/home/search/default/swift-topics/t/partition-0.log"

  /// The fourth write of this row makes a snapshot.
  @discardableResult
  private static func rewrite(_ rig: SearchRig, hits: Int) -> String {
    rig.sql("insert into t (id, hits, title) values (1, \(hits), '\(String(repeating: "x", count: 100_000))')")
  }

  private static func rigBeforeSnapshot() throws -> SearchRig {
    let rig = try SearchRig()
    try rig.hape("create table -t t -s \(SearchRig.schema)")
    for key in 2...3 { rig.sql("insert into t (id, hits, title) values (\(key), 7, 'a b')") }
    rig.sql("delete from t where id = 3")
    for hits in 1...3 { rewrite(rig, hits: hits) }
    // The restart syncs the logs.
    try rig.hape("restart havenask")
    return rig
  }

  @Test func aSnapshotShortensTheLogAndKeepsRowsAndCounts() throws {
    let rig = try Self.rigBeforeSnapshot()
    Self.rewrite(rig, hits: 4)
    #expect(try #require(try rig.disk.status(of: Self.log)).size < 150_000)
    rig.sql("update t set hits = 8 where id = 2")
    try rig.hape("delete table -t t --keeptopic")
    try rig.hape("restart havenask")
    #expect(try rig.hape("gs swift").filter { !$0.isWhitespace }.contains(#""t":[8]"#))
    try rig.hape("create table -t t -s \(SearchRig.schema)")
    #expect(rig.sql("select id, hits from t order by id") == "[[1,4],[2,8]]")
    #expect(rig.sql("select id from t where MATCHINDEX('title', 'b')") == "[[2]]")
    try rig.close()
  }

  @Test(arguments: (1...20).sampled(every: 8)) func aPowerFailureAtAnyStepLeavesTheOldLogOrTheNew(
    lastChange: Int
  ) throws {
    let rig = try Self.rigBeforeSnapshot()
    rig.disk.inject(DiskFaults(lastChange: lastChange))
    Self.rewrite(rig, hits: 4)
    // The disk refuses the last sync.
    try? rig.close()
    rig.disk.losePower(seed: UInt64(lastChange))
    rig.disk.inject(DiskFaults())
    let next = try SearchRig(on: rig.disk)
    #expect(["[[1,3],[2,7]]", "[[1,4],[2,7]]"].contains(next.sql("select id, hits from t order by id")))
    try next.close()
  }

  @Test(arguments: (2...16).sampled(every: 8)) func aFailedSnapshotLosesNoAnsweredWrite(failingChange: Int) throws {
    let rig = try Self.rigBeforeSnapshot()
    rig.disk.inject(DiskFaults(failingChange: failingChange))
    let last = [4, 5].filter { Self.rewrite(rig, hits: $0) == "[[1]]" }.last ?? 3
    rig.disk.inject(DiskFaults())
    try rig.hape("restart havenask")
    #expect(rig.sql("select id, hits from t order by id") == "[[1,\(last)],[2,7]]")
    try rig.close()
  }

  @Test func aSnapshotOfAFullTableReplacesItsBuild() throws {
    let rig = try SearchRig()
    let create = "create table -t t -s \(SearchRig.schema) -f /ha3_install/example/data/test.data"
    try rig.hape(create)
    let changes =
      "CMD=delete\u{1F}\nid=2\u{1F}\n\u{1E}\n" + String(repeating: "CMD=add\u{1F}\nid=9\u{1F}\n\u{1E}\n", count: 1100)
    try rig.disk.write(Array(changes.utf8), to: "/changes.data")
    try rig.hape(
      "--zk z --topic t --count 1 --schema \(SearchRig.schema) --file /changes.data", program: "swift_writer")
    #expect(try #require(try rig.disk.status(of: Self.log)).size < 4096)
    try rig.hape("restart havenask")
    #expect(rig.sql("select id from t order by id") == "[[1],[3],[4],[9]]")
    // A new build ignores the earlier messages.
    try rig.hape("delete table -t t --keeptopic")
    try rig.hape(create)
    try rig.hape("restart havenask")
    #expect(rig.sql("select id from t order by id") == "[[1],[2],[3],[4]]")
    try rig.close()
  }
}
