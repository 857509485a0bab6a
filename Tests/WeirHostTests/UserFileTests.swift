import Glibc
import Testing
import WeirHost

@Suite struct UserFileTests {
  private struct Failure: Error {}

  private let disk = LocalDisk()

  private func withFile(_ body: (_ directory: String, _ path: String) throws -> Void) throws {
    let directory = "/tmp/weir-user-file-\(SystemEntropy().nextSeed(for: "test"))"
    try disk.makeDirectories(directory)
    defer { try? disk.removeTree(directory) }
    try disk.write(Array("old contents".utf8), to: directory + "/a")
    try body(directory, directory + "/a")
  }

  private func replace(_ path: String, with text: String) throws {
    try UserFile(path, on: disk).replace { sink in try Array(text.utf8).withUnsafeBytes(sink) }
  }

  @Test func keepsTheMode() throws {
    try withFile { directory, path in
      #expect(chmod(path, 0o600) == 0)
      try replace(path, with: "new")
      var status = stat()
      #expect(stat(path, &status) == 0 && status.st_mode & 0o777 == 0o600)
      #expect(try disk.contents(of: path) == Array("new".utf8))
      #expect(try disk.list(directory) == ["a"])
    }
  }

  @Test(arguments: ["new", "contents that are longer"]) func keepsHardLinks(text: String) throws {
    try withFile { directory, path in
      #expect(link(path, directory + "/b") == 0)
      try replace(path, with: text)
      #expect(try disk.contents(of: directory + "/b") == Array(text.utf8))
      #expect(try disk.list(directory) == ["a", "b"])
    }
  }

  @Test(arguments: [false, true]) func aFailureLeavesTheOldContents(isAppending: Bool) throws {
    try withFile { directory, path in
      let file = try UserFile(path, on: disk)
      func produce(_ sink: UserFile.Sink) throws {
        try Array("half".utf8).withUnsafeBytes(sink)
        throw Failure()
      }
      #expect(throws: Failure.self) { try isAppending ? file.append(head: [], produce) : file.replace(produce) }
      #expect(try disk.contents(of: path) == Array("old contents".utf8))
      #expect(try disk.list(directory) == ["a"])
    }
  }

  /// Root may write everything.
  @Test(.enabled(if: getuid() != 0)) func followsThePermissionsOfTheFile() throws {
    try withFile { directory, path in
      #expect(chmod(directory, 0o555) == 0)
      try replace(path, with: "new")
      #expect(chmod(directory, 0o755) == 0 && chmod(path, 0o444) == 0)
      #expect(throws: HostError("open", path: path, code: EACCES)) { try replace(path, with: "other") }
      #expect(try disk.contents(of: path) == Array("new".utf8))
    }
  }
}
