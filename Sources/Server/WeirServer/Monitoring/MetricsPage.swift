import Synchronization
import Weir
import WeirCluster
import WeirHost
import WeirRuntime
import WeirSeries
import WeirStorage
import WeirStreams
import WeirTables

/// The answer to `GET /metrics`, in the text format of Prometheus.
struct MetricsPage {
  private typealias Sample = (labels: KeyValuePairs<String, String>, value: String)

  static let contentType = "text/plain; version=0.0.4; charset=utf-8"

  private(set) var text = ""

  init(_ server: WorkspaceServer, in session: SessionContext) throws {
    addRequests(server)
    add(
      counter: "rows_written", "Rows inserted into stored tables.",
      WrittenRows.all.map { (["kind": $0.kind], "\($0.count)") })
    add(gauge: "memory_bytes", "The resident memory of the process.", SystemMemory.usedBytes)
    if MemoryLimit.bytes < .max { add(gauge: "memory_limit_bytes", "The setting maxMemSize.", MemoryLimit.bytes) }
    let (disk, home) = (server.site.host.disk, server.site.settings.directory)
    do {
      add(gauge: "disk_used_bytes", "The size of the files in the home.", try server.homeSize.bytes(of: server.site))
    } catch  where error.isShortage {
      // The other metrics are needed most in a shortage.
    }
    if let free = disk.freeBytes(at: home) ?? disk.freeBytes(at: FilePath.parent(of: home)) {
      add(gauge: "disk_free_bytes", "The free room on the file system of the home.", free)
    }
    let streams = try SeriesSite.of(session).sampleStreams()
    addMemoryUses(streams, in: session)
    addStreams(streams, now: session.host.clock.monotonicNanoseconds())
    let feeds = LanguageCatalog.feedFigures(in: session)
    addMQTT(feeds.mqtt)
    addKafka(feeds.kafka)
    for metric in SeriesSite.of(session).storageFigures.metrics {
      add(metric.name, type: metric.type, metric.help, [([:], "\(metric.value)")])
    }
    addSubscriptions(try StreamHub.of(session).subscriptionLags())
    addCheckpoints(try StreamHub.of(session).checkpointFigures())
    addOutages(ClusterFigures(at: server.site))
  }

  private mutating func addOutages(_ figures: ClusterFigures) {
    let counts: [Sample] = RetryScheduler.Part.Kind.allCases.map { kind in
      (["kind": kind.rawValue], "\(figures.waitingParts.count { $0.kind == kind })")
    }
    add("waiting_parts", type: "gauge", "Parts that wait to try a failed write again.", counts)
    add(gauge: "stopped_nodes", "Nodes of the cluster that do not run.", figures.stoppedNodeCount)
    add(gauge: "groups_without_leader", "Raft groups that have no leader.", figures.leaderlessGroupCount)
  }

  private mutating func addRequests(_ server: WorkspaceServer) {
    let totals = RequestRecord.Transport.allCases.map { ($0.rawValue, server.requests.totals(of: $0)) }
    add(counter: "requests", "Answered requests.", totals.map { (["protocol": $0], "\($1.requests)") })
    add(counter: "request_errors", "Requests that failed.", totals.map { (["protocol": $0], "\($1.errors)") })
    add(
      counter: "request_seconds", "The time that requests took.",
      totals.map { (["protocol": $0], "\(Double($1.nanoseconds) / 1e9)") })
    add(gauge: "requests_running", "The rows of getRunningQueries.", ConsoleJobs.of(server.site).runningCount)
    add(gauge: "connections", "Open connections of all ports.", server.resources.connectionCount)
    add(counter: "tls_errors", "Connections that failed in TLS.", [([:], "\(server.tlsFailureCount)")])
  }

  private mutating func addMemoryUses(_ streams: [StreamSample], in session: SessionContext) {
    let tables = session.shared.names.compactMap { session.shared.value($0)?.table }
    func bytes(ofStreamTables isStream: Bool) -> Int {
      tables.filter { $0.kind.isStream == isStream }.flatMap(\.columns).reduce(0) { $0 + Self.bytes(of: $1) }
    }
    let uses = [
      ("shared_tables", bytes(ofStreamTables: false)), ("stream_tables", bytes(ofStreamTables: true)),
      ("stream_states", streams.reduce(0) { $0 + $1.stateBytes }),
      ("notify_queues", streams.reduce(0) { $0 + $1.queuedEventBytes }),
    ]
    add("memory_use_bytes", type: "gauge", "An estimate of memory by its use.", uses.map { (["use": $0], "\($1)") })
    let buffers = BufferPool.memory
    add(
      "memory_buffer_bytes", type: "gauge", "The large buffers of all tables, streams and queries.",
      [(["state": "used"], "\(buffers.used)"), (["state": "idle"], "\(buffers.idle)")])
  }

  /// The size of a column, which is found without reading its elements.
  private static func bytes(of column: Vector) -> Int {
    if let lists = column as? ArrayVector { return 8 * lists.count + bytes(of: lists.values) }
    if let strings = column as? StringVector { return 8 * strings.count + strings.arena.byteCount }
    return column.count * column.storage.width
  }

  /// - Parameter now: by the monotonic clock.
  private mutating func addStreams(_ streams: [StreamSample], now: Int64) {
    func samples(_ value: (StreamSample) -> Int) -> [Sample] {
      streams.map { (["database": $0.database, "stream": $0.name], "\(value($0))") }
    }
    add("stream_lag_rows", type: "gauge", "Rows that a stream has not taken in.", samples { $0.lagRows })
    add("stream_running", type: "gauge", "0 for a paused, held or lost stream.", samples { $0.isRunning ? 1 : 0 })
    add("stream_state_bytes", type: "gauge", "An estimate of the memory of a stream.", samples { $0.stateBytes })
    add(counter: "stream_ignored_rows", "Rows that a stream has not counted.", samples { $0.ignoredRows })
    add("notify_queued_events", type: "gauge", "Events that wait for a receiver.", samples { $0.queuedEvents })
    add(counter: "notify_dropped_events", "Events that a receiver will not get.", samples { $0.droppedEvents })
    add(
      "stream_sample_age_seconds", type: "gauge", "The age of the figures of a stream whose database is busy.",
      samples { Int((now - $0.time) / 1_000_000_000) })
  }

  private mutating func addMQTT(_ feeds: [FeedFigures]) {
    func samples(_ value: (FeedFigures) -> Int) -> [Sample] {
      feeds.map { (["subscription": $0.name], "\(value($0))") }
    }
    add("mqtt_running", type: "gauge", "0 while it cannot read or write.", samples { $0.isRunning ? 1 : 0 })
    add("mqtt_queued_messages", type: "gauge", "Messages that wait.", samples { $0.waiting })
    add(counter: "mqtt_dropped_messages", "Messages that no handler got.", samples { $0.lost })
    add(counter: "mqtt_failed_messages", "Messages that were rejected.", samples { $0.failed })
  }

  private mutating func addKafka(_ feeds: [FeedFigures]) {
    func samples(_ value: (FeedFigures) -> Int) -> [Sample] { feeds.map { (["action": $0.name], "\(value($0))") } }
    add("kafka_running", type: "gauge", "0 while a job cannot read or write.", samples { $0.isRunning ? 1 : 0 })
    add("kafka_lag_messages", type: "gauge", "Messages that are not in the table yet.", samples { $0.waiting })
    add(counter: "kafka_processed_messages", "Messages that the table has taken.", samples { $0.processed })
    add(counter: "kafka_failed_messages", "Messages that were rejected.", samples { $0.failed })
    add(counter: "kafka_missing_messages", "Messages that the broker has deleted unread.", samples { $0.lost })
  }

  private mutating func addSubscriptions(_ subscriptions: [StreamHub.SubscriptionLag]) {
    func samples(_ value: (StreamHub.SubscriptionLag) -> Int) -> [Sample] {
      subscriptions.map { (["table": $0.table, "action": $0.action, "client": $0.client], "\(value($0))") }
    }
    add("subscription_lag_rows", type: "gauge", "Rows that wait for a handler or a client.", samples { $0.rows })
    add(counter: "subscription_failed_rows", "Rows on which a handler has failed.", samples { $0.failedRows })
  }

  private mutating func addCheckpoints(_ engines: [CheckpointFigures]) {
    func samples(_ value: (CheckpointFigures) -> Int?) -> [Sample] {
      engines.compactMap { figures in value(figures).map { (["engine": figures.engine], "\($0)") } }
    }
    let ages: [Sample] = samples { $0.age.map { $0 / 1000 } }
    add("checkpoint_age_seconds", type: "gauge", "The time since the last checkpoint of an engine.", ages)
    add("checkpoint_bytes", type: "gauge", "The size of its states in that checkpoint.", samples { $0.status.bytes })
    add(counter: "checkpoint_failures", "Checkpoints that failed or were skipped.", samples { $0.status.failureCount })
  }

  // MARK: The format

  private mutating func add(counter name: String, _ help: String, _ samples: [Sample]) {
    add(name + "_total", type: "counter", help, samples)
  }

  private mutating func add(gauge name: String, _ help: String, _ value: Int) {
    add(name, type: "gauge", help, [([:], "\(value)")])
  }

  private mutating func add(_ name: String, type: String, _ help: String, _ samples: [Sample]) {
    text += "# HELP weir_\(name) \(help)\n# TYPE weir_\(name) \(type)\n"
    for (labels, value) in samples {
      let list = labels.map { "\($0.key)=\"\(Self.escaped($0.value))\"" }.joined(separator: ",")
      text += "weir_\(name)\(list.isEmpty ? "" : "{\(list)}") \(value)\n"
    }
  }

  private static func escaped(_ value: String) -> String {
    value.unicodeScalars.map { $0 == "\n" ? "\\n" : $0 == "\\" || $0 == "\"" ? "\\\($0)" : String($0) }.joined()
  }
}

/// The size of a home. A large one is measured less often, so that this takes at most a twentieth of the time.
final class HomeSize: Sendable {
  private let last = Mutex<(bytes: Int, validUntil: Int64)>((0, .min))

  func bytes(of site: Site) throws -> Int {
    let (clock, disk, home) = (site.host.clock, site.host.disk, site.settings.directory)
    let (start, known) = (clock.monotonicNanoseconds(), last.withLock { $0 })
    guard start >= known.validUntil else { return known.bytes }
    guard try disk.exists(home) else { return 0 }
    var total = 0
    try PresentFiles(on: disk).walk(home) { _, file in
      total += file?.size ?? 0
      return true
    }
    let validUntil = start + 20 * (clock.monotonicNanoseconds() - start)
    last.withLock { [total] in $0 = (total, validUntil) }
    return total
  }
}
