import WeirAnalytics
import WeirHost
import WeirTables

/// One entry of a job's `transformer` list. Positions and lengths count UTF-16 units, as Java's strings do.
///
/// Source: DataX's `transformer/doc/transformer.md`.
struct Transformer {
  private enum Action {
    case substring(start: Int, length: Int)
    case replace(start: Int, length: Int, with: [UInt16])
    case pad(isLeft: Bool, length: Int, with: [UInt16])
    case digest(isMD5: Bool, isUppercase: Bool)
    /// Drops the lines whose value has this relation to the operand.
    case filter(relation: String, operand: String)
  }

  enum Outcome {
    case keep, drop
    case replace(String)
    /// DataX counts the line as a dirty record, and leaves it out.
    case dirty(String)
  }

  let node: JobNode
  let column: Int
  private let action: Action

  private static let operandCounts = ["dx_substr": 2, "dx_replace": 3, "dx_pad": 3, "dx_digest": 2, "dx_filter": 2]
  private static let relations = ["like", "not like", ">", "<", "=", "==", "!=", ">=", "<="]
  private static let lengthMax: Int64 = 1 << 20

  /// - Throws: `UnknownPlugin`, `MissingParameter`, `BadParameter`
  init(_ node: JobNode, columnCount: Int) throws {
    self.node = node
    let name = try node.object()["name"].requiredText()
    guard let count = Self.operandCounts[name] else {
      let known = Self.operandCounts.keys.sorted().joined(separator: ", ")
      throw node["name"].error(.unknownPlugin, "the transformers are \(known), got '\(name)'")
    }
    let parameters = try node["parameter"].object()
    column = Int(try parameters["columnIndex"].required().integer(in: 0...Int64(columnCount - 1)) ?? 0)
    let operands = try parameters["paras"].required().list()
    guard operands.count == count else {
      throw parameters["paras"].error(.badParameter, "\(name) takes \(count) values, got \(operands.count)")
    }
    action = try Self.action(name, operands)
  }

  private static func action(_ name: String, _ operands: [JobNode]) throws -> Action {
    func number(_ index: Int) throws -> Int {
      Int(try operands[index].required().integer(in: 0...Int64(Int32.max)) ?? 0)
    }
    func text(_ index: Int) throws -> String { try operands[index].verbatim() ?? "" }
    func word(_ index: Int, _ words: [String]) throws -> String { try operands[index].required().word(among: words) }
    switch name {
    case "dx_substr": return .substring(start: try number(0), length: try number(1))
    case "dx_replace": return .replace(start: try number(0), length: try number(1), with: Array(try text(2).utf16))
    case "dx_pad":
      guard try !text(2).isEmpty else { throw operands[2].error(.emptyParameter, "it must not be empty") }
      let length = Int(try operands[1].required().integer(in: 0...lengthMax) ?? 0)
      return .pad(isLeft: try word(0, ["l", "r"]) == "l", length: length, with: Array(try text(2).utf16))
    case "dx_digest":
      return .digest(
        isMD5: try word(0, ["md5", "sha1"]) == "md5",
        isUppercase: try word(1, ["toUpperCase", "toLowerCase"]) == "toUpperCase")
    default:
      let (relation, operand) = (try word(0, relations), try text(1))
      guard !operand.isEmpty else { throw operands[1].error(.emptyParameter, "it must not be empty") }
      guard relation.hasSuffix("like") else { return .filter(relation: relation, operand: operand) }
      let pattern = try operands[1].reporting(as: .badParameter) { try ForeignPattern.translate(operand, from: .java) }
      return .filter(relation: relation, operand: pattern)
    }
  }

  var makesText: Bool { if case .filter = action { false } else { true } }

  var warnings: [DataxError] {
    node.unknownKeys(of: "the transformer", known: "name parameter")
      + node["parameter"].unknownKeys(of: "the transformer", known: "columnIndex paras")
  }

  /// - Parameter text: the value as DataX prints it; nil for a null.
  func outcome(for value: ColumnValue, text: String?) throws -> Outcome {
    switch action {
    case .substring(let start, let length): return Self.cut(text, at: start) { $0[start...].prefix(length) }
    case .replace(let start, let length, let new):
      return Self.cut(text, at: start) { $0[..<start] + new + $0[start...].dropFirst(length) }
    case .pad(let isLeft, let length, let pattern):
      let units = Array((text ?? "").utf16.prefix(length))
      let padding = (0..<length - units.count).map { pattern[$0 % pattern.count] }
      return .replace(String(decoding: isLeft ? padding + units : units + padding, as: UTF16.self))
    case .digest(let isMD5, let isUppercase):
      let digits = Self.digest(ForeignBytes.bytes(of: text ?? ""), isMD5: isMD5)
      try Interruption.check()
      return .replace(isUppercase ? digits.uppercased() : digits)
    case .filter(let relation, let operand): return try Self.filter(value, text, relation, operand)
    }
  }

  private static func cut(_ text: String?, at start: Int, _ body: ([UInt16]) -> ArraySlice<UInt16>) -> Outcome {
    guard let units = text.map({ Array($0.utf16) }) else { return .keep }
    guard start <= units.count else { return .dirty("the start \(start) is after the end of a value") }
    return .replace(String(decoding: body(units), as: UTF16.self))
  }

  private static func digest(_ bytes: [UInt8], isMD5: Bool) -> String {
    guard isMD5 else {
      return SecureHash.sha1.digest(bytes).map { String($0 >> 4, radix: 16) + String($0 & 15, radix: 16) }.joined()
    }
    var digest = MD5()
    digest.update(bytes)
    return WideText.format(digest.finish(), .int128)
  }

  private static func filter(
    _ value: ColumnValue, _ text: String?, _ relation: String, _ operand: String
  ) throws -> Outcome {
    if relation.hasSuffix("like") {
      let matches = try text.map { text in try RegexMatcher.with(operand) { try $0.occurs(in: text) } } ?? false
      return matches == (relation == "like") ? .drop : .keep
    }
    let isLess: Bool
    let isEqual: Bool
    switch value {
    case .null:
      guard ["=", "==", "!="].contains(relation) else { return .keep }
      (isLess, isEqual) = (false, operand.lowercased() == "null")
    case .integer(let number):
      guard let other = Int64(operand) else { return .dirty("an integer is compared with '\(operand)'") }
      (isLess, isEqual) = (number < other, number == other)
    case .double(let number):
      guard let other = Double(operand) else { return .dirty("a number is compared with '\(operand)'") }
      (isLess, isEqual) = (number < other, number == other)
    default:
      let units = (text ?? "").utf16
      (isLess, isEqual) = (units.lexicographicallyPrecedes(operand.utf16), units.elementsEqual(operand.utf16))
    }
    let holds =
      switch relation {
      case "<": isLess
      case "<=": isLess || isEqual
      case ">": !isLess && !isEqual
      case ">=": !isLess
      case "!=": !isEqual
      default: isEqual
      }
    return holds ? .drop : .keep
  }
}
