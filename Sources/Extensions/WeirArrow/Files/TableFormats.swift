import WeirHost
import WeirTables

/// Finds a table of Delta Lake, Iceberg or Hudi in the folders around some files. Such a table keeps the files that its
/// log has removed, and Weir does not read the log.
///
/// A look that the disk refuses finds nothing, so that the query goes on.
struct TableFormats {
  private struct Format {
    let name: String
    /// The folder of the log.
    let mark: String
    /// A way to get the right rows.
    let reader: @Sendable (_ root: String) -> String
  }

  private static let formats: [Format] = [
    Format(name: "Delta Lake", mark: "_delta_log") { "`deltalake.DeltaTable(\"\($0)\").to_pyarrow_table()` in Python" },
    Format(name: "Hudi", mark: ".hoodie") { _ in "Spark, or the Python package `hudi`" },
    Format(name: "Iceberg", mark: "metadata") {
      "`iceberg_scan('\($0)')` in DuckDB, or the Python package `pyiceberg`"
    },
  ]

  private let disk: any Disk
  private var seen: Set<ByteKey> = []
  private var found: [(format: Format, root: String)] = []

  init(on disk: any Disk) { self.disk = disk }

  /// Looks into a folder that has been listed anyway.
  mutating func look(into folder: String, names: [String]) {
    look(into: folder) { mark in names.contains(mark) }
  }

  private mutating func look(into given: String, has: (_ mark: String) -> Bool) {
    let folder: String = given.count > 1 && given.hasSuffix("/") ? String(given.dropLast()) : given
    guard seen.insert(ByteKey(folder)).inserted else { return }
    for format in Self.formats where has(format.mark) {
      let log: String = FilePath.join(folder, format.mark)
      guard
        format.mark != "metadata" || (try? disk.list(log))?.contains(where: { $0.contains(".metadata.json") }) == true
      else { continue }
      found.append((format, folder))
    }
  }

  /// Looks into the remaining folders at and above the files. Of the partitions, only the first is looked into.
  /// - Returns: the error for the first table; nil if there is none.
  mutating func refusal(for paths: [String]) -> (text: String, hint: String)? {
    let isRemote: Bool = disk is any URLDisk
    var visited: Set<ByteKey> = []
    // A relative path or a link hides some of the folders above it.
    let canonical: [String] = isRemote ? [] : (try? [disk.canonical(paths[0])]) ?? []
    for (index, path) in (paths + canonical).enumerated() where found.isEmpty {
      var folder: String = FilePath.parent(of: path)
      while !folder.hasSuffix(".."), visited.insert(ByteKey(folder)).inserted {
        let name: String = FilePath.name(of: folder)
        if !name.contains("=") || index == 0 && !isRemote {
          look(into: folder) { [disk] in (try? disk.exists(FilePath.join(folder, $0) + (isRemote ? "/" : ""))) == true }
        }
        // Each look into a bucket is a request, so it ends at the first folder that may be the root of a table.
        let mayBeRoot: Bool = !name.contains("=") && name != "data" && name.contains(where: \.isLetter)
        if isRemote, mayBeRoot || folder.split(separator: "/").count <= 2 { break }
        folder = FilePath.parent(of: folder)
      }
    }
    return found.first.map { format, root in
      (
        "'\(root)' is a table of \(format.name), whose log Weir does not read, so removed rows would come back",
        "get the right rows with \(format.reader(root)), and pass them to Weir or save them as Parquet"
      )
    }
  }
}
