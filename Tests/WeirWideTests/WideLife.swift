import Synchronization
import Weir
import WeirHost
import WeirRuntime
import WeirTables
import WeirWide

/// One life of a process on a simulated host, with the home `/home`. It ends in order with this object.
final class WideLife {
  private let session: SessionContext
  private let output = PrintedLines()
  let clock: SleepRecorder

  /// 2024.01.01T00:00:00 in milliseconds.
  static let start = Simulation.usualStart / 1_000_000

  /// - Parameters:
  ///   - time: the clock at the start, in milliseconds.
  ///   - fileBytes: small, so that few writes reach new log files and snapshots.
  init(_ disk: MemoryDisk, at time: Int64 = start, fileBytes: Int = 512, isReadOnly: Bool = false) {
    var settings = SiteSettings(home: "/home", isReadOnly: isReadOnly)
    settings.notify = { _ in }
    var host = Host.simulated(seed: 1, startingAt: time * 1_000_000, disk: disk)
    clock = SleepRecorder(host.clock)
    host.clock = clock
    session = SessionContext(at: Site(on: host, settings: settings), catalog: LanguageCatalog.functions, output: output)
    WideSite.of(session).logFileBytes = fileBytes
  }

  deinit { _ = session.asTask { session.site.services.finish(isWanted: true) } }

  /// Runs a script, and gives the lines that it prints.
  @discardableResult
  func run(_ script: String) throws -> [String] {
    output.lines = []
    try session.run(script, name: "script")
    return output.lines
  }

  /// The message of the error in which a script ends; empty without one.
  func failure(of script: String) -> String {
    do { try run(script) } catch { return ScriptError.list(error)[0].text }
    return ""
  }

  /// A call of `runDataxJob` on the table `inst.t`.
  static func job(
    _ range: Range<Int64>, channels: Int = 1, reader: String = "", writer: String = "streamwriter",
    _ options: String = ""
  ) -> String {
    """
    runDataxJob({job: {setting: {speed: {channel: \(channels)}}, content: [{reader: {name: "otsstreamreader", parameter:
      {endpoint: "e", accessId: "i", accessKey: "k", instanceName: "inst", dataTable: "t", statusTable: "status",
      startTimestampMillis: \(range.lowerBound)l, endTimestampMillis: \(range.upperBound)l \(reader)}},
      writer: {name: "\(writer)", parameter: {\(options)}}}]}})
    """
  }
}

private final class PrintedLines: OutputSink {
  var lines: [String] = []
  func show(_ value: borrowing Cell, in session: SessionContext) {}
  func print(_ text: String, value: borrowing Cell, in session: SessionContext) { lines.append(text) }
}

/// A clock that records its sleeps.
final class SleepRecorder: Clock {
  private let base: any Clock
  private let sleeps = Mutex<[Int64]>([])
  var sleptMilliseconds: [Int64] { sleeps.withLock { $0 } }

  init(_ base: any Clock) { self.base = base }

  func wallNanoseconds() -> Int64 { base.wallNanoseconds() }
  func monotonicNanoseconds() -> Int64 { base.monotonicNanoseconds() }
  var canBeSet: Bool { base.canBeSet }
  var localZone: TimeZone { base.localZone }

  func sleep(nanoseconds: Int64) {
    sleeps.withLock { $0.append(nanoseconds / 1_000_000) }
    base.sleep(nanoseconds: nanoseconds)
  }
}

extension Disk {
  /// The paths of all files below a directory, ascending.
  func files(under directory: String) throws -> [String] {
    try list(directory).flatMap { name -> [String] in
      let path = FilePath.join(directory, name)
      return try status(of: path)?.kind == .directory ? files(under: path) : [path]
    }
  }
}
