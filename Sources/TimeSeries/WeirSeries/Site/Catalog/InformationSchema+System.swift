import WeirRuntime
import WeirSyntax
import WeirTables

// What there is to say about the server that a script expects: one process, which is its only node.
extension InformationSchema {
  /// - Returns: no columns and rows for a table about things that Weir has none of.
  func system(_ table: String) throws -> Content {
    try requireSystemAccess(to: table)
    let start = moment(site.databases.map(\.created).min() ?? site.now)
    switch table {
    case "ins_dnodes":
      return (
        [
          number("id"), text("endpoint"), number("vnodes"), number("support_vnodes"), text("status"),
          time("create_time"),
          text("note"),
        ],
        [
          [
            .integer(1), endpoint, .integer(Int64(site.databases.count)), .integer(4096), .text("ready"), start,
            .text(""),
          ]
        ]
      )
    case "ins_mnodes":
      return (
        [number("id"), text("endpoint"), text("role"), text("status"), time("create_time"), time("role_time")],
        [[.integer(1), endpoint, .text("leader"), .text("ready"), start, start]]
      )
    case "ins_snodes":
      return ([number("id"), text("endpoint"), time("create_time")], [[.integer(1), endpoint, start]])
    case "ins_cluster":
      return ([number("id"), text("name"), time("create_time")], [[.integer(1), .text("weir"), start]])
    case "ins_vgroups":
      return (
        [number("vgroup_id"), text("db_name"), number("tables"), text("v1_status")],
        site.databases.enumerated().map { index, database in
          [vgroup(ofDatabase: index), .text(database.name), .integer(Int64(database.tables.count)), .text("leader")]
        }
      )
    case "ins_subscriptions": return subscriptions
    case "perf_consumers": return consumers
    case "ins_users": return try users(since: start)
    case "ins_user_privileges": return try userPrivileges()
    case "ins_configs", "ins_dnode_variables":
      return (
        [text("name"), text("value")],
        [[.text("timezone"), .text(context.clock.zone.name)], [.text("version"), .text(SystemFunctions.version)]]
      )
    case "perf_connections": return connections
    default: return ([], [])
    }
  }

  /// The running requests of clients. `kill query` takes a `kill_id`.
  func queries() throws -> Content {
    let columns = [
      text("kill_id"), number("query_id"), number("conn_id"), text("app"), text("user"), text("end_point"),
      time("create_time"), number("exec_usec"), text("sql"),
    ]
    let clock = site.site.host.clock
    let jobs = try context.caller.map { ConsoleJobs.of(site.site).list(for: try $0.session) } ?? []
    let rows = jobs.map { job -> [Scalar] in
      let elapsed = clock.monotonicNanoseconds() - job.startNanoseconds
      return [
        .text(job.idText), .integer(Int64(truncatingIfNeeded: job.id.low)), .integer(Int64(job.client.id)),
        .text("weir"), .text(job.user), .text("\(job.client.address):\(job.client.port)"),
        moment(clock.wallNanoseconds() - elapsed), .integer(elapsed / 1000), .text(String(job.text.prefix(2048))),
      ]
    }
    return (columns, rows)
  }

  private var endpoint: Scalar { .text("localhost:6030") }
}
