import WeirHost
import WeirLog
import WeirStorage

/// Finds the files that search tables lack. `HomeCheck` itself checks the checksums of those that are there.
package enum SearchCheck {
  package static func verifyFiles(_ check: HomeCheck) throws {
    try PresentFiles(on: check.disk).walk(check.directory) { path, file in
      guard file == nil, !HomeBackup.isSkipped(path, isDirectory: true), !["dfs", "series", "wide"].contains(path)
      else { return false }
      let parents = path.split(separator: "/").dropLast()
      let isDocuments = path.hasSuffix("/" + SearchTable.documentsName) && parents.dropLast().last == "havenask-tables"
      guard isDocuments || parents.last == "swift-topics" else { return true }
      try check.attempt { try SearchTopic.requireFiles(in: FilePath.join(check.directory, path), on: check.disk) }
      return false
    }
  }
}
