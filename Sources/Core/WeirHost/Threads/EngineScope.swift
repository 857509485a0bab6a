/// The changes that a stream engine makes to its task for one batch. They share one look-up of the task, because a
/// batch may be a single row.
///
///     let scope = EngineScope(zone: .passUnretained(zone), defersStop: true)
///     defer { scope.end() }
package struct EngineScope {
  private let context: UnsafeMutablePointer<TaskContext> = TaskContext.current
  private let outerZone: Unmanaged<AnyObject>?
  private let hasDeferred: Bool

  /// - Parameters:
  ///   - zone: becomes `TaskID.zone`.
  ///   - defersStop: lets the task go on for two seconds after a request to stop, because a batch cannot be taken back.
  package init(zone: Unmanaged<AnyObject>, defersStop: Bool) {
    outerZone = context.pointee.zone
    context.pointee.zone = zone
    if defersStop, case .none = context.pointee.stopGrace { hasDeferred = true } else { hasDeferred = false }
    if hasDeferred { context.pointee.stopGrace = .unused }
  }

  package func end() {
    context.pointee.zone = outerZone
    if hasDeferred { context.pointee.stopGrace = .none }
  }
}
