import WeirAnalytics
import WeirRuntime
import WeirSyntax
import WeirTables

extension DataType {
  /// The type of `k->'b'`. A value is the letter of its `MemberKind`, and then its text.
  static let jsonMember = DataType(.json, length: lengthMax)
}

/// The kinds of the values in a JSON tag, in the order in which they sort.
private enum MemberKind: String {
  case null = "0"
  case bool = "1"
  case number = "2"
  case string = "3"

  func value(_ text: String) -> Scalar { .text(rawValue + text) }
}

extension Scalar {
  /// The parts of a value of `DataType.jsonMember`; nil for null.
  fileprivate var member: (kind: MemberKind, text: String)? {
    guard let bytes = letters?.utf8, let kind = MemberKind(rawValue: String(decoding: bytes.prefix(1), as: UTF8.self))
    else { return nil }
    return (kind, String(decoding: bytes.dropFirst(), as: UTF8.self))
  }
}

extension VectorExpression {
  /// `k->'b'`: a member of a JSON tag; null where there is none.
  static func jsonMember(_ name: String, of operand: VectorExpression) -> VectorExpression {
    .scalars([operand], .jsonMember) { values in
      switch try member(name, of: values[0]) {
      case nil: .null
      case .null: MemberKind.null.value("")
      case .string(let text): MemberKind.string.value(text)
      case .number(let digits): MemberKind.number.value(digits)
      case .bool(let value): MemberKind.bool.value(String(value))
      case .array, .object: throw KernelError.unsupported("`\(name)` is a list or object: only plain members are read")
      }
    }
  }

  /// `k contains 'b'`
  static func hasJSONMember(_ name: String, _ operand: VectorExpression) -> VectorExpression {
    .scalars([operand], .bool) { values in
      values[0].isNull ? .null : .integer(try member(name, of: values[0]) == nil ? 0 : 1)
    }
  }

  /// The first member with a name, as in TDengine.
  private static func member(_ name: String, of value: Scalar) throws -> JSONValue? {
    guard case .text(let text) = value, !text.isEmpty, case .object(let members) = try JSONParser.document(text)
    else { return nil }
    return members.first { $0.name == name }?.value
  }

  /// A member as its text; any other expression itself.
  var plain: VectorExpression { memberTexts { $0 != .null } }

  /// A member as JSON, as TDengine sends it: a string in quotes, a number with nine decimal places.
  var document: VectorExpression {
    .scalars([self], .text) { values in
      guard let (kind, text) = values[0].member else { return .null }
      switch kind {
      case .null: return .text("null")
      case .bool: return .text(text)
      case .number: return .text(Double(text).flatMap { $0.isFinite ? NumberText.fixed($0, digits: 9) : nil } ?? text)
      case .string: return .text(JSONDisplay.string(text))
      }
    }
  }

  /// A member as its text where it is a string; any other expression itself.
  var onlyStrings: VectorExpression { memberTexts { $0 == .string } }

  private func memberTexts(of isWanted: @escaping (MemberKind) -> Bool) -> VectorExpression {
    guard type == .jsonMember else { return self }
    return .scalars([self], .text) { $0[0].member.flatMap { isWanted($0.kind) ? .text($0.text) : nil } ?? .null }
  }

  /// The keys by which members sort: kind, number, text.
  static func sortKeys(ofMembers values: Vector) throws -> [Vector] {
    let (members, batch) = (column(0, .jsonMember), RowBatch([values], count: values.count, now: 0))
    let kinds = integers([members], .bigint) { Int64($0.text(0)[0]) }
    let numbers = scalars([members], .double) { values in
      values[0].member.flatMap { $0.kind == .number ? Double($0.text) : nil }.map { .real($0) } ?? .null
    }
    return [try kinds.values(batch), try numbers.values(batch), values]
  }

  /// A comparison with a member. It is null for values of different kinds; a written `null` is that of JSON.
  static func jsonComparison(
    _ operation: BinaryOperator, _ left: VectorExpression, _ right: VectorExpression
  ) -> VectorExpression {
    .scalars([left.asMember, right.asMember], .bool) { values in
      guard let first = values[0].member, let second = values[1].member, first.kind == second.kind else { return .null }
      let holds =
        first.kind == .number
        ? operation.holds(Double(first.text) ?? 0, Double(second.text) ?? 0)
        : operation.holds(ByteKey(first.text), ByteKey(second.text))
      return .integer(holds ? 1 : 0)
    }
  }

  private var asMember: VectorExpression {
    guard type != .jsonMember else { return self }
    guard !isNull else { return .constant(MemberKind.null.value(""), .jsonMember) }
    return .scalars([self], .jsonMember) { [form = type.form] values in
      if let text = values[0].letters { return MemberKind.string.value(text) }
      guard let number = values[0].number else { return .null }
      return form == .boolean ? MemberKind.bool.value(String(number != 0)) : MemberKind.number.value(String(number))
    }
  }
}

extension FunctionDefinition {
  /// `k->'b'` and `t.k->'b'`, which the parser reads as a function of `k` or `t.k`.
  var jsonMember: (table: String?, column: Identifier, member: String)? {
    guard parameters.count == 1, case .expression(let body) = body, case .constant(.string(let literal)) = body.kind
    else { return nil }
    let (name, words) = (parameters[0].name, parameters[0].name.text.split(separator: ".").map(String.init))
    return words.count == 2
      ? (words[0], Identifier(words[1], span: name.span), literal.text) : (nil, name, literal.text)
  }
}
