import WeirHost

extension SessionContext {
  /// The zone of `now`, `today`, `localtime` and `gmtime`.
  package var localZone: TimeZone { clientZone ?? host.clock.localZone }

  /// The local time that `now` and `today` return, in nanoseconds.
  package var localTime: Int64 { fixedTime ?? host.clock.localNanoseconds(in: clientZone) }

  /// Makes the zone of another process the local one.
  /// - Parameter setting: the value of `TZ` in that process.
  package func useClientZone(_ setting: String) throws {
    guard setting != SystemProcess.environment("TZ") else { return }
    guard let zone = TimeZone.described(by: setting, on: host.disk) else {
      throw KernelError.value("the time zone `\(setting)` of the client is not known on this machine")
    }
    clientZone = zone
  }
}
