import WeirHost
import WeirStorage
import WeirTables

extension SessionContext {
  /// The zone of `localtime` and `gmtime`.
  package var localZone: TimeZone { clientZone ?? zone.zoneOfConversions(host.clock) }

  /// The local time that `now` and `today` return, in nanoseconds.
  package var localTime: Int64 {
    fixedTime
      ?? WriteRound.noting(.now, number: host.clock.localNanoseconds(in: clientZone ?? zone.zoneOfClock(host.clock)))
  }

  /// The zone in which time-series tables take and show times.
  package var seriesZone: TimeZone { zone.current ?? host.clock.localZone }

  /// Gives a session without a zone that of `TZ`, because it uses a table or a feed that has instants.
  @discardableResult
  package func adoptLocalZone() -> TimeZone { zone.adopt(host.clock.localZone) }

  /// Makes the zone of another process the local one.
  /// - Parameter settings: values of `TZ` for that zone. The first one counts that this machine knows.
  package func useClientZone(_ settings: [String]) throws {
    guard let first = settings.first, first != SystemProcess.environment("TZ") else { return }
    clientZone = try settings.compactMap { try TimeZone.described(by: $0, on: host.disk) }.first
    if clientZone == nil { throw KernelError.value("the time zone `\(first)` of the client is not known here") }
  }
}

extension Site {
  package func makeZone(_ state: SessionZone.State) -> SessionZone {
    SessionZone(state) { [weak self] in self?.notifyOnce([$0]) }
  }
}
