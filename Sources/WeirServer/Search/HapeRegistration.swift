import WeirAnalytics
import WeirHost
import WeirLog
import WeirSearch

/// The file of a running cluster in `clusters/` of Weir's home. Only its user can read it, because it has the key.
struct HapeRegistration: Sendable {
  let process: Int
  let port: Int
  let key: String
  let store: String
  var folder: String
  var swiftZookeeperPath = ""

  var address: String { "127.0.0.1:\(port)" }

  private static func directory(_ paths: SearchPaths) -> String { paths.home + "/clusters" }

  private func path(_ paths: SearchPaths) -> String {
    let name = [Array(store.utf8), store.utf8.reversed()].map { String(Checksum.of($0), radix: 16) }.joined()
    return "\(Self.directory(paths))/search-\(name).json"
  }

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

  /// The clusters of a home whose servers hold the locks of their stores.
  static func running(_ paths: SearchPaths) throws -> [HapeRegistration] {
    guard try paths.disk.exists(directory(paths)) else { return [] }
    let names = try paths.disk.list(directory(paths)).filter { $0.hasPrefix("search-") && $0.hasSuffix(".json") }
    return try names.compactMap { try read("\(directory(paths))/\($0)", on: paths.disk) }.filter { found in
      let lock = SearchStore.lockPath(in: found.store)
      guard try paths.disk.exists(lock), case .refused(let holder) = try paths.disk.lock(lock) else { return false }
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
