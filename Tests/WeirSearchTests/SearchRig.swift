import Testing
import WeirHost
import WeirSearch

/// A cluster on a disk in memory, driven by commands and requests.
final class SearchRig {
  static let schema = "/ha3_install/example/cases/normal/in0_schema.json"

  let disk: MemoryDisk
  private let paths: SearchPaths
  private let cluster: SearchCluster

  /// Starts havenask on the store of `disk`.
  init(on disk: MemoryDisk = MemoryDisk()) throws {
    self.disk = disk
    var host = Host.system
    host.disk = disk
    paths = try SearchPaths(disk: disk, home: "/home")
    let configuration = try SearchConfiguration(folder: SearchInstallation.defaultConfiguration, paths)
    cluster = try SearchCluster(configuration, on: host, owner: .caller(nil))
    try hape("start havenask")
  }

  func close() throws { try cluster.close() }

  /// - Returns: the state that the command prints, else its warnings.
  @discardableResult
  func hape(_ line: String, program: String = "hape") throws -> String {
    var report = HapeReport()
    let command = try HapeCommand(program: program, line.split(separator: " ").map(String.init))
    try cluster.perform(command, folder: SearchInstallation.defaultConfiguration, paths, &report)
    return report.state?.indentedText() ?? report.errors.joined(separator: "\n")
  }

  /// - Returns: the rows as JSON, or the message of the error.
  @discardableResult
  func sql(_ query: String, _ pairs: String = "") -> String {
    let request = "\(query)&&kvpair=databaseName:database;formatType:full_json;\(pairs)"
    let answer = String(decoding: cluster.queries.respond(to: request).body, as: UTF8.self)
    let (start, end) =
      answer.contains(#""ErrorCode":0,"#) ? (#""data":"#, #"},"error_info""#) : (#""Message":""#, #""}}"#)
    return String(answer.split(separator: start)[1].split(separator: end)[0])
  }
}
