import WeirRuntime
import WeirTables

/// Numbers and truth values by their keys, as a dictionary of a script has given them.
struct GraphSettings {
  struct Key {
    let name: String
    let usual: Int
    let range: ClosedRange<Int>

    var isFlag: Bool { range == 0...1 }
  }

  private static let hour: Int = 3_600_000
  private static let year: Int = 365 * 24 * hour

  static let checkpointKeys: [Key] = [
    Key(name: "enable", usual: 1, range: 0...1),
    Key(name: "interval", usual: 10_000, range: 10_000...year),
    Key(name: "timeout", usual: 600_000, range: 1000...hour),
    Key(name: "alignedTimeout", usual: 600_000, range: 100...hour),
    Key(name: "minIntervalBetweenCkpt", usual: 0, range: 0...year),
    Key(name: "consecutiveFailures", usual: 3, range: 0...102_400),
    Key(name: "maxConcurrentCheckpoints", usual: 1, range: 1...102_400),
    Key(name: "maxRetainedCheckpoints", usual: 3, range: 1...1024),
  ]

  /// The options of one `submit`, which are not stored.
  static let lossKey: Key = Key(name: "allowNonRestoredState", usual: 0, range: 0...1)
  static let gapKey: Key = Key(name: "allowSourceGap", usual: 0, range: 0...1)

  /// The Raft group whose leader the graph has to follow; 0 keeps it on its node.
  static let groupKey: Key = Key(name: "raftGroup", usual: 0, range: 0...Int.max)

  static let subscriptionKeys: [Key] = [
    Key(name: "subscription.batchSize", usual: 0, range: 0...Int(Int32.max)),
    Key(name: "subscription.throttle", usual: 1, range: 0...100_000_000),
    Key(name: "subscription.timeTrigger", usual: 0, range: 0...1),
    Key(name: "subscription.sourceOffset", usual: -3, range: -3...Int.max),
    Key(name: "privateTable.cacheSize", usual: 1000, range: 0...Int.max),
  ]

  var given: [String: Int] = [:]

  subscript(name: String) -> Int {
    given[name] ?? (Self.checkpointKeys + Self.subscriptionKeys).first { $0.name == name }?.usual ?? 0
  }

  var hasCheckpoints: Bool { self["enable"] != 0 }
  /// The milliseconds from one checkpoint to the next; nil without checkpoints.
  var checkpointPause: Int? { hasCheckpoints ? max(self["interval"], self["minIntervalBetweenCkpt"]) : nil }

  /// Whether it has the values that other settings give for checkpoints.
  func hasCheckpointKeys(of other: GraphSettings) -> Bool {
    Self.checkpointKeys.allSatisfy { other.given[$0.name] == nil || other[$0.name] == self[$0.name] }
  }

  /// Adds the entries of a dictionary.
  /// - Throws: `.value` for an unknown key, or a value outside of its range.
  mutating func read(_ value: borrowing Cell, keys: [Key]) throws {
    guard let dictionary = value.dictionary else { throw KernelError.type("the settings must be a dictionary") }
    let names: Vector = try dictionary.keys
    let values: Vector = try dictionary.values
    for index in 0..<names.count {
      let name: String = names.text(at: index)
      guard let key = keys.first(where: { $0.name == name }) else {
        throw KernelError(
          .value, "there is no setting '\(name)'", hint: "the keys are " + keys.map(\.name).joined(separator: ", "))
      }
      let entry: Cell = values.cell(at: index)
      let isNumber: Bool =
        entry.isScalar && !entry.isNull && (entry.elementType.isNumeric || entry.elementType == .bool)
      guard isNumber, let number = Int(exactly: try entry.asDouble()), key.range.contains(number) else {
        let upper: String = key.range.upperBound == .max ? "on" : "to \(key.range.upperBound)"
        let allowed: String = key.isFlag ? "true or false" : "an integer from \(key.range.lowerBound) \(upper)"
        throw KernelError.value("the setting '\(name)' must be \(allowed), got \(ValueDescription.short(entry))")
      }
      given[name] = number
    }
  }
}
