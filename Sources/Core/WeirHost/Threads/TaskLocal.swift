import Synchronization

/// A task-local variable. Its value is released when the task ends.
///
/// For `static let` only: slots of these variables are never reused.
package struct TaskLocal<Value: AnyObject>: Sendable {
  private let slot: TaskSlot

  /// - Parameter isInherited: whether the helpers of a parallel loop see the value of the task that runs the loop.
  package init(isInherited: Bool = false) { slot = TaskSlot(isInherited: isInherited) }

  /// The value in the calling task.
  package var value: Value? {
    get {
      guard let object = slot.object else { return nil }
      return unsafeDowncast(object, to: Value.self)
    }
    nonmutating set { _ = slot.exchange(newValue) }
  }

  /// The value in the task that the calling thread works for. Only for a report of a crash: that task may be running.
  /// - Precondition: the variable is not inherited.
  package var valueAtCrash: Value? {
    guard let context = TaskContext.existingLeader, slot.index < context.pointee.locals.count else { return nil }
    return context.pointee.locals[slot.index].map { unsafeDowncast($0, to: Value.self) }
  }

  /// Runs `body` with the variable set to `value` in this task.
  package func withValue<Result: ~Copyable>(_ value: Value, _ body: () throws -> Result) rethrows -> Result {
    let outer = slot.exchange(value)
    defer { _ = slot.exchange(outer) }
    return try body()
  }
}

/// The storage of a `TaskLocal`. It is not generic: other modules would look up its types in each call.
private struct TaskSlot {
  private static let count = Atomic(0)

  let index = TaskSlot.count.wrappingAdd(1, ordering: .relaxed).oldValue
  let isInherited: Bool

  var object: AnyObject? {
    let context = TaskContext.current
    if isInherited {
      return index < context.pointee.inheritedLocals.count ? context.pointee.inheritedLocals[index] : nil
    }
    return index < context.pointee.locals.count ? context.pointee.locals[index] : nil
  }

  /// - Returns: the earlier object. The caller releases it, after the change: its end may use variables of the task.
  @inline(never)
  func exchange(_ object: AnyObject?) -> AnyObject? {
    let context = TaskContext.current
    return isInherited
      ? exchange(object, in: &context.pointee.inheritedLocals) : exchange(object, in: &context.pointee.locals)
  }

  private func exchange(_ object: AnyObject?, in locals: inout [AnyObject?]) -> AnyObject? {
    while locals.count <= index { locals.append(nil) }
    var other = object
    swap(&other, &locals[index])
    return other
  }
}

/// The inherited variables of a task, for a thread that works on its behalf.
package struct InheritedValues: @unchecked Sendable {
  // Unchecked: as the helpers of a parallel loop, the thread shares these objects with the task.
  private let locals: [AnyObject?]
  private let zone: AnyObject? = TaskContext.current.pointee.zone?.takeUnretainedValue()

  /// Those of the calling task.
  package init() { locals = TaskContext.current.pointee.inheritedLocals }

  /// Runs `body` with these.
  package func whileAdopted<Value>(_ body: () throws -> Value) rethrows -> Value {
    let context = TaskContext.current
    let outer = context.pointee.inheritedLocals
    let outerZone = context.pointee.zone
    context.pointee.inheritedLocals = locals
    context.pointee.zone = zone.map(Unmanaged.passUnretained)
    defer { (context.pointee.inheritedLocals, context.pointee.zone) = (outer, outerZone) }
    return try withExtendedLifetime(zone, body)
  }
}
