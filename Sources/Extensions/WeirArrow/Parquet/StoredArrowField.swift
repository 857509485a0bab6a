/// The facts about a column that Parquet has no place for. pyarrow, pandas and Polars store them under the key
/// `ARROW:schema`, as an Arrow IPC message. A damaged message states nothing, since the file can be read without it.
///
/// - Source: `Message.fbs` and `Schema.fbs` of the Arrow format, which number the members and the types.
struct StoredArrowField {
  private let buffer: FlatBuffer
  private let position: Int

  static let key: String = "ARROW:schema"

  static func fields(ofMessage message: [UInt8]) -> [StoredArrowField] {
    let buffer = FlatBuffer(bytes: message.dropFirst(message.starts(with: [255, 255, 255, 255]) ? 8 : 4))
    guard let root = buffer.target(of: 0), let schema = buffer.object(2, of: root) else { return [] }
    return StoredArrowField(buffer: buffer, position: schema).fields(member: 1)
  }

  /// The fields of a struct, or the element of a list.
  var children: [StoredArrowField] { fields(member: 5) }
  var isDictionary: Bool { buffer.object(4, of: position) != nil }
  /// Polars has such integers, which Arrow's format lacks.
  var isInt128: Bool { type(ifKind: 2).flatMap { buffer.scalar(0, of: $0, width: 4) } == 128 }
  var zone: String? { type(ifKind: 10).flatMap { buffer.object(1, of: $0) }.flatMap(buffer.string) }

  /// `s`, `m`, `u` or `n` for a duration.
  var durationUnit: String? {
    type(ifKind: 18).flatMap { ["s", "m", "u", "n"].dropFirst(buffer.scalar(0, of: $0, width: 2) ?? 1).first }
  }

  private func type(ifKind kind: Int) -> Int? {
    buffer.scalar(2, of: position, width: 1) == kind ? buffer.object(3, of: position) : nil
  }

  private func fields(member: Int) -> [StoredArrowField] {
    buffer.elements(member, of: position, width: 4).compactMap { element in
      buffer.target(of: element).map { StoredArrowField(buffer: buffer, position: $0) }
    }
  }
}
