import WeirHost
import WeirRuntime
import WeirSyntax

extension StatementRun {
  /// The zone of `set timezone`: a name of the zone database, `Z`, or an offset of whole hours.
  ///
  /// An offset has the sign of POSIX, as in TDengine: `UTC-8` and `-08:00` lie east of Greenwich. It becomes the zone
  /// `Etc/GMT-8`, because a stored stream finds its zone again by the name.
  func zone(named written: Identifier) throws -> TimeZone {
    var name = written.text
    if let seconds = StatementRun.offsetSeconds(name) {
      guard seconds % 3600 == 0 else {
        throw ScriptError(
          .value, "a fixed offset has whole hours", at: written.span, hint: "write a name such as 'Asia/Kolkata'")
      }
      name = seconds == 0 ? "UTC" : "Etc/GMT\(seconds > 0 ? "+" : "")\(seconds / 3600)"
    }
    guard let zone = try TimeZone.named(name, on: session.host.disk) else {
      throw ScriptError(
        .value, "there is no time zone `\(written.text)`", at: written.span,
        hint: "write a name such as 'Asia/Shanghai', or an offset from 'UTC-14' to 'UTC+12'")
    }
    return zone
  }

  private static func offsetSeconds(_ text: String) -> Int64? {
    guard text.lowercased().hasPrefix("utc") else { return SeriesClock.offsetSeconds(text) }
    let offset = text.dropFirst(3)
    let digits = offset.drop { $0 == "+" || $0 == "-" }
    let padding = digits.prefix { $0 != ":" }.count < 2 ? "0" : ""
    return offset.isEmpty ? 0 : SeriesClock.offsetSeconds((offset.first == "-" ? "-" : "+") + padding + digits)
  }
}
