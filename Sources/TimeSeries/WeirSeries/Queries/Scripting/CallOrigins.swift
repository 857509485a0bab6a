import WeirHost
import WeirTables

/// The instants behind the local times of one `ScriptCall`, for the functions of the host program that it calls.
///
///     let origin = try CallOrigins.current.value?.origin(of: argument)
package final class CallOrigins {
  /// Nil unless the task runs a `ScriptCall`.
  package static let current: TaskLocal<CallOrigins> = TaskLocal()

  private let clock: SeriesClock
  private var known: [(shown: Vector, ticks: Vector)] = []
  private var hasResults: Bool = false

  init(_ clock: SeriesClock) { self.clock = clock }

  /// The type of the timestamps of the query.
  package var timeType: ElementType { clock.precision.storage }

  func note(_ shown: Vector, ticks: Vector) { if !clock.zone.isUTC { known.append((shown, ticks)) } }

  /// Nil for times that the script language has computed. A scalar has no identity, so its value has to do.
  private func ticks(of times: Vector) -> Vector? {
    known.last { shown, _ in
      shown.type == times.type && shown.count == times.count && times.storage == .int64 && !times.isEmpty
        && (shown.raw == times.raw || times.count == 1 && shown.integer(at: 0) == times.integer(at: 0))
    }?.ticks
  }

  /// The origin of an argument; nil if its times are in UTC.
  package func origin(of times: Vector) throws -> ColumnOrigin? {
    guard !clock.zone.isUTC else { return nil }
    return try ticks(of: times).map { .instants(try clock.precision.stored($0)) } ?? .zone(clock.zone)
  }

  /// Converts the instants of a result to local times, and remembers them.
  /// - Parameter utc: has the `timeType`.
  package func showing(_ utc: Vector) throws -> Vector {
    let ticks: Vector = try clock.precision.ticks(of: utc)
    let shown: Vector = try clock.shown(ticks)
    note(shown, ticks: ticks)
    hasResults = true
    return shown
  }

  /// The ticks of times that come from `showing`; nil for any other values.
  func result(_ values: Vector) -> Vector? { hasResults ? ticks(of: values) : nil }
}
