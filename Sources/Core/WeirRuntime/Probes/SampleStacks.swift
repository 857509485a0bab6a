import Synchronization
import WeirHost

/// The point numbers of the statements that one task is running, one for each call. The profiler reads them from
/// another thread. A 0 follows the innermost one.
struct SampleStack {
  typealias Slot = UnsafeMutablePointer<Atomic<UInt32>>

  /// Deeper calls share the last slot, so the innermost statement is always known.
  static let depthMax = 256

  /// The slot of the innermost call; the unused first slot outside of scripts.
  var top: Slot
  let last: Slot
}

/// The sample stacks of all tasks. The stack of a task that has ended goes to the next new task.
package final class SampleStacks: @unchecked Sendable {
  // Unchecked: the lists are under the mutex, and the slots are atomic.
  private typealias Stack = UnsafeMutablePointer<SampleStack>

  private struct Lists: @unchecked Sendable {
    var firstSlots: [SampleStack.Slot] = []
    var free: [Stack] = []
  }

  /// Returns its stack when the task ends.
  private final class Lease {
    let stack: Stack
    let owner: SampleStacks

    init(_ stack: Stack, of owner: SampleStacks) {
      self.stack = stack
      self.owner = owner
    }

    deinit { owner.release(stack) }
  }

  private static let ofTask = TaskLocal<Lease>()
  private let lists = Mutex(Lists())

  deinit {
    lists.withLock { lists in
      for slot in lists.firstSlots { slot.deallocate() }
      for stack in lists.free { stack.deallocate() }
    }
  }

  /// The stack of the calling task.
  var current: UnsafeMutablePointer<SampleStack> {
    if let lease = Self.ofTask.value, lease.owner === self { return lease.stack }
    let address = lists.withLock { lists in
      if let stack = lists.free.popLast() { return UInt(bitPattern: stack) }
      let first = SampleStack.Slot.allocate(capacity: SampleStack.depthMax + 1)
      for index in 0...SampleStack.depthMax { (first + index).initialize(to: Atomic(0)) }
      let stack = Stack.allocate(capacity: 1)
      stack.initialize(to: SampleStack(top: first, last: first + SampleStack.depthMax))
      lists.firstSlots.append(first)
      return UInt(bitPattern: stack)
    }
    let lease = Lease(Stack(bitPattern: address).unsafelyUnwrapped, of: self)
    Self.ofTask.value = lease
    return lease.stack
  }

  private func release(_ stack: Stack) {
    let address = UInt(bitPattern: stack)
    lists.withLock { $0.free.append(Stack(bitPattern: address).unsafelyUnwrapped) }
  }

  /// The point numbers of each task that is running a statement, the outermost first.
  package func sample() -> [[UInt32]] {
    lists.withLock { lists in
      lists.firstSlots.compactMap { first -> [UInt32]? in
        var numbers: [UInt32] = []
        while numbers.count < SampleStack.depthMax {
          let number = first[numbers.count + 1].load(ordering: .relaxed)
          if number == 0 { break }
          numbers.append(number)
        }
        return numbers.isEmpty ? nil : numbers
      }
    }
  }
}
