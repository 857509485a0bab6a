import WeirHost

// Source: taoserror.h, terror.c and parInsertSql.c of TDengine 3.3.5.
extension RestFailure {
  /// The code and the words that TDengine has for a cause, followed by Weir's explanation; nil if it has none.
  package init?(_ cause: ErrorCause, _ explanation: String) {
    guard let (code, words) = Self.entry(for: cause) else { return nil }
    self.init(code: code, explanation.hasPrefix(words) ? explanation : words + ": " + explanation)
  }

  private static func entry(for cause: ErrorCause) -> (code: Int, words: String)? {
    switch cause {
    case .missing(.database): (0x0388, "Database not exist")
    case .missing(.table): (0x2603, "Table does not exist")
    case .missing(.superTable): (0x0362, "STable not exist")
    case .missing(.column): (0x2602, "Invalid column name")
    case .missing(.tag): (0x260E, "Invalid tag name")
    case .missing(.stream): (0x03F1, "Stream not exist")
    case .missing(.topic): (0x03E1, "Topic not exist")
    case .missing(.view): (0x04A1, "view not exists in db")
    case .missing(.user): (0x0351, "Invalid user")
    case .missing(.function): (0x0374, "Func not exists")
    case .existing(.database): (0x0381, "Database already exists")
    case .existing(.table): (0x0603, "Table already exists")
    case .existing(.superTable): (0x0360, "STable already exists")
    case .existing(.column): (0x036B, "Column already exists")
    case .existing(.tag): (0x0369, "Tag already exists")
    case .existing(.stream): (0x03F0, "Stream already exists")
    case .existing(.topic): (0x03E0, "Topic already exists")
    case .existing(.view): (0x04A0, "view already exists in db")
    case .existing(.user): (0x0350, "User already exists")
    case .violated(.databaseInUse): (0x2616, "Database not specified")
    case .violated(.databaseOption): (0x2619, "Invalid database option")
    case .violated(.nameLength): (0x2617, "Invalid identifier name")
    case .violated(.distinctColumns): (0x263C, "Duplicated column names")
    case .violated(.firstColumn): (0x2641, "First column must be timestamp")
    case .violated(.columnCount): (0x263F, "Illegal number of columns")
    case .violated(.tagCount): (0x260D, "Tags number not matched")
    case .violated(.typeName): (syntax, "syntax error")
    case .violated(.typeLength): (0x2642, "Invalid column length for var length type")
    case .violated(.jsonColumn): (0x2652, "Only tag can be json type")
    case .violated(.singleJSONTag): (0x2633, "Only one tag if there is a json tag")
    case .violated(.keyPosition): (0x2678, "primary key must be second column")
    case .violated(.keyType): (0x2679, "primary key column must be of type int, uint, bigint, ubigint, and varchar")
    case .violated(.alteration): (0x2649, "Invalid alter table statement")
    case .violated(.keptTimestamp): (0x264A, "Primary timestamp column cannot be dropped")
    case .violated(.keptColumn): (0x2651, "No columns can be dropped")
    case .violated(.longerType): (0x264B, "Only varbinary/binary/nchar/geometry column length could be modified")
    case .violated(.unusedByStreams): (0x03F3, "Stream must be dropped first")
    case .violated(.ownSuperTable): (0x061D, "Table already exists in other stables")
    case .violated(.rowSyntax): (0x0216, "Syntax error in SQL")
    case .violated(.timestampColumn): (0x0200, "Primary timestamp column should not be null")
    case .violated(.timestampValue): (0x0216, "Primary timestamp column should not be null")
    case .violated(.timeRange), .refused("expired-row"), .refused("unix-seconds"):
      (0x060B, "Timestamp data out of range")
    case .violated(.valueLength): (0x2653, "Value too long for column/tag")
    case .violated(.deleteCondition): (0x2655, "The DELETE statement must only have a definite time window range")
    case .violated(.unambiguousColumn): (0x2604, "Column ambiguously defined")
    case .violated(.singleGroup): (0x260C, "Not a single-group group function")
    case .violated(.windowAggregate): (0x265E, "Not valid function in window")
    case .unfitValue(let type): (0x0216, valueWords(type, overflows: false))
    case .overflowingValue(let type): (0x0216, valueWords(type, overflows: true))
    case .noPrivilege: (noPrivilege, "Permission denied or target object not exist")
    case .diskFull: (0x012B, "Out of disk space")
    default: nil
    }
  }

  /// Such as `invalid int data` and `unsigned tinyint data overflow`.
  private static func valueWords(_ code: UInt8, overflows: Bool) -> String {
    let type: String = RestType(rawValue: .init(code))?.name.lowercased() ?? "column"
    let name: String = type.split(separator: " ").reversed().joined(separator: " ")
    if name == "timestamp" { return "invalid timestamp" }
    if name == "float" || name == "double" { return "illegal \(name) data" }
    return overflows && !name.hasSuffix("bigint") ? "\(name) data overflow" : "invalid \(name) data"
  }
}
