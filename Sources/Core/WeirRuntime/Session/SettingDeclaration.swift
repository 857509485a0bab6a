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
    Self("maxMemSize", "", "The memory limit of the process, in GB."),
    Self("spillDir", "", "The directory for spill files. By default it is `$TMPDIR`, or else `/var/tmp`."),
    Self("maxSpillSize", "", "The maximum total size of the spill files, in GB."),
    Self("spillThreshold", "", "For testing: forces a step of a query to spill above this size, in GB."),
    Self("queryBlockRows", "4096", "For testing: the rows in a block. Expressions over more than four use threads."),
    Self(
      "localSite", "localhost:8848:local8848",
      "The `host:port:alias` that names this process in topics. It does not open a port."),
    Self(
      "marketHolidayDir", "marketHoliday",
      "The directory of trading calendars (`NAME.csv`), relative to the data directory."),
    Self("strictTradingCalendars", "false", "Whether a day after the last year of a trading calendar is an error."),
    Self("defaultEncoding", "UTF-8", "The [encoding](files.md#encodings) of data files without a byte order mark."),
    Self("verifyParquetChecksums", "true", "Whether a page of a Parquet file with a wrong checksum is an error."),
    Self("closeWaitSeconds", "10", "How long the end of a process or workspace waits for stalled jobs and queues."),
    Self(
      "outboundHosts", "",
      "The [hosts that Weir may connect to](connections.md#who-may-connect): `host:port,host,…`."),
    Self(
      "odbcSources", "",
      "The [ODBC data sources that clients may use](odbc-mysql.md#on-a-server), separated by commas."),
    Self(
      "openFunctions", "",
      "The [functions that change the whole process](rights.md#functions-for-administrators) that all users may call."),
    Self("enableShellFunction", "false", "Whether [`shell`](connections.md#shell-commands) runs commands."),
    Self("logFile", "", "The file that `writeLog` appends to. Without it, only a server logs, to standard error."),
    Self("logLevel", "INFO", "The lowest level that is logged: `DEBUG`, `INFO`, `WARNING` or `ERROR`."),
    Self(
      "decimalRoundingMode", "round",
      "With `trunc`, conversions to DECIMAL truncate instead of rounding, in the whole process."),
    Self(
      "nullAsMinValueForComparison", "true",
      "With `false`, `<`, `>`, `between` and `max` return null if an operand is null."),
    Self("enableNullSafeJoin", "false", "Whether null keys match each other in joins."),
    Self("portable", "false", "Whether to [reject what the vendors' servers reject](portable.md)."),
    Self("warningsAsErrors", "false", "Whether hints, and [notes](warnings.md) about changed values, are errors."),
    Self("allWarningsAsErrors", "false", "Whether all notes and hints are errors."),
    Self("disabledWarnings", "", "The names of the [notes and hints](warnings.md) to silence, separated by commas."),
    Self("enableQueryPlanner", "true", "With `false`, joins and subqueries run as they are written."),
    Self(
      "executionMode", "normal",
      "`plain` [turns off all shortcuts](plain-mode.md) in the whole process, and `eager` takes them for a few rows."),
    Self("disabledShortcuts", "", "The [shortcuts](plain-mode.md#the-shortcuts) to turn off, separated by commas."),
    Self(
      "machineCode", "local",
      "Whose loops become [machine code](fast-scripts.md#machine-code): `off` for nobody's, `all` also for clients'."),
    Self(
      "newValuePartitionPolicy", "add",
      "What to do with a row whose value has no VALUE partition: `add` one, `skip` the row, or `fail`."),
    Self(
      "allowMissingPartitions", "false",
      "Whether a write discards the rows that lie outside of the partition scheme, instead of failing."),
  ]

  private static let streams = [
    Self("subExecutors", "1", "The number of threads that call handlers, at most 64."),
    Self("subExecutorPooling", "false", "Whether any of these threads may call any handler."),
    Self("subThrottle", "1000", "The minimum `throttle` of a subscription, in milliseconds."),
    Self(
      "maxSubQueueDepth", "10000000",
      "Writers are blocked while more than this many rows are queued for a handler."),
    Self(
      "persistenceDir", "persistence",
      "The directory of persisted stream tables, in the data directory. An empty value disables persistence."),
    Self(
      "persistenceOffsetDir", "",
      "The directory of stored offsets. By default it is `persistenceDir` if you set that, or else `streamlog`."),
    Self("persistenceWorkerNum", "1", "The number of threads that write tables with `asynWrite=true`, at most 64."),
    Self(
      "maxPersistenceQueueDepth", "10000000",
      "Writers are blocked while more than this many rows are queued for the disk."),
    Self("streamLogFileSize", "1073741824", "The size in bytes at which a persisted stream table starts a new file."),
  ]

  private static let series = [
    Self("notifyQueueDepth", "100000", "How many events of a stream may wait for one receiver of `notify`."),
    Self(
      "notifyTimeout", "60000",
      "The milliseconds after which `notify` repeats a message that the receiver has not confirmed."),
    Self(
      "ttlChangeOnWrite", "false",
      "Whether the [`ttl` of a table](tdengine.md#tables-that-expire) counts from its last change, not its creation."),
    Self("ttlUnit", "86400", "The number of seconds that `ttl 1` stands for."),
    Self("lateRowsMax", "100000", "How many ignored rows of a stream `lateRows` keeps."),
    Self(
      "timeSeriesJournalSize", "67108864",
      "The bytes of new log records or unflushed rows that cause a flush. The default is at most `maxMemSize` / 16."),
  ]

  private static let clusters = [
    Self("clusterName", "cluster", "The name of the cluster in the topics of replicated tables."),
    Self("streamingHAMode", "", "`raft` enables replicated stream tables."),
    Self(
      "streamingRaftGroups", "",
      "The Raft groups for stream tables, as in `2:NODE1:NODE2:NODE3,3:…`. Group numbers start at 2."),
    Self("streamingRaftGroup", "", "Another name for `streamingRaftGroups`."),
    Self("streamingRaftGroupAliases", "", "Names for the Raft groups, as in `alias:2,…`."),
    Self("streamingRaftLearners", "", "The non-voting members of the groups, as in `2:NODE4,…`."),
    Self("streamingHALogDir", "", "With `mode=\"threads\"`, a directory on disk for the Raft logs of stream tables."),
    Self("mvccTableRaftGroups", "", "The Raft groups for MVCC tables, written like `streamingRaftGroups`."),
    Self("mvccTableHADir", "", "With `mode=\"threads\"`, a directory on disk for the Raft logs of MVCC tables."),
    Self("mvccTableCheckpointInterval", "60", "Seconds between the snapshots of a group for MVCC tables."),
    Self("haReadConsistency", "local", "`linearizable` makes queries wait for all committed rows."),
    Self("raftElectionTick", "100", "The election timeout, in ticks of 10 ms."),
    Self(
      "raftHeartbeatTick", "10",
      "The ticks between heartbeats. It must be less than a third of `raftElectionTick`."),
    Self(
      "raftLeaseReads", "false",
      "Allows `raftReadBarrier(group, \"lease\")`, which assumes that clock speeds differ by at most 1%."),
    Self("raftMessageBytes", "1048576", "The maximum size of the log entries in one message, in bytes."),
  ]
}
