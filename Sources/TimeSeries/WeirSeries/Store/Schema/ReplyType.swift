/// The type that a TDengine server gives a computed column, where Weir computes with another one.
///
/// It changes only the reply on TDengine's port. Scripts, targets, views and topics have the type of `DataType.kind`.
enum ReplyType: UInt8 {
  case nchar, double, tinyint, smallint, int, tinyintUnsigned, bigintUnsigned

  var kind: DataType.Kind {
    switch self {
    case .nchar: .nchar
    case .double: .double
    case .tinyint: .integer(bytes: 1, isSigned: true)
    case .smallint: .integer(bytes: 2, isSigned: true)
    case .int: .integer(bytes: 4, isSigned: true)
    case .tinyintUnsigned: .integer(bytes: 1, isSigned: false)
    case .bigintUnsigned: .integer(bytes: 8, isSigned: false)
    }
  }
}

extension DataType {
  /// The type that a client is told.
  var replied: DataType {
    guard let reply else { return self }
    return DataType(reply.kind, length: reply == .nchar ? length : 0)
  }
}
