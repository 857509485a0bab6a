import WeirAnalytics
import WeirTables

extension SeriesFunctions {
  /// From a position that counts from 1, or from the end when it is negative.
  static func substring(_ arguments: [VectorExpression], _ clock: SeriesClock) -> VectorExpression {
    let numbers = arguments.dropFirst().map { $0.converted(to: .bigint, clock) }
    return .scalars([arguments[0].converted(to: .text, clock)] + numbers, .text) { values in
      guard case .text(let text) = values[0], case .integer(let position) = values[1] else { return .null }
      let letters = Array(text.unicodeScalars)
      var length = letters.count
      if values.count == 3 {
        guard case .integer(let given) = values[2] else { return .null }
        length = max(0, min(Int(clamping: given), letters.count))
      }
      let start = position < 0 ? max(0, letters.count + Int(clamping: position)) : Int(clamping: position) - 1
      guard start >= 0, start < letters.count else { return .text("") }
      return .text(String(String.UnicodeScalarView(letters[start..<min(letters.count, start + length)])))
    }
  }

  /// `substring_index`, `replace` and `repeat`.
  static func textFunction(
    _ name: String, _ arguments: [VectorExpression], _ clock: SeriesClock
  ) -> VectorExpression {
    let isText = [true, name != "repeat", name == "replace"]
    let operands = zip(arguments, isText).map { $0.converted(to: $1 ? .text : .bigint, clock) }
    return .scalars(operands, .text) { values in
      guard let text = values[0].letters, !values.contains(.null) else { return .null }
      switch name {
      case "repeat":
        let count = max(0, values[1].tick)
        guard Int64(text.utf8.count) * min(count, Int64(DataType.lengthMax) + 1) <= DataType.lengthMax else {
          throw KernelError.range("`repeat` gives texts of up to \(DataType.lengthMax) letters")
        }
        return .text(text.isEmpty ? "" : String(repeating: text, count: Int(count)))
      case "replace":
        let (old, new) = (values[1].letters ?? "", values[2].letters ?? "")
        return .text(old.isEmpty ? text : text.parts(between: old).joined(separator: new))
      default:
        let delimiter = values[1].letters ?? ""
        let count = Int(clamping: values[2].tick)
        guard !delimiter.isEmpty else { return .text("") }
        guard count < 0 else { return .text(text.parts(between: delimiter).prefix(count).joined(separator: delimiter)) }
        // Delimiters are looked for from the end.
        let parts = text.turnedRound.parts(between: delimiter.turnedRound).prefix(Int(clamping: count.magnitude))
        return .text(parts.joined(separator: delimiter.turnedRound).turnedRound)
      }
    }
  }
}

extension SeriesFunctions {
  /// `char(77, 256 * 77)`: the bytes of each number, the highest first. Null is passed over.
  static func letters(_ arguments: [VectorExpression], _ clock: SeriesClock) -> VectorExpression {
    .scalars(arguments.map { $0.converted(to: .bigint, clock) }, .text) { values in
      let bytes = values.filter { !$0.isNull }.flatMap { value -> [UInt8] in
        let number = UInt32(truncatingIfNeeded: value.tick)
        let length = max(1, (32 - number.leadingZeroBitCount + 7) / 8)
        return (0..<length).reversed().map { UInt8(truncatingIfNeeded: number >> ($0 * 8)) }
      }
      return .text(String(decoding: bytes, as: UTF8.self))
    }
  }

  /// `regexp_extract(text, pattern[, group])`: what a group of a regular expression matches; 0 is the whole match.
  static func extracted(_ arguments: [VectorExpression], _ clock: SeriesClock) throws -> VectorExpression {
    guard arguments[1].isConstant, let pattern = try arguments[1].scalar(now: 0).letters else {
      throw KernelError.type("`regexp_extract` takes a text as pattern")
    }
    let group = try arguments.count == 3 ? arguments[2].scalar(now: 0) : .integer(1)
    guard group.isNull || (0...512).contains(group.tick) else {
      throw KernelError.range("a group of `regexp_extract` has a number of 0 to 512")
    }
    try RegexMatcher.validate(pattern)
    return .scalars([arguments[0].converted(to: .text, clock)], .text) { values in
      guard var text = values[0].letters, !group.isNull else { return .null }
      return try text.withUTF8 { bytes in
        let matcher = try RegexMatcher.take(pattern)
        defer { matcher.giveBack() }
        guard let match = try matcher.firstMatch(in: bytes, from: 0),
          let range = try matcher.group(Int(group.tick), of: match, in: bytes)
        else { return .null }
        return .text(String(decoding: bytes[range], as: UTF8.self))
      }
    }
  }
}

extension Scalar {
  /// The text; nil for any other value.
  var letters: String? { if case .text(let text) = self { text } else { nil } }
}

extension String {
  /// The letters from the last to the first.
  fileprivate var turnedRound: String { String(String.UnicodeScalarView(unicodeScalars.reversed())) }

  /// The parts of a text that a separator, which is not empty, stands between.
  func parts(between separator: String) -> [String] {
    let (letters, wanted) = (Array(utf8), Array(separator.utf8))
    var parts: [String] = []
    var (start, index) = (0, 0)
    while index + wanted.count <= letters.count {
      if letters[index..<index + wanted.count].elementsEqual(wanted) {
        parts.append(String(decoding: letters[start..<index], as: UTF8.self))
        index += wanted.count
        start = index
      } else {
        index += 1
      }
    }
    return parts + [String(decoding: letters[start...], as: UTF8.self)]
  }
}
