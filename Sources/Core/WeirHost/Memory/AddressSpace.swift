import CLibrary

/// The address space that `ulimit -v` and `ulimit -d` leave to the process.
///
/// Beyond these limits `malloc` fails, and the Swift runtime ends the process. So a part of the space stays free for
/// the small allocations that nothing checks.
package enum AddressSpace {
  /// The limits that are set, each with the field of `/proc/self/statm` that counts against it.
  private static let limits: [(bytes: Int, field: Int)] = [(Resource.addressSpace, 0), (.data, 5)].compactMap {
    resource, field in
    resource.limit.flatMap { $0.rlim_cur < 1 << 62 ? (Int($0.rlim_cur), field) : nil }
  }

  /// The lower of the two limits; `Int.max` without one.
  package static let bytesMax = limits.map(\.bytes).min() ?? .max

  /// The space that checked allocations leave free.
  package static let spareBytes = min(max(bytesMax / 8, 16 << 20), 256 << 20)

  /// `Int.max` without a limit.
  package static var freeBytes: Int {
    limits.reduce(.max) { min($0, $1.bytes - SystemMemory.processBytes(field: $1.field)) }
  }

  /// The size for the stack of a new thread; nil when there is no room for it. A stack counts in full against a limit,
  /// used or not, so it shrinks with the free space, and scripts on it get less depth of recursion.
  static func stackBytes(wanted: Int) -> Int? {
    guard bytesMax < .max else { return wanted }
    let free = freeBytes
    let bytes = min(wanted, max((free >> 26) << 20, 4 << 20))
    return bytes + spareBytes / 2 <= free ? bytes : nil
  }
}
