import WeirHost
import WeirRuntime
import WeirSeries
import WeirTables

/// The command line of `weir copy`.
struct CopyRequest {
  /// A database on a server or in the data directory.
  struct Location: CustomStringConvertible {
    /// Nil for the data directory.
    private(set) var address: ServerAddress?
    private(set) var user: String = "root"
    private(set) var database: String
    let passwordFile: String?

    var description: String { (address.map { "\($0)/" } ?? "") + database }

    /// Errors do not repeat the text, which may have a password.
    /// - Parameter role: `source` or `target`.
    fileprivate init(_ text: String, as role: String, _ arguments: SubcommandArguments) throws(UsageError) {
      passwordFile = arguments["--\(role)-password-file"]
      database = text
      let malformed = UsageError(
        description: "the \(role) is http://HOST:PORT/DATABASE, or the name of a database in the data directory")
      if text.contains(":") {
        guard let url = ServerURL(text, scheme: "http", port: 6041) else { throw malformed }
        guard url.password == nil else {
          throw UsageError(description: "other users can see a password in a URL: give --\(role)-password-file")
        }
        user = url.user ?? user
        address = url.server
        address?.authorityFile = arguments["--tls-ca"]
        database = url.target.split(separator: "/").joined(separator: "/")
      }
      guard 1...64 ~= database.utf8.count, !database.contains(where: "`./:?\n".contains) else { throw malformed }
      guard !InformationSchema.names.contains(database) else {
        throw UsageError(description: "'\(database)' is a system database, and cannot be the \(role)")
      }
    }
  }

  let source: Location
  let target: Location
  /// Nil if both databases are on servers.
  let home: String?
  let overwrites: Bool
  let stateDirectory: String
  private let start: String?
  private let end: String?
  private let zone: TimeZone

  init(_ arguments: SubcommandArguments, home: String?, zone: TimeZone) throws(UsageError) {
    guard arguments.operands.count == 2 else { throw UsageError(description: "'copy' takes a source and a target") }
    source = try Location(arguments.operands[0], as: "source", arguments)
    target = try Location(arguments.operands[1], as: "target", arguments)
    let isLocal: Bool = source.address == nil || target.address == nil
    self.home = isLocal ? home : nil
    self.zone = zone
    overwrites = arguments["--overwrite"] != nil
    stateDirectory = arguments["--state-dir"] ?? "."
    start = arguments["--from"]
    end = arguments["--to"]
    guard source.description != target.description else {
      throw UsageError(description: "the source and the target are the same database")
    }
    for case let time? in [start, end] where TimePrecision.nanoseconds.ticks(ofText: time, in: zone) == nil {
      throw UsageError(description: "'\(time)' is not a time from 1678 to 2261: write it as '2025-01-31 08:00:00'")
    }
    if case (let first?, let last?) = range(.nanoseconds), first >= last {
      throw UsageError(description: "'--from' must be before '--to'")
    }
  }

  /// The first tick to copy, and the one after the last.
  func range(_ precision: TimePrecision) -> (start: Int64?, end: Int64?) {
    (start.flatMap { precision.ticks(ofText: $0, in: zone) }, end.flatMap { precision.ticks(ofText: $0, in: zone) })
  }

  /// The file with the position of this copy. Another source, target or range has another file.
  var statePath: String {
    let (start, end) = range(.nanoseconds)
    let identity: String = "\(source) \(target) \(home ?? "") \(start ?? .min) \(end ?? .max)"
    // FNV-1a, which is the same in every process.
    let hash: UInt64 = identity.utf8.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    return FilePath.join(stateDirectory, "weir-copy-\(String(hash, radix: 16)).json")
  }
}

/// A reason why the target cannot take the copy as it is asked for.
struct CopyConflict: Error, CustomStringConvertible {
  let description: String
}
