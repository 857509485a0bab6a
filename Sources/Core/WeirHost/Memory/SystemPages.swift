import CLibrary

/// Allocates large blocks of memory.
package enum SystemPages {
  /// The physical memory of the machine.
  package static let physicalBytes = sysconf(Int32(_SC_PHYS_PAGES)) * sysconf(Int32(_SC_PAGESIZE))

  /// Allocates a block, to be released with `free`; nil when the system refuses.
  /// - Parameter alignment: a power of two, at least the size of a pointer.
  package static func allocate(_ bytes: Int, alignment: Int) -> UnsafeMutableRawPointer? {
    var base: UnsafeMutableRawPointer?
    return posix_memalign(&base, alignment, bytes) == 0 ? base : nil
  }

  /// Whether the address space has room for `bytes` more; a limit (`ulimit -v`) can forbid it.
  package static func canMap(_ bytes: Int) -> Bool {
    let flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE
    guard let start = mmap(nil, bytes, PROT_NONE, flags, -1, 0), start != MAP_FAILED else { return false }
    munmap(start, bytes)
    return true
  }
}
