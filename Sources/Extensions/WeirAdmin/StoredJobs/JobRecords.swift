import WeirHost
import WeirLog
import WeirRuntime
import WeirStorage
import WeirTables

/// The fields that the files of jobs and of their runs begin with: the owner, the settings of the owner's session, and
/// the options of `scheduleJob`.
package struct JobHeader: Sendable {
  package let id: String
  package private(set) var identity: Identity = Identity()
  /// The creation time of the owner's stored account, which tells it from a later one of that name; else 0.
  let accountCreated: Int64
  private let description: String
  private let database: String
  private let zone: String
  private let schemaCatalog: String
  private let priority: Int
  private let parallelism: Int

  package static func encode(id: String, _ request: JobRequest, at site: Site) -> ByteEncoder {
    let session: SessionContext = request.call.factory.makeSession(at: site)
    let identity: Identity = session.principal.identity
    var encoder: ByteEncoder = ByteEncoder()
    let texts: [String?] = [
      id, identity.user, identity.author, identity.viewOwner, request.description, session.timeSeriesDatabase,
      session.zone.current?.name, session.schemaCatalog,
    ]
    for text in texts { encoder.add(text ?? "") }
    encoder.add(Int64(site.users.isDurable ? site.users.user(identity.user)?.created ?? 0 : 0))
    for number in [request.priority, request.parallelism] { encoder.add(UInt8(number)) }
    return encoder
  }

  package init(_ decoder: inout ByteDecoder) throws {
    id = try decoder.text()
    identity.user = try decoder.text()
    let others: [String] = [try decoder.text(), try decoder.text()]
    identity.author = others[0].isEmpty ? nil : others[0]
    identity.viewOwner = others[1].isEmpty ? nil : others[1]
    identity.isRemote = true
    description = try decoder.text()
    database = try decoder.text()
    zone = try decoder.text()
    schemaCatalog = try decoder.text()
    accountCreated = try decoder.number()
    priority = Int(try decoder.number(UInt8.self))
    parallelism = Int(try decoder.number(UInt8.self))
  }

  /// Whether the stored account of the owner was deleted. Another one may have its name.
  package func isOwnerDeleted(at site: Site) -> Bool {
    site.users.isDurable && accountCreated != 0 && site.users.user(identity.user)?.created != accountCreated
  }

  /// The reason why stored code of the owner may not run; nil if it may.
  package func obstacle(at site: Site) -> String? {
    if site.settings.isReadOnly { return "the server is read-only" }
    let owner: String = identity.user
    for name in [owner, identity.name] where RemoteLogins.defaultPasswords[name] == nil {
      if name == RemoteLogins.guest, !site.logins.areRequired { continue }
      guard let account = site.users.user(name) else { return "its owner \(name) has no account" }
      if account.isLocked { return "its owner \(name) is locked" }
      if name == owner, isOwnerDeleted(at: site) {
        return "its owner \(name) was deleted, and another account has that name"
      }
    }
    return nil
  }

  /// - Parameter session: a new remote session, which gets the user and the settings.
  package func request(calling function: Parcel, as session: SessionContext) throws -> JobRequest {
    session.changeIdentity { $0 = identity }
    session.timeSeriesDatabase = database.isEmpty ? nil : database
    session.schemaCatalog = schemaCatalog
    session.zone.follow(SessionZone())
    if !zone.isEmpty {
      guard let rules = try TimeZone.stored(as: zone, on: session.site.host) else {
        throw KernelError(.io, "the time zone \(zone) is not known here")
      }
      session.zone.set(rules)
    }
    var request: JobRequest = JobRequest(PortableCall(of: function, as: session), description: description)
    request.priority = priority
    request.parallelism = parallelism
    return request
  }
}

/// The file of a scheduled job: its header, its schedule, its function, and its `onComplete` if it has one.
struct JobRecord {
  static let mark: FormatMark = "weircrn1"

  let header: JobHeader
  let schedule: Schedule
  let function: Parcel
  let completion: Parcel?

  static func encode(_ job: ScheduledJob, code: [UInt8], at site: Site) -> [UInt8] {
    var encoder: ByteEncoder = JobHeader.encode(id: job.id, job.request, at: site)
    var (weekdays, dates): ([Int], [Int]) = ([], [])
    if case .weekly(let days) = job.schedule.days { weekdays = days }
    if case .monthly(let days) = job.schedule.days { dates = days }
    for numbers in [[job.schedule.first, job.schedule.last], job.schedule.times, weekdays, dates] {
      encoder.add(UInt64(numbers.count))
      for number in numbers { encoder.add(Int32(clamping: number)) }
    }
    return encoder.bytes + code
  }

  static func read(_ path: String, on disk: any Disk) throws -> JobRecord {
    try ManifestFile.read(path, kind: mark, on: disk) { decoder in
      let header: JobHeader = try JobHeader(&decoder)
      let lists: [[Int]] = try (0..<4).map { _ in
        try (0..<decoder.count()).map { _ in Int(try decoder.number(Int32.self)) }
      }
      guard lists[0].count == 2, !lists[1].isEmpty, lists[1].allSatisfy((0..<Schedule.minutesPerDay).contains) else {
        throw decoder.next.damaged("its schedule is invalid")
      }
      let days: Schedule.Days = !lists[2].isEmpty ? .weekly(lists[2]) : lists[3].isEmpty ? .daily : .monthly(lists[3])
      return JobRecord(
        header: header, schedule: Schedule(times: lists[1], days: days, from: lists[0][0], through: lists[0][1]),
        function: .counterpart(of: JobValue(try decoder.counted(), in: path)),
        completion: decoder.isAtEnd ? nil : .counterpart(of: JobValue(try decoder.counted(), in: path)))
    }
  }
}

/// The file of a finished run: its header, times and messages, and its value or error.
struct JobRunRecord {
  static let mark: FormatMark = "weirrun1"
  private static let messagesMax: Int = 10_000

  let header: JobHeader
  let outcome: JobOutcome
  /// Empty for a run that has failed.
  fileprivate let value: [UInt8]
  /// The reason why the value of a successful run is missing.
  fileprivate let reason: String

  static func encode(_ outcome: JobOutcome, of request: JobRequest, at site: Site) -> [UInt8] {
    var encoder: ByteEncoder = JobHeader.encode(id: outcome.id, request, at: site)
    for half in [outcome.root.low, outcome.root.high] { encoder.add(half) }
    for time in [outcome.received, outcome.started, outcome.ended] { encoder.add(time) }
    encoder.add(Array(outcome.messages.suffix(messagesMax)))
    var (errorKind, reason, value): (String, String, [UInt8]) = ("", "", [])
    if case .failed(let error) = outcome.state { (errorKind, reason) = (error.kind.rawValue, error.text) }
    if case .done(let parcel) = outcome.state {
      let session: SessionContext = request.call.factory.makeSession(at: site)
      do {
        value = try session.enterFromOutside { try JobValue.encode(try parcel.copy().unpack(in: session), in: session) }
      } catch { reason = ScriptError(error, at: .none).text }
    }
    encoder.add(errorKind)
    encoder.add(reason)
    encoder.add(counted: value)
    return encoder.bytes
  }

  static func read(_ path: String, on disk: any Disk) throws -> JobRunRecord {
    try ManifestFile.read(path, kind: mark, on: disk) { decoder in
      let header: JobHeader = try JobHeader(&decoder)
      var outcome: JobOutcome = JobOutcome()
      outcome.id = header.id
      outcome.root = Wide(low: try decoder.number(), high: try decoder.number())
      outcome.received = try decoder.number()
      outcome.started = try decoder.number()
      outcome.ended = try decoder.number()
      outcome.messages = try decoder.names()
      let errorKind: String = try decoder.text()
      let reason: String = try decoder.text()
      outcome.state =
        errorKind.isEmpty
        ? .done(.counterpart(of: StoredJobResult(path)))
        : .failed(ScriptError(ScriptError.Kind(rawValue: errorKind) ?? .value, reason, at: .none))
      return JobRunRecord(header: header, outcome: outcome, value: try decoder.counted(), reason: reason)
    }
  }
}

/// The value of a restored run. It stays on disk until a session asks for it.
private final class StoredJobResult: NamedObject {
  private let path: String

  init(_ path: String) { self.path = path }

  func counterpart(in session: SessionContext) throws -> Cell {
    let disk: any Disk = session.site.host.disk
    guard try disk.exists(path) else { throw KernelError.value("the result of the job has given way to newer ones") }
    let run: JobRunRecord = try JobRunRecord.read(path, on: disk)
    guard !run.value.isEmpty else {
      throw KernelError.value("the result of the job [\(run.header.id)] was not stored: \(run.reason)")
    }
    return try JobValue(run.value, in: path, isJob: false).counterpart(in: session)
  }
}
