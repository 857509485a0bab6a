import WeirHost

extension SessionContext {
  /// The zone of `now`, `today`, `localtime` and `gmtime`.
  package var localZone: TimeZone { clientZone ?? host.clock.localZone }

  /// The local time that `now` and `today` return, in nanoseconds.
  package var localTime: Int64 { fixedTime ?? host.clock.localNanoseconds(in: clientZone) }

  /// Makes the zone of another process the local one.
  /// - Parameter settings: values of `TZ` for that zone. The first one counts that this machine knows.
  package func useClientZone(_ settings: [String]) throws {
    guard let first = settings.first, first != SystemProcess.environment("TZ") else { return }
    clientZone = settings.compactMap { TimeZone.described(by: $0, on: host.disk) }.first
    if clientZone == nil { throw KernelError.value("the time zone `\(first)` of the client is not known here") }
  }
}
