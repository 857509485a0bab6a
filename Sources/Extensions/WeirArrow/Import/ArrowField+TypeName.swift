extension ArrowField {
  /// The name of the type as Arrow's libraries print it, such as `timestamp[ms]`. Rare types lack their parameters.
  var typeName: String {
    let own: String = Self.typeNames[format] ?? format
    if let values = dictionary.first { return "dictionary<values=\(values.typeName), indices=\(own)>" }
    let parts: [String] = format.split { $0 == ":" || $0 == "," }.map(String.init)
    let letter: Substring = format.dropFirst(2).prefix(1)
    let unit: String = letter == "s" ? "s" : "\(letter)s"
    let members: String = children.map { "\($0.name): \($0.typeName)" }.joined(separator: ", ")
    switch format.prefix(2) {
    case "ts": return "timestamp[\(unit)\(zone.map { ", tz=\($0)" } ?? "")]"
    case "tt": return "time\(unit == "s" || unit == "ms" ? 32 : 64)[\(unit)]"
    case "tD": return "duration[\(unit)]"
    case "d:" where parts.count == 4: return "decimal\(parts[3])(\(parts[1]), \(parts[2]))"
    case "w:": return "fixed_size_binary[\(format.dropFirst(2))]"
    case "+w": return "fixed_size_list<\(members)>[\(format.dropFirst(3))]"
    default: return children.isEmpty ? own : "\(own)<\(members)>"
    }
  }

  private static let typeNames: [String: String] = [
    "n": "null", "b": "bool", "c": "int8", "s": "int16", "i": "int32", "l": "int64", "C": "uint8", "S": "uint16",
    "I": "uint32", "L": "uint64", "e": "halffloat", "f": "float", "g": "double", "u": "string", "U": "large_string",
    "vu": "string_view", "z": "binary", "Z": "large_binary", "vz": "binary_view", "tdD": "date32[day]",
    "tdm": "date64[ms]", "ti": "interval", "+l": "list", "+L": "large_list", "+vl": "list_view", "+s": "struct",
    "+m": "map", "+u": "union", "+r": "run_end_encoded",
  ]
}
