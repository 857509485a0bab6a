import Testing
import Weir
import WeirHost
import WeirRuntime
import WeirTables

/// Several publishers of one stream table, and subscribers with random batches, filters and beginnings: each gets the
/// rows that are meant for it, in their order and once.
@Suite struct DeliveryTests {
  private struct Case {
    private var random: SeededRandom
    private let publishers: Int
    private let subscribers: Int
    /// Rows that are there before anybody subscribes.
    private let before: Int
    let configuration: String

    init(seed: UInt64) {
      random = SeededRandom(seed: seed)
      (publishers, subscribers, before) = (1 + random.below(3), 1 + random.below(5), random.below(60))
      configuration = """
        subExecutors=\(1 + random.below(3))
        subExecutorPooling=\(random.below(2) == 0)
        maxSubQueueDepth=\(random.element(of: [5, 50, 1_000_000]))
        subThrottle=1
        """
    }

    /// A condition of `subscribeTable`, and the same for a query.
    private mutating func filter() -> (argument: String, condition: String) {
      let (low, high) = (random.below(10), 10 + random.below(10))
      return switch random.below(5) {
      case 0: ("filter=[\(low), \(high)]", "v in [\(low), \(high)]")
      case 1: ("filter=\(low):\(high)", "v >= \(low), v < \(high)")
      case 2: ("filter=(3, 1)", "hashBucket(v, 3) = 1")
      case 3: ("filter=\"def (t) { return select * from t where v % 2 = 1 }\"", "v % 2 = 1")
      default: ("", "true")
      }
    }

    private mutating func table() -> String {
      switch random.below(3) {
      case 0: "share streamTable(1:0, `who`id`v, [INT, INT, INT]) as source"
      case 1: "s = streamTable(1:0, `who`id`v, [INT, INT, INT]); enableTableShareAndPersistence(s, `source)"
      default:
        "s = streamTable(1:0, `who`id`v, [INT, INT, INT]); enableTableShareAndPersistence(table=s, tableName=`source, asynWrite=false)"
      }
    }

    /// Prints a line for each subscriber that did not get its rows.
    mutating func script() -> String {
      var lines = [
        table(), "go", "setStreamTableFilterColumn(source, `v)",
        "def publish(who, n) { for (i in 0..(n - 1)) { k = 1 + i % 4; append!(source, table(take(who, k) as who, take(i, k) as id, (i * 7 + 0..(k - 1)) % 20 as v)) } }",
      ]
      if before > 0 { lines.append("publish(0, \(before))") }
      var checks: [String] = []
      for number in 0..<subscribers {
        let (filter, condition) = self.filter()
        let batch = random.below(2) == 0 ? "" : "batchSize=\(1 + random.below(100)), throttle=0.001, "
        let offset = before == 0 ? 0 : random.below(before)
        let arguments = "\(batch)\(filter.isEmpty ? "" : filter + ", ")offset=\(offset)"
        lines += [
          "share table(1:0, `who`id`v, [INT, INT, INT]) as got\(number)", "go",
          "subscribeTable(tableName=`source, actionName=`s\(number), handler=append!{got\(number)}, msgAsTable=true, \(arguments))",
        ]
        checks.append(
          "wanted = select who, id, v from (select *, rowNo(v) as place from source) where place >= \(offset), \(condition)\n"
            + "if (!all(each(eqObj, wanted.values(), (select * from got\(number)).values()))) print(\"subscriber \(number): \" + string(wanted.size()) + \" rows are wanted, \" + string(got\(number).size()) + \" came\")"
        )
      }
      lines.append("go\njobs = each(who -> submitJob(\"publisher\", \"\", publish, who, 50), 1..\(publishers))")
      lines.append("for (job in jobs) { getJobReturn(job, true) }\nflushStreaming()")
      return (lines + checks).joined(separator: "\n")
    }
  }

  private final class Lines: OutputSink {
    var texts: [String] = []
    func show(_ value: borrowing Cell, in session: SessionContext) {}
    func print(_ text: String, value: borrowing Cell, in session: SessionContext) { texts.append(text) }
  }

  private static func run(_ script: String, _ configuration: String, on host: Host) throws -> [String] {
    var settings = SiteSettings(home: "/home", configuration: try Configuration(configuration, path: ""))
    settings.notify = { _ in }
    let lines = Lines()
    let session = SessionContext(
      at: Site(on: host, settings: settings), catalog: LanguageCatalog.functions, output: lines)
    defer { _ = session.asTask { session.site.services.finish(isWanted: false) } }
    do { try session.run(script, name: "delivery") } catch {
      lines.texts.append(ScriptError.list(error).map(\.text).joined(separator: "; "))
    }
    return lines.texts
  }

  /// In simulated time, so that the seed decides who is faster.
  @Test func everySubscriberGetsItsRowsOnce() throws {
    for number in 0..<UInt64(Scale.rounds(20)) {
      let seed = Scale.seed &* 1_000_003 &+ number
      var delivery = Case(seed: seed)
      let script = delivery.script()
      let lines = try Self.run(script, delivery.configuration, on: .simulated(seed: seed))
      #expect(lines.isEmpty, "seed \(seed): \(lines.joined(separator: "\n"))\n\(delivery.configuration)\n\(script)")
      if !lines.isEmpty { return }
    }
  }

  /// A handler that fills its own queue by other threads, and waits for them, comes to its end.
  @Test func handlersDoNotWaitForThemselves() throws {
    let script = """
      share streamTable(1:0, [`a], [INT]) as source
      def addTo(x) { append!(source, table(take(0, 4) as a)); return x }
      def addSome() { for (i in 1..6) { addTo(i) } }
      def spread(message) {
        if (max(message[0]) == 0) return
        ploop(addTo, 1..6)
        getJobReturn(submitJob("some", "", addSome), true)
      }
      go
      subscribeTable(tableName=`source, handler=spread)
      insert into source values(1)
      flushStreaming()
      if ((exec count(*) from source) != 49) print(exec count(*) from source)
      """
    #expect(try Self.run(script, "maxSubQueueDepth=5", on: .simulated(seed: 1)) == [])
    var host = Host.system
    host.disk = MemoryDisk()
    #expect(try Self.run(script, "maxSubQueueDepth=5", on: host) == [])
  }

  /// As `everySubscriberGetsItsRowsOnce`, on the threads of the machine.
  @Test func threadsOfTheMachineDeliverAlike() throws {
    for number in 0..<UInt64(Scale.rounds(5)) {
      let seed = Scale.seed &* 1_000_033 &+ number
      var delivery = Case(seed: seed)
      let script = delivery.script()
      var host = Host.system
      host.disk = MemoryDisk()
      let lines = try Self.run(script, delivery.configuration, on: host)
      #expect(lines.isEmpty, "seed \(seed): \(lines.joined(separator: "\n"))\n\(delivery.configuration)\n\(script)")
    }
  }
}
