import WeirHost
import WeirRuntime
import WeirTables

/// Decodes the objects of DolphinDB's protocol.
///
/// An error that is thrown leaves the input at an unknown position. A well-formed object that cannot become a value is
/// read to its end, and its error is kept in `refusal`, so that the connection stays usable.
package struct WireDecoder {
  /// Turns the text of a FUNCTIONDEF or CODE scalar into a value.
  package typealias Resolver = (_ type: ElementType, _ text: String) throws -> Cell

  package static let nestingMax = 64
  /// An estimate of the memory of a heap object without its elements.
  static let objectBytes = 256

  var reader: WireReader
  private let resolve: Resolver
  private var depth = 0
  /// Whether `reader` reads the inside of a compressed vector.
  var isExpanding = false
  /// Whether a handle becomes its text, as in an answer. In a request it is refused.
  var takesHandles = false
  /// The deepest nesting that is read.
  var depthMax = WireDecoder.nestingMax
  /// The dictionaries of SYMBOL vectors by id, and their codes by the indices on the wire.
  var symbolBases: [Int32: (dictionary: SymbolDictionary, codes: [Int32])] = [:]
  /// The first error of a well-formed object.
  package private(set) var refusal: (any Error)?

  package init(_ reader: WireReader, resolve: @escaping Resolver) { (self.reader, self.resolve) = (reader, resolve) }

  /// The function of a name, or the metacode of a text, in a session.
  package static func resolve(_ type: ElementType, _ text: String, in session: SessionContext) throws -> Cell {
    guard type == .code else {
      guard let function = session.function(named: text) else {
        throw KernelError(.name, "Can't recognize function name \(text)")
      }
      return .function(function)
    }
    let plain = text.hasPrefix("<") && text.hasSuffix(">") ? String(text.dropFirst().dropLast()) : text
    return .code(CodeObject(try session.parseMetacode(plain, of: "argument")))
  }

  /// Reads one top-level object. An omitted argument gives `Cell.missing`.
  package mutating func next() throws -> Cell {
    symbolBases = [:]
    return try object()
  }

  mutating func refuse(_ error: any Error) { refusal = refusal ?? error }

  /// Makes a value of parts that were read completely.
  private mutating func build(_ make: () throws -> Cell) -> Cell {
    do { return try make() } catch {
      refuse(error)
      return .void
    }
  }

  private func tag() throws -> (code: UInt8, form: WireForm) {
    let tag = try reader.number(UInt16.self)
    guard let form = WireForm(rawValue: UInt8(tag >> 8)) else {
      throw KernelError.unsupported("Unsupported data form \(tag >> 8)")
    }
    return (UInt8(truncatingIfNeeded: tag), form)
  }

  private mutating func enter(_ form: WireForm) throws {
    depth += 1
    try ValueWalk.check()
    guard depth <= depthMax + (form == .scalar ? 1 : 0) else {
      throw KernelError(.depth, "An object is nested deeper than \(depthMax) levels")
    }
    try reader.reserve(form == .scalar ? 64 : WireDecoder.objectBytes)
  }

  mutating func object() throws -> Cell {
    let (code, form) = try tag()
    try enter(form)
    defer { depth -= 1 }
    switch form {
    case .scalar: return try scalar(code)
    case .vector: return .vector(try vector(code))
    case .pair:
      let elements = try vector(code)
      guard elements.count == 2 else { throw reader.malformed("a pair is not two scalars") }
      // A pair has one type here, so one of the type ANY may have to stay a tuple.
      let typed = try (elements as? AnyVector)?.collapsed() ?? elements
      return typed.rowType == .any ? .vector(typed) : .pair(PairObject(typed))
    case .matrix: return try matrix()
    case .set:
      let elements = try member()
      guard elements.rowType != .any else { throw reader.malformed("a set has other members than scalars") }
      try reader.reserve(elements.count * 32)
      return build { .set(try SetObject(elements)) }
    case .dictionary, .chart:
      let keys = try member()
      let values = try member()
      try reader.reserve(keys.count * 48)
      return build { .dictionary(try DictionaryObject(keys: keys, values: values, isOrdered: true)) }
    case .table: return try table()
    case .tensor: return .vector(try tensor(code, dimensionsMax: min(10, depthMax - depth + 1)))
    }
  }

  /// A vector object that is a part of another object.
  private mutating func member() throws -> Vector {
    let (code, form) = try tag()
    guard form == .vector else { throw reader.malformed("a vector is expected") }
    try reader.reserve(WireDecoder.objectBytes)
    return try vector(code)
  }

  private mutating func vector(_ code: UInt8) throws -> Vector {
    if code == WireType.compressed { return try compressedVector() }
    let rows = try reader.count()
    _ = try reader.count()
    return try elements(code, count: rows, scale: try scale(code))
  }

  private mutating func scalar(_ code: UInt8) throws -> Cell {
    switch ElementType(rawValue: code) {
    case .void: return try reader.number(UInt8.self) == 1 || depth > 1 ? .void : .missing
    case .symbol: return .literal(try reader.text(), .symbol)
    case .string: return .string(try reader.text())
    case let type? where type == .functionDefinition || type == .code:
      if type == .functionDefinition { _ = try reader.number(UInt8.self) }
      let (text, resolve) = (try reader.text(), resolve)
      return build { try resolve(type, text) }
    case .handle, .dataSource, .resource:
      let text = try reader.text()
      return takesHandles ? .string(text) : build { throw WireDecoder.unsupported(code) }
    default:
      guard code < WireType.arrayBase, code != ElementType.any.rawValue else { throw WireDecoder.unsupported(code) }
      return try elements(code, count: 1, scale: try scale(code)).cell(at: 0)
    }
  }

  static func unsupported(_ code: UInt8) -> KernelError {
    let isObject = [21, 23, 24].contains(code) || (40..<WireType.arrayBase).contains(code)
    return .unsupported(
      isObject ? "The object of type \(code) can't be used as an argument" : "Unsupported data type \(code)")
  }

  private mutating func matrix() throws -> Cell {
    let labels = try reader.number(UInt8.self)
    let rowLabels = labels & 1 != 0 ? try member() : nil
    let columnLabels = labels & 2 != 0 ? try member() : nil
    let (code, form) = try tag()
    guard form == .matrix else { throw reader.malformed("the values of a matrix are expected") }
    let (rows, columns) = (try reader.count(), try reader.count())
    let values = try elements(code, count: rows * columns, scale: try scale(code))
    return build {
      guard (rowLabels?.count ?? rows) == rows, (columnLabels?.count ?? columns) == columns else {
        throw KernelError.shape("the labels do not fit a matrix of \(rows) x \(columns)")
      }
      guard values.rowType != .any else { throw KernelError.type("the elements of a matrix must be scalars") }
      return .matrix(
        try MatrixObject(values: values, rows: rows, columns: columns, rowLabels: rowLabels, columnLabels: columnLabels)
      )
    }
  }

  private mutating func table() throws -> Cell {
    let (rows, count) = (try reader.count(), try reader.count())
    try reader.expect(count)
    _ = try reader.text()
    var (names, columns) = ([String](), [Vector]())
    for _ in 0..<count {
      try reader.reserve(MemoryLayout<String>.stride)
      names.append(try reader.text())
    }
    for _ in 0..<count { columns.append(try member()) }
    return build {
      guard count > 0, columns[0].count == rows else {
        throw KernelError.shape("a table of \(rows) rows needs columns of that length")
      }
      return .table(try Table(names: names, columns: columns))
    }
  }
}
