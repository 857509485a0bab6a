import Synchronization
import WeirHost

/// How far a pipeline may go beyond the limits of memory, in eighths of `maxMemSize`. With any margin, it may also take
/// half of the memory that is kept spare on the machine.
enum MemoryMargin: Int {
  case none = 0
  /// After a long wait. The memory may be full of the pipeline's own backlog, which only its progress frees.
  case small = 1
  /// For a step that holds up scripts, such as the one that would empty the table which the step has locked.
  case large = 3

  func limit(_ bytes: Int) -> Int { bytes == .max ? bytes : bytes + bytes / 8 * rawValue }
  func spare(_ bytes: Int) -> Int { self == .none ? bytes : bytes / 2 }
}

// The rules by which a step of a pipeline waits for memory.
extension ShortageWait {
  private static let marginDelayMilliseconds: Int = 10_000

  /// Waits until `fits` is true.
  /// - Parameter bytes: the size of the allocation that was refused.
  /// - Returns: false if the step has to fail, because it is itself too large or has another way.
  /// - Throws: `.interrupted`
  func awaitMemory(_ bytes: Int, until fits: (MemoryMargin) -> Bool) throws -> Bool {
    let (held, room): (Int, Int) = (heldBytes.load(ordering: .relaxed), MemoryWatch.roomBytes)
    guard !hasFallback, held <= room / 2, held + bytes <= room / 8 * 7 else { return false }
    let margin: MemoryMargin = holdsUpScripts ? .large : .small
    let isAllowed: Bool = margin == .large || marginEnd.withLock { $0 }?.isOver == false
    let marginStart: Deadline = Deadline(milliseconds: isAllowed ? 0 : Self.marginDelayMilliseconds)
    func fitsInMargin() -> Bool {
      guard marginStart.isOver, fits(margin) else { return false }
      let end: Deadline = Deadline(milliseconds: Self.marginDelayMilliseconds)
      if margin == .small { marginEnd.withLock { $0 = end } }
      return true
    }
    return try fitsInMargin() || wait(for: .memory) { fits(.none) || fitsInMargin() }
  }
}
