import TestSamples
import Testing
import WeirHost
import WeirSearch

@Suite struct SearchQueryTests {
  @Test(arguments: [("1", 5426), ("2", 47646), ("4", 14232), ("22", 38362), ("测试", 26450), ("", 32749)])
  func keysHashAsInHavenask(key: String, hash: Int) {
    #expect(Array(key.utf8).withUnsafeBufferPointer(SearchSharding.hash) == hash)
  }

  private static let answers: [(String, String)] = [
    ("select count(*), sum(hits), avg(hits) from t where hits > 99", "[[0,0,0.0]]"),
    ("select hits / 10 h, count(*) from t group by hits / 10 having count(*) > 1 order by h", "[[0,2]]"),
    ("select -hits / 2, 'a' from t where id = 1", #"[[-2,"a"]]"#),
    ("select case when hits = 0 then 0 else 10 / hits end from t order by id", "[[2],[0],[0]]"),
    ("select 10 / hits from t", "division by zero"),
    ("select distinct hits > 1 from t order by 1 desc limit 1 offset 1", "[[false]]"),
    ("select id from t where MATCHINDEX('title', 'b') or hits = 40 order by id", "[[1],[2],[3]]"),
    ("select id from t where not MATCHINDEX('title', 'b')", "[[3]]"),
    (#"select id from t where QUERY('', '"b x"')"#, "[]"),
    ("select id from t where QUERY('', 'b x ANDNOT title:c')", "[[1]]"),
    ("select t.id, u.hits from t left join u on t.id = u.id order by 1", "[[1,0],[2,7],[3,0]]"),
    ("select s.title from t_summary_ s join u on s.id = u.id", #"[["b\t \tc"]]"#),
    ("select n from (select id, hits + 1 n from t) where id = 3", "[[41]]"),
    ("select id, count(*) from t", "`id` must be in GROUP BY or in an aggregate"),
    ("select now() from t", "unknown function `now`"),
    ("select id from t union select id from u order by id", "[[1],[2],[3]]"),
    ("select (select id from u) from t", "a subquery as a value, outside of IN and EXISTS: not built"),
    ("select id from t; select id from u", "a request has only one query"),
  ]

  @Test(arguments: answers) func queriesGiveTheirAnswers(query: String, answer: String) throws {
    let rig = try SearchRig()
    try rig.hape("create table -t t -p 2 -s \(SearchRig.schema)")
    try rig.hape("create table -t u -s \(SearchRig.schema)")
    for row in ["1, 5, 'A b', 'x'", "2, 0, 'b c', 'x'", "3, 40, 'c', 'y'"] {
      rig.sql("insert into t (id, hits, title, subject) values (\(row))")
    }
    rig.sql("insert into u (id, hits) values (2, 7)")
    #expect(rig.sql(query) == answer)
    try rig.close()
  }

  /// Enough rows are replaced that the shard is compacted.
  @Test func searchesAgreeWithAModelAfterRandomChanges() throws {
    let rig = try SearchRig()
    try rig.hape("create table -t t -s \(SearchRig.schema)")
    var (random, model) = (SeededRandom(seed: 1), [Int: [String]]())
    func word() -> String { "w\(random.next(below: 6))" }
    for step in 0..<Sample.count(6000, small: 600) {
      let key = Int(random.next(below: 200))
      model[key] = step % 9 == 0 ? nil : (0...random.next(below: 5)).map { _ in word() }
      let change = model[key].map { "insert into t (id, title) values (\(key), '\($0.joined(separator: " "))')" }
      try #require(rig.sql(change ?? "delete from t where id = \(key)") == "[[1]]")
      guard step % 250 == 0 else { continue }
      let (first, second) = (word(), word())
      let searches: [(String, ([String]) -> Bool)] = [
        ("\(first) AND \(second)", { $0.contains(first) && $0.contains(second) }),
        ("\(first) OR \(second)", { $0.contains(first) || $0.contains(second) }),
        ("\(first) ANDNOT \(second)", { $0.contains(first) && !$0.contains(second) }),
        ("\"\(first) \(second)\"", { zip($0, $0.dropFirst()).contains { $0 == first && $1 == second } }),
      ]
      for (query, matches) in searches {
        let keys = model.filter { matches($0.value) }.keys.sorted().map { "[\($0)]" }.joined(separator: ",")
        #expect(rig.sql("select id from t where QUERY('title', '\(query)') order by id limit 999") == "[\(keys)]")
      }
    }
    try rig.close()
  }

  @Test(arguments: ["hdfs://a/../b", "hdfs://a/b/../../c", "hdfs://../b", "hdfs:///b", "oss://a/b"])
  func pathsStayWithinTheirAuthority(path: String) throws {
    let paths = try SearchPaths(disk: MemoryDisk(), home: "/home")
    #expect(try paths.resolved("hdfs://a/b/../c") == "/home/hdfs/a/c")
    #expect(throws: SearchFailure.self) { try paths.resolved(path) }
  }
}
