import CWeir
import WeirAnalytics
import WeirHost
import WeirTables

/// Copies Arrow batches into a table, if they are structs, or else into a vector.
package final class ArrowReader {
  private let isTable: Bool
  /// The index of each column among the children of a batch.
  private let childIndices: [Int]
  private let names: [String]
  private let columns: [ArrowColumnReader]
  private let pandas: PandasMetadata
  private let threads: any Threads
  private let keepsIndex: Bool
  private var rowCount = 0
  /// Is told of empty strings; nil once it has been.
  private var noteLoss: ((ImportLoss) -> Void)?

  /// - Parameter keepsIndex: whether an unnamed index of pandas becomes a column, as it does for files.
  /// - Throws: `.type`, with the name of a column whose type Weir does not have.
  init(_ field: ArrowField, on host: Host, keepsIndex: Bool = true, noteLoss: ((ImportLoss) -> Void)?) throws {
    self.keepsIndex = keepsIndex
    self.noteLoss = noteLoss
    isTable = field.format == "+s"
    childIndices = field.children.indices.filter { keepsIndex || !ArrowReader.isPandasIndex(field.children[$0].name) }
    let fields = isTable ? childIndices.map { field.children[$0] } : [field]
    names = fields.map(\.name)
    pandas = PandasMetadata(field.pandasText)
    threads = host.threads
    columns =
      isTable || !field.name.isEmpty
      ? try threads.forColumns(names, rows: 0) { try ArrowColumnReader(fields[$0], on: host.disk) }
      : [try ArrowColumnReader(field, on: host.disk)]
  }

  private convenience init(_ schema: ArrowSchema, _ times: ArrowTimes?, on host: Host) throws {
    var field = try ArrowField(schema)
    try times?.apply(to: &field, column: field.name, on: host.disk)
    try self.init(field, on: host, keepsIndex: false, noteLoss: times?.noteLoss)
  }

  /// pandas adds these columns for an index without a name, as a filter leaves it.
  static func isPandasIndex(_ name: String) -> Bool {
    name.hasPrefix("__index_level_") && name.hasSuffix("__") && Int(name.dropFirst(14).dropLast(2)) != nil
  }

  /// Reads a stream to its end, and releases it.
  /// - Parameter times: nil outside of a session.
  /// - Throws: `.type` and `.range` with the name of the column; `.io` for a failure of the producer.
  package static func read(
    _ stream: UnsafeMutablePointer<ArrowArrayStream>, times: ArrowTimes? = nil, on host: Host
  ) throws -> Cell {
    defer { stream.pointee.releaseOnce() }
    var schema = try schema(of: stream)
    defer { schema.releaseOnce() }
    var last: ArrowReader?
    while true {
      var array = try next(of: stream)
      guard array.release != nil else { return try (last ?? ArrowReader(schema, nil, on: host)).finish() }
      defer { array.releaseOnce() }
      // Without rows there is no instant whose zone the session could adopt.
      if last?.rowCount == 0 { last = nil }
      let reader = try last ?? ArrowReader(schema, array.length == 0 ? nil : times, on: host)
      last = reader
      try reader.append(array)
    }
  }

  /// Reads the next batch of a stream in parts of at most `rowsMax` rows.
  /// - Returns: false at the end of the stream.
  package static func readBatch(
    of stream: UnsafeMutablePointer<ArrowArrayStream>, rowsMax: Int, times: ArrowTimes?, on host: Host,
    _ take: (borrowing Cell) throws -> Void
  ) throws -> Bool {
    var schema = try schema(of: stream)
    defer { schema.releaseOnce() }
    var array = try next(of: stream)
    guard array.release != nil else { return false }
    defer { array.releaseOnce() }
    let count = try ArrowRows(array).count
    for start in stride(from: 0, to: max(count, 1), by: rowsMax) {
      var part = array
      part.offset += Int64(start)
      part.length = Int64(min(rowsMax, count - start))
      if part.null_count > 0 { part.null_count = -1 }
      try take(try read(schema, part, times: times, on: host))
    }
    return true
  }

  private static func schema(of stream: UnsafeMutablePointer<ArrowArrayStream>) throws -> ArrowSchema {
    var schema = ArrowSchema()
    try check(stream.pointee.release == nil ? nil : stream.pointee.get_schema?(stream, &schema), of: stream)
    return schema
  }

  private static func next(of stream: UnsafeMutablePointer<ArrowArrayStream>) throws -> ArrowArray {
    var array = ArrowArray()
    try check(stream.pointee.get_next?(stream, &array), of: stream)
    return array
  }

  /// - Parameter code: the result of a callback; nil when the stream has none.
  private static func check(_ code: Int32?, of stream: UnsafeMutablePointer<ArrowArrayStream>) throws {
    guard let code else { throw KernelError.invalidArrow("the stream is released already") }
    guard code != 0 else { return }
    let reason = stream.pointee.get_last_error?(stream).map { String(cString: $0) } ?? "error \(code)"
    throw KernelError(.io, "the Arrow stream failed: \(reason)")
  }

  /// Reads one array. The caller releases it.
  /// - Throws: as the reading of a stream.
  package static func read(
    _ schema: ArrowSchema, _ array: ArrowArray, times: ArrowTimes? = nil, on host: Host
  ) throws -> Cell {
    guard schema.release != nil, array.release != nil else {
      throw KernelError.invalidArrow("the array is released already")
    }
    let reader = try ArrowReader(schema, array.length == 0 ? nil : times, on: host)
    try reader.append(array)
    return try reader.finish()
  }

  func append(_ array: ArrowArray) throws {
    let batch = try ArrowRows(array)
    rowCount += batch.count
    guard rowCount <= Table.rowsMax else { throw KernelError.range("a table has at most \(Table.rowsMax) rows") }
    guard isTable || !names[0].isEmpty else { return try columns[0].append(batch) }
    if isTable, batch.validity != nil, let row = (0..<batch.count).first(where: { !batch.isValid($0) }) {
      throw KernelError.value("a table has no null rows, but row \(rowCount - batch.count + row) of the struct is null")
    }
    let rows = batch.start..<batch.start + batch.count
    let looksForEmpties = noteLoss != nil
    let haveEmpties = try threads.forColumns(names, rows: batch.count) { index -> Bool in
      let own = try isTable ? ArrowRows(batch.child(childIndices[index]), rows) : batch
      try columns[index].append(own)
      return looksForEmpties && columns[index].hasEmptyStrings(in: own)
    }
    if haveEmpties.contains(true) { noteLoss.take()?(.emptyStrings) }
  }

  var vectors: [Vector] { columns.map(\.vector) }

  func finish() throws -> Cell {
    guard isTable else { return .vector(columns[0].vector) }
    let unnamed: String? = keepsIndex ? PandasMetadata.indexName : nil
    guard let index = pandas.rangeIndex(besides: names, rowCount: names.isEmpty ? nil : rowCount, unnamed: unnamed)
    else {
      return .table(try Table(names: names, columns: vectors))
    }
    return .table(try Table(names: names + [index.name], columns: vectors + [try index.vector()]))
  }
}
