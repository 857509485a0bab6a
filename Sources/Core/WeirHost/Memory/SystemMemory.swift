import CLibrary
import Synchronization

/// The memory that is still available, by the kernel and Linux's control groups.
///
/// Linux grants more memory than it has, and kills the process that uses it. So Weir checks before large allocations.
package enum SystemMemory {
  private static let machineFile = KernelFile("/proc/meminfo")
  private static let processFile = KernelFile("/proc/self/statm")
  private static let lastUsedBytes = Atomic(0)

  /// Keeps the files with these figures open from their next read on, so that they need no further descriptor.
  package static func keepFilesOpen() { KernelFile.staysOpen.store(true, ordering: .relaxed) }

  /// Whether `bytes` of memory are available.
  package static func holds(_ bytes: Int) -> Bool { bytes <= freeBytes }

  /// Available bytes; all physical memory when the system gives no figures.
  package static var freeBytes: Int {
    let machine = machFreeBytes() ?? machineFile.text.flatMap(freeBytes(meminfo:)) ?? SystemPages.physicalBytes
    return min(machine, ControlGroups.current.freeBytes)
  }

  /// The resident memory of this process; the last figure when the system gives none.
  package static var usedBytes: Int {
    let bytes = machResidentBytes() ?? processBytes(field: 1)
    if bytes > 0 { lastUsedBytes.store(bytes, ordering: .relaxed) }
    return bytes > 0 ? bytes : lastUsedBytes.load(ordering: .relaxed)
  }

  /// Free memory, reclaimable caches and free swap.
  /// - Parameter meminfo: lines such as `MemAvailable:    1024 kB`.
  /// - Returns: nil when the line about available memory is missing.
  package static func freeBytes(meminfo: String) -> Int? {
    guard let available = number(of: "MemAvailable:", in: meminfo) else { return nil }
    return (available + (number(of: "SwapFree:", in: meminfo) ?? 0)) << 10
  }

  /// The memory left within the limit of a control group; nil without a limit. The file cache counts as free, because
  /// the kernel reclaims it first.
  /// - Parameter stat: lines such as `inactive_file 4096`, in bytes.
  package static func freeBytes(limit: String, used: String, stat: String) -> Int? {
    guard let limit = number(limit), let used = number(used) else { return nil }
    // In version 1 only the totals include the groups below, as the usage does.
    let cached = ["inactive_file", "active_file"].map {
      number(of: "total_" + $0, in: stat) ?? number(of: $0, in: stat) ?? 0
    }
    return max(0, limit - used + cached[0] + cached[1])
  }

  // MARK: Files of the system

  /// A field of `/proc/self/statm`, in bytes: 0 is the address space, 1 the resident memory, 5 data and stack.
  static func processBytes(field: Int) -> Int {
    let pages = processFile.text?.split(separator: " ").dropFirst(field).first.flatMap { Int($0) }
    return (pages ?? 0) * sysconf(Int32(_SC_PAGESIZE))
  }

  private static func number(of name: String, in text: String) -> Int? {
    for line in text.utf8.split(separator: UInt8(ascii: "\n")) where line.starts(with: name.utf8) {
      let words = Substring(line).split(separator: " ")
      if words.count > 1, words[0] == name { return Int(words[1]) }
    }
    return nil
  }

  /// `max` and nothing are no number.
  private static func number(_ text: String) -> Int? { text.split(separator: "\n").first.flatMap { Int($0) } }
}
