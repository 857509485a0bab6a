import Synchronization
import WeirHost

/// The time zone of a session. Every instant that comes in becomes a local time of this zone. A session without one
/// adopts the zone of its first instant.
///
///     let zone = session.zone.adopt(newYork)  // New York, unless the session has a zone
///     let local = time + zone.importedOffset(at: time, unitsPerSecond: 1000) * 1000
package final class SessionZone: Sendable {
  /// The part that a job or a handler inherits.
  package struct State: Sendable {
    fileprivate var zone: TimeZone?
    fileprivate var isNamed: Bool = false
    fileprivate var isProposed: Bool = false
    fileprivate var repeated: RepeatedTimes = RepeatedTimes()
    /// The zone that the clock has shown since its first use; nil before that.
    fileprivate var clock: TimeZone?
    fileprivate var isClockCompared: Bool = false

    package init() {}
  }

  /// The zone of the session that the calling task works for.
  package static var ofTask: OfTask { OfTask() }

  /// `TaskID.zone` with the interface of a `TaskLocal`.
  package struct OfTask {
    package var value: SessionZone? {
      TaskID.zone.pointee.map { unsafeDowncast($0.takeUnretainedValue(), to: SessionZone.self) }
    }

    package func withValue<Result: ~Copyable>(_ zone: SessionZone, _ body: () throws -> Result) rethrows -> Result {
      let slot: UnsafeMutablePointer<Unmanaged<AnyObject>?> = TaskID.zone
      let outer: Unmanaged<AnyObject>? = slot.pointee
      slot.pointee = .passUnretained(zone)
      defer { withExtendedLifetime(zone) { slot.pointee = outer } }
      return try body()
    }
  }

  private let state: Mutex<State>
  /// Spares the threads that parse strings the lock, once the zone is known to be UTC.
  private let isUTC: Atomic<Bool> = Atomic(false)
  private let notify: @Sendable (String) -> Void

  package init(_ state: State = State(), notify: @escaping @Sendable (String) -> Void = { _ in }) {
    self.state = Mutex(state)
    self.notify = notify
  }

  /// Nil before the first instant.
  package var current: TimeZone? { state.withLock { $0.zone } }
  /// Whether the user has chosen the zone, and so has said what times without a zone mean.
  package var isNamed: Bool { state.withLock { $0.isNamed } }
  package var inherited: State { state.withLock { $0 } }
  var repeated: RepeatedTimes { state.withLock { $0.repeated } }

  package func set(_ zone: TimeZone, isNamed: Bool = true) {
    state.withLock { state in
      if state.zone != zone { state = State() }
      state.zone = zone
      state.isNamed = isNamed
      state.isProposed = false
      state.clock = isNamed ? zone : nil
      isUTC.store(zone.isUTC, ordering: .relaxed)
    }
  }

  /// Takes over the zone of another session.
  package func follow(_ other: SessionZone) {
    let inherited: State = other.inherited
    state.withLock { $0 = inherited }
    isUTC.store(false, ordering: .relaxed)
  }

  /// Returns the session's zone, which is `own` if it has had none.
  /// - Parameter asProposal: whether `withdrawProposal` may take the zone back. Python converts a parameter before it
  ///   is known whether the statement is on time-series tables.
  @discardableResult
  package func adopt(_ own: TimeZone, asProposal: Bool = false) -> TimeZone {
    state.withLock { state in
      state.isProposed = asProposal && (state.zone == nil || state.isProposed)
      let zone: TimeZone = state.zone ?? own
      state.zone = zone
      if !asProposal, zone.isUTC { isUTC.store(true, ordering: .relaxed) }
      return zone
    }
  }

  package func withdrawProposal() {
    state.withLock { state in
      guard state.isProposed else { return }
      let clock: TimeZone? = state.clock
      state = State()
      state.clock = clock
    }
  }

  package func confirmProposal() { state.withLock { $0.isProposed = false } }

  /// The zone of `localtime` and `gmtime`. Their first call fixes the clock to `TZ`, unless it has a zone already,
  /// because a program that converts times by itself means that zone.
  package func zoneOfConversions(_ machine: any Clock) -> TimeZone {
    let local: TimeZone = machine.localZone
    return state.withLock { state in
      let zone: TimeZone = state.clock ?? local
      state.clock = zone
      return zone
    }
  }

  /// The zone of `now` and `today`: the session's, or else that of `TZ`. Only `set` changes it after the first call,
  /// so that the clock does not jump when the session adopts a zone.
  package func zoneOfClock(_ machine: any Clock) -> TimeZone {
    let local: TimeZone = machine.localZone
    let (shown, adopted): (TimeZone, TimeZone?) = state.withLock { state in
      let shown: TimeZone = state.clock ?? state.zone ?? local
      state.clock = shown
      guard let own = state.zone, !state.isNamed, !state.isClockCompared else { return (shown, nil) }
      state.isClockCompared = true
      return (shown, own)
    }
    guard let adopted else { return shown }
    let second: Int64 = machine.wallNanoseconds() / 1_000_000_000
    if adopted.offsetSeconds(atUTC: second) != local.offsetSeconds(atUTC: second) {
      notify(
        "the session has adopted the time zone \(adopted.name), and `TZ` is \(local.name); `now` and `today` show "
          + "\(shown.name); begin with `set timezone 'NAME'` to choose one zone for imported times and the clock")
    }
    return shown
  }

  /// The zone for a string with an offset, which has no rules to adopt; nil for UTC.
  func zoneOfStrings() -> TimeZone? { isUTC.load(ordering: .relaxed) ? nil : adopt(.utc) }

  /// Records an instant that has become a local time which `zone` repeats.
  fileprivate func note(local second: Int64, nanosecond: Int64, isSecondPass: Bool, in zone: TimeZone) {
    guard let repeated = state.withLock({ $0.zone?.name == zone.name ? $0.repeated : nil }),
      repeated.add(local: second, nanosecond: nanosecond, isSecondPass: isSecondPass)
    else { return }
    notify(
      "a time in the hour that \(zone.name) repeats has the same local time as an instant before it; "
        + "run `set timezone 'UTC'` before the import to keep them apart")
  }
}

extension TimeZone {
  /// The offset in seconds that makes a local time of an instant that comes into the task's session. A time in a
  /// repeated hour is recorded in the session's `RepeatedTimes`.
  /// - Parameter time: units since 1970 in UTC.
  package func importedOffset(at time: Int64, unitsPerSecond: Int64) -> Int64 {
    let second: Int64 = TemporalConversion.floorDivide(time, unitsPerSecond)
    return importedOffset(
      atUTC: second, nanosecond: (time &- second &* unitsPerSecond) * (1_000_000_000 / unitsPerSecond))
  }

  package func importedOffset(atUTC given: Int64, nanosecond: Int64) -> Int64 {
    // The rules of a zone compute with years, which must not overflow.
    let second: Int64 = min(max(given, -1 << 40), 1 << 40)
    let (offset, isNearChange) = offsetAndNearness(atUTC: second)
    let local: Int64 = second + Int64(offset)
    if isNearChange, repeats(local: local) {
      SessionZone.ofTask.value?.note(
        local: local, nanosecond: nanosecond, isSecondPass: utcSeconds(ofLocal: local) != second, in: self)
    }
    return Int64(offset)
  }

  /// Converts DATETIME, TIMESTAMP or NANOTIMESTAMP instants by `importedOffset`.
  package func imported(_ instants: Vector) throws -> Vector {
    guard !isUTC else { return instants }
    let units: Int64 = 1_000_000_000 / instants.type.nanosecondsPerUnit
    return try FixedVector.ofIntegers(instants.type, count: instants.count) { row in
      guard let time = instants.time(at: row) else { return nil }
      let (local, overflows) = time.addingReportingOverflow(importedOffset(at: time, unitsPerSecond: units) * units)
      guard !overflows else { throw KernelError.range("the local time is out of the range of \(instants.type.name)") }
      return local
    }
  }
}

extension ElementType {
  /// Whether values have a date and a time of day, so that they depend on a time zone.
  package var isDateTime: Bool { self == .timestamp || self == .nanotimestamp || self == .datetime }
}

extension Vector {
  /// The units of a DATETIME, TIMESTAMP or NANOTIMESTAMP; nil for null.
  package func time(at row: Int) -> Int64? {
    guard !isNull(at: row) else { return nil }
    return storage == .int32 ? Int64(pointer(Int32.self)[row]) : pointer(Int64.self)[row]
  }
}
