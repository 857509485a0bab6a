import Weir
import WeirHost
import WeirRuntime
import WeirTables

/// The Parquet decoder, on a disk in memory. Errors are expected; crashes are the findings.
enum ParquetTarget {
  private static let path: String = "/a.parquet"

  /// Reads a file whole, and then some of its rows.
  static func read(_ bytes: [UInt8]) {
    let host: Host = .simulated(seed: 1)
    do {
      if MemoryLimit.bytes == .max { try MemoryLimit.set(gigabytes: 2) }
      let file: any OpenFile = try host.disk.open(path, .createNew)
      try bytes.withUnsafeBytes { try file.write($0, at: 0) }
    } catch { preconditionFailure("the target cannot start: \(error)") }
    let session = SessionContext(host: host, catalog: LanguageCatalog.functions, output: Renderer())
    for script in ["parquet::loadParquet(\"\(path)\")", "select * from \"\(path)\" where id = 3"] {
      _ = try? session.run(script, name: "fuzz")
    }
  }
}
