import Synchronization

/// An object that is made by the first task that needs it.
///
/// `AtomicLazyReference` of the standard library looks its own type up each time it is read, which takes longer than
/// all else that a table does for one row.
struct MadeOnce<Object: AnyObject & Sendable>: ~Copyable, @unchecked Sendable {
  // Unchecked: the address is set once, and the object may be used by several threads.
  /// The object, with one reference.
  private let address = Atomic<UnsafeRawPointer?>(nil)

  deinit { if let made = address.load(ordering: .acquiring) { Unmanaged<Object>.fromOpaque(made).release() } }

  /// Nil when nobody has needed it yet.
  var present: Object? { unretained?.takeUnretainedValue() }

  /// `present` without a reference count.
  var unretained: Unmanaged<Object>? { address.load(ordering: .acquiring).map { .fromOpaque($0) } }

  func value(orMake make: () -> Object) -> Object {
    if let present { return present }
    let fresh = Unmanaged.passRetained(make())
    let (isFirst, other) = address.compareExchange(
      expected: nil, desired: UnsafeRawPointer(fresh.toOpaque()), ordering: .acquiringAndReleasing)
    guard !isFirst, let other else { return fresh.takeUnretainedValue() }
    fresh.release()
    return Unmanaged<Object>.fromOpaque(other).takeUnretainedValue()
  }
}
