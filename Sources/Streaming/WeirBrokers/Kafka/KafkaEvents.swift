import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// The errors and warnings of one client. Threads of the library add them, and the client's thread passes them to the
/// log and to `errCallback`.
final class KafkaEvents: @unchecked Sendable {
  // Unchecked: the monitor guards the variables, except `quietUntil`, which only the client's thread uses.
  enum Level: String {
    case error = "ERROR"
    case warning = "WARNING"
    case debug = "DEBUG"
  }

  private struct Event {
    let level: Level
    let name: String
    let text: String
    let isDelivery: Bool
    var count: Int = 1
  }

  let session: SessionContext
  private let settings: KafkaSettings
  private let subject: String
  private let callback: Function?
  private let monitor: Monitor = Monitor()
  private var waiting: [Event] = []
  private var isReporting: Bool = false
  /// The failed deliveries that no error has reported to a script, with the reason of the first.
  private var undelivered: (count: Int, reason: String) = (0, "")
  private var refusal: String?
  private var quietUntil: [String: Deadline] = [:]

  private static let waitingMax: Int = 1000
  /// The library repeats its errors throughout an outage. The log gets each name once in this time.
  private static let quietMilliseconds: Int = 30_000

  /// - Parameter callback: a function of `author`.
  init(of kind: String, _ settings: KafkaSettings, callback: Function?, author: SessionContext) throws {
    let session: SessionContext = author.makeHandlerSession()
    self.session = session
    self.settings = settings
    subject = "the Kafka \(kind) for \(settings.brokers[0])"
    self.callback = try callback.map { try PortableCall(sharing: $0, of: author).makeFunction(in: session) }
  }

  func add(_ level: Level, _ name: String, _ text: String) {
    let event: Event = Event(level: level, name: name, text: settings.masked(text), isDelivery: false)
    monitor.withLock {
      if waiting.count < Self.waitingMax { waiting.append(event) }
      monitor.wakeAll()
    }
  }

  func addFailedDelivery(to topic: String, because reason: String, _ health: KafkaHealth? = nil) {
    let explained: String = health?.explained(reason) ?? reason
    monitor.withLock {
      let text: String =
        "a message to '\(topic)' was not delivered: " + (refusal.map { "\(reason); \($0)" } ?? explained)
      undelivered = (undelivered.count + 1, undelivered.count == 0 ? text : undelivered.reason)
      if waiting.last?.text == text { return waiting[waiting.count - 1].count += 1 }
      waiting.append(Event(level: .error, name: reason, text: text, isDelivery: true))
    }
  }

  /// Whether the session may connect to a broker. The library names it `host:port`, without brackets for IPv6.
  func allowsConnection(to broker: String) -> Bool {
    do {
      guard let colon = broker.lastIndex(of: ":"), let port = Int(broker[colon...].dropFirst()),
        let address = ServerAddress(host: String(broker[..<colon]), port: port)
      else { throw KernelError.value("`\(broker)` is no address of a broker") }
      try session.requireConnection(to: address)
      return true
    } catch {
      let text: String = ScriptError(error, at: .none).text
      monitor.withLock { refusal = text }
      add(.error, "outboundHosts", text)
      return false
    }
  }

  /// The error for the failed deliveries since the last call; nil for none.
  func takeUndelivered() -> KernelError? {
    let (count, reason): (Int, String) = monitor.withLock { exchange(&undelivered, with: (0, "")) }
    return count == 0 ? nil : KernelError(.io, reason + (count == 1 ? "" : "; \(count) messages failed in all"))
  }

  /// Waits until the log and `errCallback` have got all events.
  func awaitReports(until deadline: Deadline) {
    guard SessionContext.ofTask.value !== session else { return }
    monitor.withLock { while isReporting || !waiting.isEmpty, !deadline.isOver { monitor.wait(until: deadline) } }
  }

  // MARK: The client's thread

  /// Reports the events. If there are none, it first waits for some.
  func report(waiting milliseconds: Int) {
    let events: [Event] = monitor.withLock {
      if waiting.isEmpty, milliseconds > 0 { monitor.wait(milliseconds: milliseconds) }
      isReporting = true
      return exchange(&waiting, with: [])
    }
    for event in events {
      let text: String = event.text + (event.count == 1 ? "" : " (\(event.count) messages)")
      log(text, oncePer: event.isDelivery || event.level == .debug ? nil : event.name)
      guard let callback, event.level != .debug else { continue }
      for _ in 0..<event.count {
        do {
          try session.enterFromOutside {
            _ = try FunctionCall.apply(
              callback, session, .string(event.level.rawValue), .string(event.name), .string(event.text))
          }
        } catch { log("`errCallback` has failed: \(ScriptError(error, at: .none).text)", oncePer: "errCallback") }
      }
    }
    monitor.withLock {
      isReporting = false
      monitor.wakeAll()
    }
  }

  private func log(_ text: String, oncePer name: String?) {
    if let name {
      guard quietUntil[name]?.isOver != false else { return }
      quietUntil[name] = Deadline(milliseconds: Self.quietMilliseconds)
    }
    session.notify(ControlCharacters.escaped("weir: \(subject): \(text)"))
  }
}
