import Testing
import WeirHost

@Suite struct ControlGroupsTests {
  private static func limits(_ membership: String, _ files: [String: String]) throws -> (free: Int, processors: Int) {
    let disk = LocalDisk()
    let root = "/tmp/weir-groups-\(SystemProcess.id)-\(SystemEntropy().nextSeed(for: "test"))"
    defer { try? disk.removeTree(root) }
    for (path, text) in files {
      try disk.makeDirectories(FilePath.parent(of: root + path))
      try disk.write(Array((text + "\n").utf8), to: root + path)
    }
    let groups = ControlGroups(root: root, membership: membership)
    return (groups.freeBytes, groups.processorsMax)
  }

  @Test func theLeastLimitUpToTheRootCounts() throws {
    let files = [
      "/memory.max": "5000", "/memory.current": "200", "/cpu.max": "800000 100000",
      "/a/memory.max": "700", "/a/memory.current": "100", "/a/cpu.max": "150000 100000",
      "/a/b/memory.max": "max", "/a/b/memory.current": "50", "/a/b/cpu.max": "max 100000",
    ]
    #expect(try Self.limits("0::/a/b\n", files) == (600, 2))
    #expect(try Self.limits("0::/../a\n", files) == (4800, 8))
  }

  @Test func theThrottlingLimitCounts() throws {
    let files = ["/memory.max": "5000", "/memory.high": "900", "/memory.current": "200", "/a/memory.high": "max"]
    #expect(try Self.limits("0::/a\n", files) == (700, .max))
  }

  @Test func versionOneHasADirectoryForEachController() throws {
    let files = [
      "/memory/memory.limit_in_bytes": "9223372036854771712", "/memory/memory.usage_in_bytes": "1",
      "/memory/a/memory.limit_in_bytes": "700", "/memory/a/memory.usage_in_bytes": "100",
      "/memory/a/memory.stat": "inactive_file 1\ntotal_inactive_file 20",
      "/cpu,cpuacct/cpu.cfs_quota_us": "-1", "/cpu,cpuacct/cpu.cfs_period_us": "100000",
      "/cpu,cpuacct/c/cpu.cfs_quota_us": "300000", "/cpu,cpuacct/c/cpu.cfs_period_us": "100000",
    ]
    #expect(try Self.limits("4:memory:/a\n3:cpuset:/\n2:cpu,cpuacct:/c\n0::/\n", files) == (620, 3))
    #expect(try Self.limits("", files) == (.max, .max))
  }
}
