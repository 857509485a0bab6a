// The rules by which a TDengine 3.3 server types its results, as far as they differ from those of Weir.
extension ReplyType {
  /// Returns nil for a function or aggregate whose result has the same type in both.
  init?(ofCall name: String, _ arguments: [DataType]) {
    let kinds: [DataType.Kind] = arguments.map(\.replied.kind)
    switch name {
    case "concat", "concat_ws":
      guard kinds.contains(.nchar) else { return nil }
      self = .nchar
    case "substr", "substring", "substring_index", "trim", "replace", "repeat":
      guard kinds.first == .nchar else { return nil }
      self = .nchar
    case "sum" where arguments.first?.reply == .double, "csum" where arguments.first?.reply == .double: self = .double
    case "sum", "csum":
      guard case .integer(_, isSigned: false) = kinds.first else { return nil }
      self = .bigintUnsigned
    case "ascii": self = .tinyintUnsigned
    case "server_status": self = .int
    default: return nil
    }
  }

  /// The type of `case`: NCHAR beside any string, and the widest of several signed integers.
  init?(ofChoiceAmong results: [VectorExpression]) {
    let kinds: [DataType.Kind] = results.filter { !$0.isNull }.map(\.type.replied.kind)
    let integers: [ReplyType] = [.tinyint, .smallint, .int]
    let ranks: [Int] = kinds.compactMap { kind in integers.firstIndex { $0.kind == kind } }
    if kinds.contains(.nchar) {
      self = .nchar
    } else if ranks.count == kinds.count, let widest = ranks.max() {
      self = integers[widest]
    } else {
      return nil
    }
  }
}

extension ExpressionBinder {
  /// Gives a type its `reply`, if a client's own statement is being bound and not a stream or view.
  func replying(_ type: DataType, as reply: ReplyType?) -> DataType {
    guard let reply, caller?.statementSession != nil, DeclaredColumns.isRecording else { return type }
    var own: DataType = type
    own.reply = reply
    return own
  }

  func replying(_ value: VectorExpression, as reply: ReplyType?) -> VectorExpression {
    var own: VectorExpression = value
    own.reply = replying(value.type, as: reply).reply
    return own
  }
}
