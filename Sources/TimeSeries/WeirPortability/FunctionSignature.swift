import WeirSeries

/// The types that TDengine's functions take and give. Weir converts other arguments.
/// - Source: the table of built-in functions in TDengine 3.3.5, `source/libs/function/src/builtins.c`.
enum FunctionSignature {
  struct Types: OptionSet {
    let rawValue: Int

    static let integer = Types(rawValue: 1)
    static let fraction = Types(rawValue: 2)
    static let bool = Types(rawValue: 4)
    static let timestamp = Types(rawValue: 8)
    static let string = Types(rawValue: 16)
    static let bytes = Types(rawValue: 32)
    static let number: Types = [.integer, .fraction]
    static let moment: Types = [.integer, .timestamp, .string]
    static let any = Types(rawValue: 63)
  }

  /// The types of the parameters by function. The last one stands for all further parameters.
  static let parameters: [String: [Types]] = byName([
    (numeric + " abs ceil floor round sign truncate trunc sum csum top bottom mavg leastsquares percentile", [.number]),
    ("apercentile", [.number, .any]),
    ("histogram", [.number, .string, .string, .integer]),
    ("statecount stateduration", [.number, .string, .number]),
    ("interp", [[.number, .bool], .any]),
    ("min max", [[.number, .string, .bytes]]),
    ("spread", [[.number, .timestamp]]),
    ("elapsed", [.timestamp, .integer]),
    ("diff", [[.number, .timestamp, .bool], .integer]),
    ("sample tail", [.any, .integer]),
    ("length", [[.string, .bytes]]),
    ("char_length concat concat_ws lower upper ltrim rtrim ascii replace md5 to_json", [.string]),
    ("substr substring repeat", [.string, .integer]),
    ("substring_index", [.string, .string, .integer]),
    ("to_iso8601", [[.integer, .timestamp], .string]),
    ("to_unixtimestamp", [.string, .integer]),
    ("to_char", [.timestamp, .string]),
    ("to_timestamp", [.string]),
    ("timetruncate", [.moment, .any]),
    ("timediff", [.moment, .moment, .any]),
    ("weekday dayofweek weekofyear week", [.moment, .integer]),
    ("rand", [.integer]),
    ("st_geomfromtext", [.string]),
    ("st_astext st_intersects st_equals st_touches st_covers st_contains st_containsproperly", [.bytes]),
  ])

  /// The functions of numbers that give a DOUBLE.
  private static let numeric =
    "avg stddev stddev_pop var_pop twa irate derivative log pow sqrt sin cos tan asin acos atan exp ln mod degrees radians"

  private static let results: [String: DataType] = byName([
    (numeric + " spread elapsed percentile apercentile", .double),
    ("count hyperloglog length char_length ascii timediff", .bigint),
    ("concat concat_ws lower upper ltrim rtrim substr to_iso8601 to_char timezone", .text),
    ("now today timetruncate to_timestamp", .timestamp),
  ])

  /// Nil when it is not known.
  static func resultType(of function: String, argument: () -> DataType?) -> DataType? {
    let keepsType = selectors.contains(function) || ["abs", "ceil", "floor", "round", "sum"].contains(function)
    return keepsType ? argument() : results[function]
  }

  /// The aggregates that choose rows, so that plain columns may stand beside one of them.
  static let selectors: Set = ["min", "max", "first", "last", "last_row", "top", "bottom", "mode", "sample"]
  /// The functions that need the order of time, or two passes.
  static let alongTime: Set = [
    "first", "last", "last_row", "diff", "csum", "mavg", "derivative", "irate", "twa", "elapsed", "interp",
    "statecount", "stateduration", "tail", "unique", "leastsquares", "percentile",
  ]
  /// The aggregates that give several rows.
  static let multiRow: Set = ["top", "bottom", "sample", "histogram"]

  private static func byName<Value>(_ rows: [(names: String, value: Value)]) -> [String: Value] {
    var table: [String: Value] = [:]
    for row in rows { for name in row.names.split(separator: " ") { table[String(name)] = row.value } }
    return table
  }
}

extension FunctionSignature.Types {
  init(_ type: DataType) {
    switch type.kind {
    case .integer: self = .integer
    case .float, .double, .decimal: self = .fraction
    case .bool: self = .bool
    case .timestamp: self = .timestamp
    case .varchar, .nchar: self = .string
    case .varbinary, .geometry: self = .bytes
    case .json, .session: self = .any
    }
  }
}
