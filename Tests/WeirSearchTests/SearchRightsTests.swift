import Testing
import WeirHost
import WeirRuntime
import WeirTables

@Suite struct SearchRightsTests {
  @Test func aGrantAllowsOneOperationOnOneTable() throws {
    let rig = try SearchRig()
    for name in ["t", "u"] {
      try rig.hape("create table -t \(name) -s \(SearchRig.schema)")
      rig.sql("insert into \(name) (id, hits) values (1, 5)")
    }
    let users = Site(on: .system).users
    try users.makeUser("ann", password: "secret1", groups: [], isAdmin: false)
    try users.changeRights(of: "ann") { try $0.grant("TABLE_INSERT", ["t"]) }
    var identity = Identity()
    identity.user = "ann"
    let ann = Principal(identity, judgedBy: users)
    for query in [
      "select hits from t", "select title from t_summary_", "select u.id from u join t on u.id = t.id",
      "update t set hits = 0 where id = 1", "delete from t where id = 1",
    ] {
      #expect(ann.takingOverTask { rig.sql(query) }.contains("NoPrivilege"), "\(query)")
    }
    #expect(ann.takingOverTask { rig.sql("select hits from u") }.contains("NoPrivilege"))
    try users.changeRights(of: "ann") { try $0.grant("TABLE_READ", ["u"]) }
    #expect(ann.takingOverTask { rig.sql("select hits from u") } == "[[5]]")
    ann.takingOverTask { _ = rig.sql("insert into t (id, hits) values (2, 6)") }
    #expect(rig.sql("select hits from t order by hits limit 5") == "[[5],[6]]")
    try rig.close()
  }
}
