import Glibc
import Testing
import WeirHost

/// A Markdown page for users: the README or a file of `docs/`.
struct Page: Sendable, CustomTestStringConvertible {
  /// The path from the root of the repository.
  let name: String

  var testDescription: String { name }
  var path: String { FilePath.join(Repository.root, name) }

  func lines() throws -> [String] { try Repository.text(of: path).lines }

  /// The pages of which only the links are checked.
  static let outsideTheManual: [Page] = ["CHANGELOG.md", "CONTRIBUTING.md", "examples/README.md"].map(Page.init)

  static func all() throws -> [Page] {
    let names: [String] = try ["docs/", "docs/reference/", "docs/functions/"].flatMap { folder in
      try Repository.disk.list(Repository.root + "/" + folder).filter { $0.hasSuffix(".md") }.sorted().map {
        folder + $0
      }
    }
    return (["README.md"] + names).map(Page.init)
  }

  /// The pages whose path contains one of the comma-separated words of `WEIR_PAGES`; all when it is not set.
  static func chosen() throws -> [Page] {
    guard let words = getenv("WEIR_PAGES").map({ String(cString: $0) }) else { return try all() }
    return try all().filter { page in words.split(separator: ",").contains { page.name.firstRange(of: $0) != nil } }
  }
}

/// Access to the files of the repository.
enum Repository {
  static let root = FilePath.parent(of: FilePath.parent(of: FilePath.parent(of: #filePath)))
  static var disk: LocalDisk { LocalDisk() }

  static func text(of path: String) throws -> String { String(decoding: try disk.contents(of: path), as: UTF8.self) }

  /// The paths of the Swift files below a directory.
  static func swiftFiles(under directory: String) throws -> [String] {
    try disk.list(directory).flatMap { name -> [String] in
      let path = FilePath.join(directory, name)
      if name.hasSuffix(".swift") { return [path] }
      return try disk.status(of: path)?.kind == .directory && name != ".build" ? swiftFiles(under: path) : []
    }
  }
}

extension String {
  /// The lines without their line ends and trailing blanks.
  var lines: [String] {
    var lines = utf8.split(separator: 10, omittingEmptySubsequences: false).map(Substring.init)
    if lines.last == "" { lines.removeLast() }
    return lines.map { $0.last == " " ? String($0.reversed().drop { $0 == " " }.reversed()) : String($0) }
  }

  /// The text between each `start` and the next `end`.
  func parts(between start: String, and end: String) -> [String] {
    split(separator: start, omittingEmptySubsequences: false).dropFirst().compactMap { rest in
      rest.firstRange(of: end).map { String(rest[..<$0.lowerBound]) }
    }
  }
}

/// A mistake in the way that a page is written.
struct PageError: Error, CustomStringConvertible {
  let description: String
}
