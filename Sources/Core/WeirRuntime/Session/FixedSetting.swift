/// A setting of DolphinDB that changes results, and that Weir does not follow. The warnings about a configuration and
/// the list in `docs/limits.md` derive from `all`.
///
/// - Source: DolphinDB's manual, "Configuration": the pages on functions and on standalone mode.
package struct FixedSetting: Sendable {
  package let name: String
  /// The value that describes Weir's behaviour; nil for a setting that names files which Weir does not read.
  package let value: Bool?

  private init(_ name: String, _ value: Bool? = nil) {
    self.name = name
    self.value = value
  }

  package static let all = [
    Self("appendTupleAsAWhole", true),
    Self("autoConversionToColumnarTuple", true), Self("ignoreSpecialCharacterInPartitionId", false),
    Self("keepTupleInRowFunction", true), Self("logicOrIgnoreNull", true),
    Self("movingIndexedObjectByIndexedLabel", true), Self("parseDecimalAsFloatingNumber", true),
    Self("processVectorFunctionOverTupleByRow", true), Self("removeSpecialCharInColumnName", false),
    Self("init"), Self("jiebaDictDir"), Self("postStart"), Self("preloadModules"), Self("startup"),
  ]

  /// The warning for a line `name=text`; nil when Weir does what the line asks for, or the name is not in `all`.
  /// - Parameter name: may begin with the alias of a node and a dot.
  static func warning(_ name: String, _ text: String) -> String? {
    let plainName = name.split(separator: ".").last ?? ""
    guard let setting = all.first(where: { $0.name == plainName }), !text.isEmpty else { return nil }
    guard let value = setting.value else { return "`\(name)` has no effect: Weir does not load `\(text)`" }
    guard Configuration.flag(text) != value else { return nil }
    return "`\(name)=\(text)` has no effect: results are those of `\(setting.name)=\(value)`"
  }
}
