import WeirAnalytics
import WeirHost
import WeirLog
import WeirSearch

/// The file of a running cluster in `clusters/` of Weir's home. Only its user can read it, because it has the key.
struct HapeRegistration: Equatable, Sendable {
  let process: Int
  let port: Int
  let key: String
  let store: String
  let folder: String
  let swiftZookeeperPath: String

  var address: String { "127.0.0.1:\(port)" }

  private static func directory(_ paths: SearchPaths) -> String { paths.home + "/clusters" }

  private var name: String {
    [Array(store.utf8), store.utf8.reversed()].map { String(Checksum.of($0), radix: 16) }.joined()
  }
  var callHeader: String { "\(key) \(name)" }

  private func path(_ paths: SearchPaths) -> String { "\(Self.directory(paths))/search-\(name).json" }

  func write(_ paths: SearchPaths) throws {
    let text = JSONValue.fields([
      "pid": .whole(process), "address": .string(address), "key": .string(key), "dataStoreRoot": .string(store),
      "config": .string(folder), "swiftZk": .string(swiftZookeeperPath),
    ]).indentedText()
    let temporary = path(paths) + ".tmp"
    try paths.disk.makeDirectories(Self.directory(paths))
    try paths.disk.removeTree(temporary)
    try paths.disk.open(temporary, .ownerOnly).write(Array((text + "\n").utf8), at: 0)
    try paths.disk.rename(temporary, to: path(paths))
  }

  func remove(_ paths: SearchPaths) throws { try paths.disk.removeTree(path(paths)) }

  /// The clusters of a home whose servers are other processes, and hold the locks of their stores.
  static func running(_ paths: SearchPaths) throws -> [HapeRegistration] {
    guard try paths.disk.exists(directory(paths)) else { return [] }
    let names = try paths.disk.list(directory(paths)).filter { $0.hasPrefix("search-") && $0.hasSuffix(".json") }
    return try names.compactMap { try read("\(directory(paths))/\($0)", on: paths.disk) }.filter { found in
      let lock = SearchStore.lockPath(in: found.store)
      guard found.process != SystemProcess.id, try paths.disk.exists(lock),
        case .refused(let holder) = try paths.disk.lock(lock)
      else { return false }
      return holder == found.process && !DetachedProcess.hasEnded(found.process)
    }
  }

  /// Nil for a file that has just been removed, or that a power failure has cut. Its server has ended.
  private static func read(_ path: String, on disk: any Disk) throws -> HapeRegistration? {
    let bytes: [UInt8]
    do { bytes = try disk.copiedContents(of: path) } catch {
      guard error.isMissingFile else { throw error }
      return nil
    }
    guard let file = try? JSONParser.document(String(decoding: bytes, as: UTF8.self)),
      let process = file.member("pid")?.number.flatMap({ Int($0) }),
      let port = file.member("address")?.text?.split(separator: ":").last.flatMap({ Int($0) })
    else { return nil }
    let text = { (name: String) in file.member(name)?.text ?? "" }
    return HapeRegistration(
      process: process, port: port, key: text("key"), store: text("dataStoreRoot"), folder: text("config"),
      swiftZookeeperPath: text("swiftZk"))
  }
}

extension HapeRegistration: SearchPeer {
  func perform(_ words: [String], folder: String, _ paths: SearchPaths, _ report: inout HapeReport) throws {
    let message = JSONValue.fields([
      "key": .string(key), "words": .array(words.map(JSONValue.string)), "folder": .string(paths.folder),
      "config": .string(folder),
    ])
    let (status, body) = try HTTPClient.post(message.indentedText(), host: "127.0.0.1", port: port, path: "/")
    guard status == 200 else { throw SearchFailure("the server has answered with status \(status): \(body)") }
    let answer = try JSONParser.document(body)
    let lines = { (name: String) in answer.member(name)?.elements?.compactMap(\.text) ?? [] }
    report.output += lines("output")
    report.errors += lines("errors")
    report.status = answer.member("status")?.number.flatMap { Int($0) } ?? 1
    guard case .bool(true)? = answer.member("hasEnded") else { return }
    let patience = Deadline(milliseconds: 15_000)
    while !DetachedProcess.hasEnded(process) {
      guard !patience.isOver else { throw SearchFailure("the server, process \(process), has not ended") }
      paths.disk.waitForOthers(milliseconds: 2)
    }
  }

  func call(_ bytes: [UInt8]) throws -> [UInt8] {
    let (status, body) = try HTTPClient.send(
      bytes, host: "127.0.0.1", port: port, path: HapeDoor.callPath, headers: [(HapeDoor.callHeader, callHeader)])
    guard status == 200 else {
      let reason = status == 413 ? "a call has at most 1 GiB" : "it has stopped, or runs an earlier version of Weir"
      throw SearchFailure("the cluster of process \(process) has answered with status \(status): \(reason)")
    }
    return body
  }
}
