import CLibrary

/// Keeps the scripts of a policy to the first half of the file descriptors, so that the host program has the other.
///
///     try DescriptorQuota.enforcing { try runUntrustedScript() }
///
/// The system always hands out the lowest free number. So the number of a new descriptor tells how many are in use,
/// whoever holds them and for however long, and nothing has to be counted.
package final class DescriptorQuota: Sendable {
  private static let ofTask: TaskLocal<DescriptorQuota> = TaskLocal(isInherited: true)
  private static let half: DescriptorQuota = DescriptorQuota()

  /// Runs `body`, in which the quota holds for this task and the helpers of its parallel loops.
  package static func enforcing<Value: ~Copyable>(_ body: () throws -> Value) rethrows -> Value {
    try ofTask.withValue(half, body)
  }

  /// Whether this task may keep a descriptor that it has just got.
  static func allows(_ descriptor: Int32) -> Bool {
    guard ofTask.value != nil, let limit = Resource.openFiles.limit else { return true }
    return descriptor < Int32(clamping: limit.rlim_cur / 2)
  }

  /// Checks that descriptors are free, and within the quota, before a library opens its own, as for a connection.
  /// Libraries do not tell a shortage from other errors, or even end the process.
  /// - Throws: `.io`, `.interrupted`
  package static func check(toOpen name: String, count: Int = 4) throws {
    let code: Int32 = ShortageWait.opening {
      var probes: [Int32] = []
      defer { for probe in probes { close(probe) } }
      for _ in 0..<count {
        let probe: Int32 = LocalFile.openOnce("/", O_RDONLY)
        guard probe >= 0 else { return errno }
        probes.append(probe)
      }
      return 0
    }
    if [EMFILE, ENFILE, ECANCELED].contains(code) { throw KernelError(HostError("open", path: name, code: code)) }
  }
}
