import WeirLog
import WeirRuntime
import WeirStorage
import WeirTables

/// Everything from which a stream is bound again without running script code.
struct StreamDefinition: SavedState {
  let number: Int
  let stream: SavedStream
  private let values: [String: [UInt8]]
  private let columns: [SeriesColumn]?
  /// The location of the definition in its file, for errors.
  private var place = FilePlace("")

  /// - Throws: `.unsupported` when binding the stream gave a value that cannot be stored.
  init(_ stream: SeriesStream) throws {
    (number, self.stream, columns) = (stream.number, SavedStream(stream), stream.bindings.columns)
    values = try stream.bindings.values.mapValues { value in try value.map { try SavedValue.encode($0.cell) } ?? [] }
  }

  func bindings() throws -> BindingResults {
    let results = BindingResults()
    results.columns = columns
    results.values = try values.mapValues { bytes in
      guard bytes.count >= SavedValue.headerBytes else { return nil }
      let (header, body) = (Array(bytes[..<SavedValue.headerBytes]), Array(bytes[SavedValue.headerBytes...]))
      return EmbeddedValue(try SavedValue.decode(header: header, body: body, in: place.path, at: place.offset))
    }
    return results
  }

  func save(_ encoder: inout ByteEncoder) {
    encoder.add(UInt64(number))
    stream.save(&encoder)
    encoder.add(stream.definition.rules)
    encoder.add(UInt64(values.count))
    for (key, bytes) in values.sorted(by: { $0.key < $1.key }) {
      encoder.add(key)
      encoder.add(counted: bytes)
    }
    encoder.add(isTrue: columns != nil)
    if let columns { encoder.add(columns.map(ResultColumn.init)) }
  }

  init(saved decoder: inout ByteDecoder) throws {
    place = decoder.next
    number = try decoder.count()
    var stream = try SavedStream(saved: &decoder)
    stream.definition.rules = try decoder.number()
    self.stream = stream
    var values: [String: [UInt8]] = [:]
    for _ in 0..<(try decoder.count()) {
      let key = try decoder.text()
      values[key] = try decoder.countedBytes()
    }
    self.values = values
    columns = try decoder.truth() ? decoder.states(ResultColumn.self).map(\.column) : nil
  }
}

/// A column of a query's result, which may have a type that no table can declare.
private struct ResultColumn: SavedState {
  let column: SeriesColumn

  init(_ column: SeriesColumn) { self.column = column }

  private static let plainKinds: [DataType.Kind] = [
    .timestamp, .bool, .float, .double, .varchar, .nchar, .json, .varbinary, .geometry,
  ]

  func save(_ encoder: inout ByteEncoder) {
    encoder.add(column.name)
    encoder.add(UInt64(column.type.length))
    let (family, detail): (UInt8, Int) =
      switch column.type.kind {
      case .decimal(let scale): (1, scale)
      case .integer(let bytes, let isSigned): (isSigned ? 2 : 3, bytes)
      case .session(let element): (4, Int(element.rawValue))
      default: (0, Self.plainKinds.firstIndex(of: column.type.kind) ?? 0)
      }
    encoder.add(family)
    encoder.add(UInt8(detail))
  }

  init(saved decoder: inout ByteDecoder) throws {
    let place = decoder.next
    let (name, length) = (try decoder.text(), try decoder.count())
    let (family, detail) = (try decoder.number(UInt8.self), Int(try decoder.number(UInt8.self)))
    let kind: DataType.Kind? =
      switch family {
      case 0: Self.plainKinds.indices.contains(detail) ? Self.plainKinds[detail] : nil
      case 1: .decimal(scale: detail)
      case 2, 3: .integer(bytes: detail, isSigned: family == 2)
      case 4: ElementType(rawValue: .init(detail)).map { .session($0) }
      default: nil
      }
    guard let kind else { throw place.damaged("there is no such type") }
    column = SeriesColumn(name: name, type: DataType(kind, length: length))
  }
}
