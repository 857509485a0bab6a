import WeirHost
import WeirRuntime

/// The JSON that a stream sends. It is stored with the statement, so an old stream keeps its format.
enum NoticeFormat: String {
  /// The JSON of TDengine's server, with the members of `legacy` that do not collide with it.
  case tdengine
  /// The JSON of release 0.4.0, which followed the example in TDengine's manual.
  case legacy

  private static let settingName = "notifyFormat"

  /// The format of a stored stream. Earlier releases stored none.
  init(storedIn definition: JournalStatement) throws {
    let name = definition.setting(Self.settingName) ?? Self.legacy.rawValue
    guard let format = Self(rawValue: name) else {
      throw KernelError(.io, "the \(Self.settingName) `\(name)` was stored by a newer Weir")
    }
    self = format
  }

  func store(in definition: inout JournalStatement) throws { try definition.keep(setting: Self.settingName, rawValue) }

  /// The 32 hexadecimal digits of two words, as ids have them.
  static func hexDigits(_ high: UInt64, _ low: UInt64) -> String {
    [high, low].map { String((String(repeating: "0", count: 15) + String($0, radix: 16)).suffix(16)) }.joined()
  }
}
