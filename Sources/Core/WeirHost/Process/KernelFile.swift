import CLibrary
import Synchronization

/// A file of the kernel with figures about memory, which are needed most when the process has no descriptor left.
///
/// It has no lock, because the child of a fork could inherit a held one.
final class KernelFile: Sendable {
  /// Whether the files stay open after their first read. A library leaves no descriptor in its host without a need.
  static let staysOpen: Atomic<Bool> = Atomic(false)

  private let path: String
  /// The id of the process that has opened it, above the descriptor; 0 for none. `/proc/self` differs after a fork.
  private let kept: Atomic<Int> = Atomic(0)

  init(_ path: String) { self.path = path }

  deinit {
    let own: Int = kept.load(ordering: .relaxed)
    if own != 0 { close(Int32(truncatingIfNeeded: own)) }
  }

  /// The first 8 KiB; nil when it cannot be read.
  var text: String? {
    let own: Int = kept.load(ordering: .acquiring)
    if own >> 32 == SystemProcess.id { return Self.text(of: Int32(truncatingIfNeeded: own)) }
    let file: Int32 = open(path, O_RDONLY | O_CLOEXEC)
    guard file >= 0 else { return nil }
    let isKept: Bool =
      file > 2 && Self.staysOpen.load(ordering: .relaxed)
      && kept.compareExchange(expected: own, desired: SystemProcess.id << 32 | Int(file), ordering: .releasing)
        .exchanged
    defer { if !isKept { close(file) } }
    return Self.text(of: file)
  }

  private static func text(of file: Int32) -> String? {
    withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 8192) { bytes in
      let count: Int = pread(file, bytes.baseAddress, bytes.count, 0)
      return count < 0 ? nil : String(decoding: UnsafeBufferPointer(rebasing: bytes[..<count]), as: UTF8.self)
    }
  }
}

/// Reads a file of the kernel once. A simulated disk does not replace these files.
func kernelText(at path: String) -> String? { KernelFile(path).text }
