import WeirHost
import WeirRuntime
import WeirTables

/// Reads typed values of the dictionary `config` of a backtest or a simulator. A null counts as absent.
final class ConfigReader {
  private let dictionary: DictionaryObject

  init(_ dictionary: DictionaryObject) throws {
    guard dictionary.keyType.isLiteral else { throw KernelError.type("the keys of `config` must be strings") }
    self.dictionary = dictionary
  }

  func value(_ key: String) throws -> Cell? {
    guard let value = try dictionary.value(.string(key)), !value.isNull else { return nil }
    return value
  }

  func require(_ keys: [String]) throws {
    for key in keys {
      guard let _ = try value(key) else { throw KernelError.arguments("`config` must have the key `\(key)`") }
    }
  }

  @inline(never)
  func number(_ key: String, in range: ClosedRange<Double>) throws -> Double? {
    guard let value = try value(key) else { return nil }
    let type = value.elementType
    guard value.isScalar, type.isNumeric || type.isDecimal || type == .bool, range.contains(try value.asDouble()) else {
      throw wrong(key, value, "a number from \(Int(range.lowerBound)) to \(Int(range.upperBound))")
    }
    return try value.asDouble()
  }

  @inline(never)
  func flag(_ key: String, default fallback: Bool = false) throws -> Bool {
    try number(key, in: 0...1).map { $0 != 0 } ?? fallback
  }

  func text(_ key: String) throws -> String? {
    guard let value = try value(key) else { return nil }
    guard let text = value.stringValue else { throw wrong(key, value, "a string") }
    return text
  }

  func day(_ key: String) throws -> Int64 {
    let value = try value(key) ?? .void
    guard value.isScalar, value.elementType.hasDate else { throw wrong(key, value, "a DATE") }
    return try value.cast(to: .date).rawInteger
  }

  /// Nil also for a table without rows.
  func table(_ key: String) throws -> TableSnapshot? {
    guard let value = try value(key) else { return nil }
    guard let rows = value.table?.snapshot else { throw wrong(key, value, "a table") }
    return rows.rowCount > 0 ? rows : nil
  }

  /// Reads the keys that decide how orders meet snapshots.
  func readBookRules(into rules: inout MarketRules) throws {
    rules.bookRatio = try number("orderBookMatchingRatio", in: 0...1e9) ?? 1
    rules.volumeRatio = try number("matchingRatio", in: 0...1) ?? min(rules.bookRatio, 1)
    rules.depth = Int(try number("depth", in: 1...50) ?? 10)
    rules.latencyMilliseconds = Int64(try number("latency", in: -1...1e12) ?? 0)
    rules.hasCommonClock = try flag("mutualTrigger")
    rules.confirmsAtOnce = try flag("immediateOrderConfirmation")
    rules.cancelsAtOnce = try flag("immediateCancel")
    guard try number("outputQueuePosition", in: 0...2) ?? 0 == 0 else {
      throw KernelError.unsupported("`outputQueuePosition` of `config` is not built")
    }
  }

  private func wrong(_ key: String, _ value: borrowing Cell, _ expected: String) -> KernelError {
    .value("`\(key)` of `config` must be \(expected), got \(ValueDescription.short(value))")
  }
}

extension ElementType {
  /// Whether its values are days, or times on a day.
  var hasDate: Bool { [.date, .dateHour, .datetime, .timestamp, .nanotimestamp].contains(self) }
}
