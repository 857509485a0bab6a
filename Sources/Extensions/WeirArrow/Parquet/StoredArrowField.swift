/// The facts about a column that Parquet has no place for. pyarrow, pandas and Polars store them under the key
/// `ARROW:schema`, as an Arrow IPC message; DuckDB does not read it.
struct StoredArrowField {
  var zone: String?
  /// `s`, `m`, `u` or `n` for a duration.
  var durationUnit: String?
  var isDictionary = false
  /// The fields of a struct, or the element of a list.
  var children: [StoredArrowField] = []

  static let key = "ARROW:schema"

  /// The fields of a message; none when it is damaged, since the file can be read without it.
  /// - Source: `Message.fbs` and `Schema.fbs` of the Arrow format, which number the members and the types.
  static func fields(ofMessage message: [UInt8]) -> [StoredArrowField] {
    let buffer = FlatBuffer(bytes: message.dropFirst(message.starts(with: [255, 255, 255, 255]) ? 8 : 4))
    guard let root = buffer.target(of: 0), let schema = buffer.object(2, of: root) else { return [] }
    // Offsets of a damaged message may lead to one field again and again.
    var budget = message.count
    return fields(buffer.object(1, of: schema), in: buffer, level: 0, &budget)
  }

  private static let levelsMax = 32

  private static func fields(_ list: Int?, in buffer: FlatBuffer, level: Int, _ budget: inout Int) -> [Self] {
    guard let list, let count = buffer.number(at: list, width: 4), count < budget, level < levelsMax else { return [] }
    budget -= count
    return (0..<count).compactMap { index in
      guard let position = buffer.target(of: list + 4 + 4 * index) else { return nil }
      var field = StoredArrowField(at: position, in: buffer)
      field.children = fields(buffer.object(5, of: position), in: buffer, level: level + 1, &budget)
      return field
    }
  }

  private init(at field: Int, in buffer: FlatBuffer) {
    let (timestamp, duration) = (10, 18)
    isDictionary = buffer.object(4, of: field) != nil
    guard let kind = buffer.scalar(2, of: field, width: 1),
      let type = buffer.object(3, of: field)
    else { return }
    if kind == timestamp { zone = buffer.object(1, of: type).flatMap(buffer.string) }
    if kind == duration {
      let unit = buffer.scalar(0, of: type, width: 2) ?? 1
      durationUnit = ["s", "m", "u", "n"].dropFirst(unit).first
    }
  }
}
