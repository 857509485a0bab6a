import Testing
import WeirHost

/// `streamFilter` reads the messages that `replay` of release 0.1.0 has persisted, mixed with those of today.
@Suite struct ReplayLayoutTests {
  @Test func bothLayoutsAreRead() throws {
    let folder = "'" + FilePath.parent(of: FilePath.parent(of: #filePath)) + "/StoredFormats/replay'"
    let sandbox = try Sandbox()
    #expect(try sandbox.run("unpack \(folder)/home.tar.gz") == "")
    #expect(try !sandbox.run("weir \(folder)/read.dos >found.txt").contains("error"))
    #expect(try sandbox.run("diff \(folder)/expected.txt found.txt") == "")
  }
}
