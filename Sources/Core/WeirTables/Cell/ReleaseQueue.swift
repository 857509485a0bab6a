import CKernels
import WeirHost

/// References that wait for their release, one list for each task.
///
/// The release of an object releases what only this object holds, and so on, level by level on the native stack: a
/// chain of some hundred thousand closures or instances would end the process. Near the end of the stack a reference
/// waits here instead, and the next release that has room takes it.
enum ReleaseQueue {
  /// What one release takes beside those inside of it.
  private static let reserve: UInt = 128 << 10

  /// Releases `bits` where there is room on the stack, and then all that wait.
  @inline(never)
  static func release(_ bits: UInt64) {
    let limit = limit
    guard weir_frame_address() >= limit else { return add(bits) }
    weir_set_release_limit(limit)
    Cell.releaseNow(bits)
    while let next = waiting.value?.references.popLast() { Cell.releaseNow(next) }
    weir_set_release_limit(limit)
  }

  /// A small part of the stack, where that is a small one.
  private static var limit: UInt { weir_stack_lowest_address() + min(reserve, UInt(weir_stack_size()) / 4) }

  private static func add(_ bits: UInt64) {
    if waiting.value == nil { waiting.value = WaitingReleases() }
    waiting.value?.references.append(bits)
    // The next release looks here.
    weir_set_release_limit(.max)
  }

  private static let waiting = TaskLocal<WaitingReleases>()
}

/// What still waits when a task ends is released then.
private final class WaitingReleases {
  var references: [UInt64] = []

  deinit { for bits in references { Cell.releaseNow(bits) } }
}
