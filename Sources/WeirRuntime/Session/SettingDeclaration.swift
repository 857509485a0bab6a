/// A setting of the configuration file. The check for misspelt names and the table in `docs/limits.md` derive from
/// `all`.
package struct SettingDeclaration: Sendable {
  package let name: String
  /// The default as the manual shows it; empty when there is none.
  package let defaultValue: String
  package let summary: String

  private init(_ name: String, _ defaultValue: String, _ summary: String) {
    (self.name, self.defaultValue, self.summary) = (name, defaultValue, summary)
  }

  package static let all = groups.flatMap(\.settings)

  package static let groups: [(title: String, settings: [SettingDeclaration])] = [
    ("Process and queries", process), ("Streams", streams), ("Time-series databases", series), ("Clusters", clusters),
  ]

  private static let process = [
    Self("maxMemSize", "", "The most memory that the process may hold, in GB."),
    Self("spillDir", "", "The folder of spill files; else `$TMPDIR` or `/var/tmp`."),
    Self("maxSpillSize", "", "The most that it may hold, in GB."),
    Self("spillThreshold", "", "For tests: the GB above which a step spills."),
    Self("localSite", "localhost:8848:local8848", "`host:port:alias` of this process in topics. No port is opened."),
    Self("marketHolidayDir", "marketHoliday", "The folder of trading calendars (`NAME.csv`), relative to the home."),
    Self("strictTradingCalendars", "false", "Whether a day after the last year of a trading calendar is an error."),
    Self("closeWaitSeconds", "10", "How long the end of a workspace in Python, C or Swift waits for a job or handler."),
    Self("outboundHosts", "", "`host:port,host,…` that [`notify` and clients may reach](connections.md)."),
    Self("logFile", "", "The file that `writeLog` appends to. Without it the lines are dropped."),
    Self("logLevel", "INFO", "The lowest level that is logged: `DEBUG`, `INFO`, `WARNING` or `ERROR`."),
    Self("decimalRoundingMode", "round", "With `trunc`, numbers that become DECIMAL are cut, in the whole process."),
    Self("nullAsMinValueForComparison", "true", "With `false`, `<`, `>`, `between` and `max` of a null give null."),
    Self("enableNullSafeJoin", "false", "Whether null keys match each other in joins."),
    Self("portable", "false", "Whether to [refuse what the vendors' servers refuse](portable.md)."),
    Self("enableQueryPlanner", "true", "With `false`, joins and subqueries run as they are written."),
    Self("newValuePartitionPolicy", "add", "For a row whose value has no VALUE partition: `add`, `skip` or `fail`."),
  ]

  private static let streams = [
    Self("subExecutors", "1", "Threads that call handlers, at most 64."),
    Self("subExecutorPooling", "false", "Whether any of these threads may call any handler."),
    Self("subThrottle", "1000", "The shortest `throttle` of a subscription, in milliseconds."),
    Self("maxSubQueueDepth", "10000000", "A writer waits while more rows than this wait for one handler."),
    Self("persistenceDir", "persistence", "The folder of persisted stream tables, in the home. Empty: no persistence."),
    Self("persistenceOffsetDir", "", "The folder of stored offsets; else `persistenceDir` if set, else `streamlog`."),
    Self("persistenceWorkerNum", "1", "Threads that write tables with `asynWrite=true`, at most 64."),
    Self("maxPersistenceQueueDepth", "10000000", "A writer waits while more rows than this wait for the disk."),
    Self("streamLogFileSize", "1073741824", "The size in bytes at which a persisted stream table starts a new file."),
  ]

  private static let series = [
    Self("notifyQueueDepth", "100000", "How many events of a stream may wait for one receiver of `notify`."),
    Self("lateRowsMax", "100000", "How many ignored rows of a stream `lateRows` keeps."),
    Self(
      "timeSeriesJournalSize", "67108864",
      "Bytes of new time-series rows after which they are written to segments; at most a 16th of `maxMemSize` by default."
    ),
  ]

  private static let clusters = [
    Self("clusterName", "cluster", "The name of the cluster in the topics of replicated tables."),
    Self("streamingHAMode", "", "`raft` enables replicated stream tables."),
    Self("streamingRaftGroups", "", "Groups for stream tables: `2:NODE1:NODE2:NODE3,3:…`. Their numbers start at 2."),
    Self("streamingRaftGroup", "", "Another name for `streamingRaftGroups`."),
    Self("streamingRaftGroupAliases", "", "Names for groups: `alias:2,…`."),
    Self("streamingRaftLearners", "", "Members without a vote: `2:NODE4,…`."),
    Self("streamingHALogDir", "", "With `mode=\"threads\"`, a real folder for the Raft logs of stream tables."),
    Self("mvccTableRaftGroups", "", "Groups for MVCC tables, written like `streamingRaftGroups`."),
    Self("mvccTableHADir", "", "With `mode=\"threads\"`, a real folder for the Raft logs of MVCC tables."),
    Self("mvccTableCheckpointInterval", "60", "Seconds between the snapshots of a group for MVCC tables."),
    Self("haReadConsistency", "local", "`linearizable` makes queries wait for all committed rows."),
    Self("raftElectionTick", "100", "The election timeout, in ticks of 10 ms."),
    Self("raftHeartbeatTick", "10", "Ticks between heartbeats; less than a third of `raftElectionTick`."),
    Self("raftLeaseReads", "false", "Allows `raftReadBarrier(group, \"lease\")`, which trusts clocks to 1 %."),
    Self("raftMessageBytes", "1048576", "The most bytes of log entries in one message."),
  ]
}
