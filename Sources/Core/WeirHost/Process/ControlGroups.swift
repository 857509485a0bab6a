/// The control groups of a process, which limit its memory and processor time (cgroups(7)).
///
/// A group is bound by its own limits and by those of all its ancestors. Inside a container the mounted root is the
/// container's group, and the other directories may not exist.
package struct ControlGroups: Sendable {
  /// The files of the groups with a memory limit.
  private var memory: [(limit: KernelFile, used: KernelFile, stat: KernelFile)] = []
  private let root: String
  private let membership: String

  static let current = ControlGroups(root: "/sys/fs/cgroup", membership: kernelText(at: "/proc/self/cgroup") ?? "")

  /// - Parameters:
  ///   - root: the mount point of the groups.
  ///   - membership: lines such as `0::/a/b` (version 2) and `4:cpu,cpuacct:/a/b` (version 1).
  package init(root: String, membership: String) {
    (self.root, self.membership) = (root, membership)
    // Above `memory.high` the kernel throttles the process, so a query must spill before it gets there.
    let groups =
      directories(of: "").flatMap { [($0, "memory.max", "memory.current"), ($0, "memory.high", "memory.current")] }
      + directories(of: "memory").map { ($0, "memory.limit_in_bytes", "memory.usage_in_bytes") }
    // Without a limit, version 2 says `max` and version 1 gives a number close to 2^63.
    memory = groups.filter { Self.numbers(at: "\($0.0)/\($0.1)").first ?? .max < 1 << 62 }.map {
      (KernelFile("\($0.0)/\($0.1)"), KernelFile("\($0.0)/\($0.2)"), KernelFile("\($0.0)/memory.stat"))
    }
  }

  /// The least memory that any of the groups has left; `Int.max` without a limit.
  package var freeBytes: Int {
    memory.compactMap { group in
      SystemMemory.freeBytes(limit: group.limit.text ?? "", used: group.used.text ?? "", stat: group.stat.text ?? "")
    }.min() ?? .max
  }

  /// The least limit of memory among the groups of this process; `Int.max` without one.
  package static var bytesMax: Int { current.memory.compactMap { numbers(in: $0.limit.text).first }.min() ?? .max }

  /// The least quota of processor time, in processors and rounded up; `Int.max` without a quota.
  package var processorsMax: Int {
    let quotas =
      directories(of: "").map { Self.numbers(at: $0 + "/cpu.max") }
      + directories(of: "cpu").map {
        Self.numbers(at: $0 + "/cpu.cfs_quota_us") + Self.numbers(at: $0 + "/cpu.cfs_period_us")
      }
    return quotas.filter { $0.count == 2 && $0[0] > 0 && $0[1] > 0 }.map { ($0[0] - 1) / $0[1] + 1 }.min() ?? .max
  }

  /// The directories from the root down to the group of the process.
  /// - Parameter controller: a controller of version 1; empty for version 2.
  private func directories(of controller: String) -> [String] {
    let own = membership.fields(separator: "\n").map { $0.fields(separator: ":") }.first {
      $0.count >= 3 && $0[1].fields(separator: ",").contains(controller)
    }
    var directories = [controller.isEmpty ? root : root + "/" + (own?[1] ?? controller)]
    guard let own else { return directories }
    for name in own.dropFirst(3).reduce(own[2], { $0 + ":" + $1 }).fields(separator: "/") where !name.isEmpty {
      // A path with `..` leads out of the mounted groups.
      if name == ".." { break }
      directories.append(directories[directories.count - 1] + "/" + name)
    }
    return directories
  }

  private static func numbers(at path: String) -> [Int] { numbers(in: kernelText(at: path)) }

  private static func numbers(in text: String?) -> [Int] {
    text?.fields(separator: "\n")[0].fields(separator: " ").compactMap { Int($0) } ?? []
  }
}

extension String {
  /// The parts between an ASCII separator, empty ones included. Every start runs this, and `split` would look up
  /// conformances and the properties of characters.
  fileprivate func fields(separator: Unicode.Scalar) -> [String] {
    var (text, fields, start) = (self, [String](), 0)
    text.withUTF8 { bytes in
      for end in 0...bytes.count where end == bytes.count || bytes[end] == UInt8(ascii: separator) {
        fields.append(String(decoding: UnsafeBufferPointer(rebasing: bytes[start..<end]), as: UTF8.self))
        start = end + 1
      }
    }
    return fields
  }
}
