import Synchronization
import Testing
import Weir
import WeirHost

/// Expects a `WeirError` with a code, whose message has each of the `parts`.
func expectError(
  _ code: WeirError.Code, _ parts: String..., location: SourceLocation = #_sourceLocation, _ body: () throws -> Any?
) {
  guard let error = #expect(throws: WeirError.self, sourceLocation: location, performing: { _ = try body() }) else {
    return
  }
  #expect(error.code == code, "\(error)", sourceLocation: location)
  for part in parts { #expect(error.message.contains(part), "\(error)", sourceLocation: location) }
}

/// Runs `body` with the path of a directory that is removed afterwards.
func withHome(_ body: (String) throws -> Void) throws {
  let home = "/tmp/weir-library-\(Host.system.entropy.nextSeed(for: "test"))"
  try Host.system.disk.makeDirectories(home)
  defer {
    do { try Host.system.disk.removeTree(home) } catch { Issue.record("\(home) stays: \(error)") }
  }
  try body(home)
}

/// Collects the messages of a workspace.
final class Notices: Sendable {
  private let lines: Mutex<[String]> = Mutex([])

  func workspace(configuration: String = "") throws -> Workspace {
    try Workspace(configuration: configuration) { line in self.lines.withLock { $0.append(line) } }
  }

  /// Returns the messages since the last call.
  func take() -> [String] { lines.withLock { exchange(&$0, with: []) } }
}
