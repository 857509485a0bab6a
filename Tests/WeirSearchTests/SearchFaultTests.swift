import Testing
import WeirHost
import WeirSearch

@Suite struct SearchFaultTests {
  @Test func aDataFileCutAnywhereGivesWholeDocumentsOrFails() throws {
    let document = { (key: Int) in "CMD=add\u{1F}\nid=\(key)\u{1F}\ntitle=茶\u{1F}\n\u{1E}\n" }
    let (bytes, size) = (Array((document(1) + document(2)).utf8), document(1).utf8.count)
    let rig = try SearchRig()
    for length in 0...bytes.count {
      try rig.disk.write(Array(bytes.prefix(length)), to: "/cut.data")
      try rig.hape("create table -t t -p 2 -s \(SearchRig.schema) -f /cut.data")
      if (length + 1) % size < 2 {
        #expect(rig.sql("select count(*) from t") == "[[\((length + 1) / size)]]")
      } else {
        #expect(try rig.hape("gs bs").contains("'/cut.data', byte "), "\(length)")
        #expect(rig.sql("select count(*) from t").contains("NOT_READY"))
      }
      try rig.hape("delete table -t t")
    }
    try rig.close()
  }

  /// The keys 1 and 2 lie in different shards, so the statement writes two logs.
  @Test(arguments: 1...2) func aFailedWriteChangesNoShard(failingChange: Int) throws {
    let rig = try SearchRig()
    try rig.hape("create table -t t -p 2 -s \(SearchRig.schema)")
    for key in 1...2 { rig.sql("insert into t (id) values (\(key))") }
    // The restart syncs the logs, so that no sync in the background takes the fault.
    try rig.hape("restart havenask")
    rig.disk.inject(DiskFaults(failingChange: failingChange))
    #expect(rig.sql("delete from t where id in (1, 2)").contains("cannot write"))
    rig.disk.inject(DiskFaults())
    #expect(rig.sql("select count(*) from t") == "[[2]]")
    try rig.hape("restart havenask")
    #expect(rig.sql("select count(*) from t") == "[[2]]")
    try rig.close()
  }

  @Test func aFullDiskRefusesWritesAndKeepsTheOthers() throws {
    let rig = try SearchRig()
    try rig.hape("create table -t t -p 2 -s \(SearchRig.schema)")
    rig.disk.inject(DiskFaults(capacityBytes: rig.disk.usedBytes + 4096))
    let answers = (0..<300).map { rig.sql("insert into t (id, title) values (\($0), 'some words')") }
    #expect(answers.last?.contains("No space left") == true)
    #expect(throws: (any Error).self) { try rig.hape("create table -t u -p 2 -s \(SearchRig.schema)") }
    rig.disk.inject(DiskFaults())
    try rig.hape("restart havenask")
    #expect(rig.sql("select count(*) from t") == "[[\(answers.count { $0 == "[[1]]" })]]")
    #expect(try !rig.hape("gs swift").contains("\"u\""))
    try rig.close()
  }
}
