import Testing
import WeirHost

/// An unoptimised program says so, and an optimised one does not.
@Suite struct BuildNoticeTests {
  #if DEBUG
    private static let count = 1
  #else
    private static let count = 0
  #endif

  @Test(arguments: [
    (["--version"], "1", count), ([], "timer 1; timer 2", count), (["--profile"], "1", count), ([], "1", 0),
  ])
  func theNoticeComesOnce(options: [String], script: String, count: Int) throws {
    let path = "/tmp/weir-notice-\(Host.system.entropy.nextSeed(for: "test"))"
    let output = try Executable.output(of: script, into: path, options: options)
    try LocalDisk().removeTree(path)
    #expect(output.ranges(of: "not optimised").count == count, "\(output)")
  }
}
