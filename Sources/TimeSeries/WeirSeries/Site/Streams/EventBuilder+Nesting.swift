import WeirRuntime
import WeirSyntax
import WeirTables

extension EventBuilder {
  private static let layerCounts = 2...8

  /// - Throws: `.value` for nested windows in which a row could belong to several outer windows, or in which later rows
  ///   decide whether it belongs to one.
  static func check(_ layers: [StreamEvent.Layer], over source: SeriesSource) throws {
    guard let first = layers.first else { return }
    guard layerCounts.contains(layers.count) else { throw refusal("there are 2 to 8 of them", first) }
    guard !source.hasSecondKey else { throw refusal("their table has no second column in the key", first) }
    var names: Set<String> = []
    for (index, layer) in layers.enumerated() {
      if case .period = layer.kind { throw refusal("`period` is none of them", layer) }
      if let name = layer.name, !names.insert(name.text.lowercased()).inserted {
        throw refusal("`\(name.text)` is the name of two", layer)
      }
      guard index < layers.count - 1 else { return }
      guard layer.name != nil else { throw refusal("an outer window needs `as` and a name", layer) }
      if case .window(_, .some) = layer.kind { throw refusal("an outer window has no `true_for`", layer) }
    }
  }

  static func check(outer rule: WindowRule, of layer: StreamEvent.Layer) throws {
    switch rule {
    case .interval(let rule) where rule.step.ticks < rule.length.ticks || rule.step.months < rule.length.months:
      throw refusal("outer intervals do not overlap", layer)
    case .count(let size, let step) where step < size: throw refusal("outer count windows do not overlap", layer)
    case .state(let rule) where rule.side != .previous || !rule.zeroth.isEmpty:
      throw refusal("an outer `state_window` needs `extend(1)`, and has no `zeroth_state`", layer)
    default: return
    }
  }

  private static func refusal(_ rule: String, _ layer: StreamEvent.Layer) -> ScriptError {
    ScriptError(.value, "Invalid nested windows: \(rule)", at: layer.span)
  }
}
