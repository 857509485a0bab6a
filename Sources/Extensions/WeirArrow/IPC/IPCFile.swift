import CWeir
import WeirHost
import WeirTables

/// A file in Arrow's IPC format, with a footer (Feather 2) or as a stream.
///
/// ```swift
/// let table = try IPCFile(disk.map("a.arrow")).read(columns: ["price"], times: session.arrowTimes, on: host)
/// ```
/// - Source: `Columnar.rst`, `File.fbs` and `Message.fbs` of the Arrow format.
struct IPCFile {
  private struct Message {
    enum Kind: Int { case schema = 1, dictionary, batch }

    let kind: Kind
    let header: FlatBuffer
    /// The position of the schema or the batch in `header`.
    let content: Int
    let body: UnsafeRawBufferPointer
    /// The offset of the next message in the file.
    let end: Int
  }

  private let file: MappedFile
  private let fields: [IPCField]
  let pandasText: String?
  /// The offsets of the dictionaries and batches, in the order in which they are read.
  private var offsets: [Int] = []

  static let magic = Array("ARROW1".utf8)
  static let continuation: [UInt8] = [255, 255, 255, 255]

  static func begins(_ bytes: UnsafeRawBufferPointer) -> Bool {
    bytes.starts(with: magic + [0]) || bytes.starts(with: continuation)
  }

  /// - Throws: `.value` for another kind of file, or a damaged one.
  init(_ file: MappedFile) throws {
    self.file = file
    file.watch()
    let bytes = file.bytes
    guard Self.begins(bytes) else {
      throw KernelError.value(
        bytes.starts(with: "FEA1".utf8) ? "Feather 1 is not read; write version 2" : "it is not an Arrow IPC file")
    }
    let header: FlatBuffer
    let schema: Int
    if bytes.starts(with: Self.magic) {
      let tail = try bytes.part(bytes.count - 10, 10)
      let size = tail.dropFirst(4).elementsEqual(Self.magic) ? Int(tail.loadUnaligned(as: UInt32.self)) : -1
      header = FlatBuffer(bytes: Array(try bytes.part(bytes.count - 10 - size, size))[...])
      guard let root = header.target(of: 0), let position = header.object(1, of: root) else { throw Self.noSchema }
      schema = position
      let blocks = header.elements(2, of: root, width: 24) + header.elements(3, of: root, width: 24)
      offsets = blocks.compactMap { header.number(at: $0, width: 8) }
    } else {
      guard let first = try Self.message(at: 0, in: bytes), first.kind == .schema else { throw Self.noSchema }
      header = first.header
      schema = first.content
      var offset = first.end
      while let next = try Self.message(at: offset, in: bytes) {
        offsets.append(offset)
        offset = next.end
      }
      guard bytes.count - offset <= 8 else { throw KernelError.invalidArrow("bytes follow the end of the stream") }
    }
    fields = try IPCField.fields(ofSchema: schema, in: header)
    pandasText = IPCField.metadata(PandasMetadata.key, 2, of: schema, in: header)
  }

  private static let noSchema = KernelError.invalidArrow("it has no schema")

  /// Nil at the end of a stream.
  private static func message(at offset: Int, in bytes: UnsafeRawBufferPointer) throws -> Message? {
    try Interruption.check()
    guard offset != bytes.count else { return nil }
    // Files from before Arrow 0.15 lack the mark before the size.
    let start = try bytes.part(offset, 4).starts(with: continuation) ? offset + 8 : offset + 4
    let size = Int(try bytes.part(start - 4, 4).loadUnaligned(as: UInt32.self))
    guard size > 0 else { return nil }
    let header = FlatBuffer(bytes: Array(try bytes.part(start, size))[...])
    guard let root = header.target(of: 0), let content = header.object(2, of: root),
      let kind = header.scalar(1, of: root, width: 1).flatMap(Message.Kind.init)
    else { throw KernelError.invalidArrow("a message is damaged") }
    let body = try bytes.part(start + size, header.scalar(3, of: root, width: 8) ?? 0)
    return Message(kind: kind, header: header, content: content, body: body, end: start + size + body.count)
  }

  /// The names and types of the columns, without an unnamed index of pandas that only numbers the rows.
  func columnFields(on host: Host) throws -> [ArrowField] {
    try fields.map(\.field).filter { field in
      guard field.format == "l", ArrowReader.isPandasIndex(field.name),
        let index = try read(columns: [field.name], times: ArrowTimes(zone: nil) { _ in }, on: host).table?.snapshot
          .columns[0]
      else { return true }
      return try (0..<index.count).contains { row in
        try Interruption.check(atRow: row)
        return !PandasMetadata.rowNumbers.contains(index.cell(at: row).rawInteger)
      }
    }
  }

  /// Adds up the lengths of the batches, without reading a column.
  /// - Throws: `.value` for damage; `.range` for more rows than a table can have.
  func rowCount() throws -> Int {
    var total = 0
    for offset in offsets {
      guard let message = try Self.message(at: offset, in: file.bytes), message.kind != .schema else {
        throw KernelError.invalidArrow("a batch is missing")
      }
      guard message.kind == .batch else { continue }
      let count = try IPCBatch(message.content, in: message.header, body: message.body).rowCount
      guard count >= 0 else { throw KernelError.invalidArrow("a batch is damaged") }
      guard count <= Table.rowsMax - total else { throw KernelError.range("a table has at most \(Table.rowsMax) rows") }
      total += count
    }
    return total
  }

  /// - Parameters:
  ///   - names: of the columns to read, which come in the order of the file; nil for all.
  ///   - adjust: may change the way in which each of them is read.
  /// - Throws: `.name`, `.type` and `.range` with the name of a column; `.value` for damage; `.memory`.
  func read(
    columns names: [String]?, times: ArrowTimes, on host: Host, adjust: (inout ArrowField) -> Void = { _ in }
  ) throws -> Cell {
    if let missing = names?.first(where: { name in !fields.contains { $0.field.name == name } }) {
      throw KernelError(.name, "there is no column `\(missing)`")
    }
    let wanted: Set<String> = try Set(names ?? columnFields(on: host).map(\.name))
    let isRead = fields.map { wanted.contains($0.field.name) }
    let chosen = zip(fields, isRead).filter(\.1).map(\.0)
    var root = ArrowField(name: "", format: "+s")
    root.children = chosen.map(\.field)
    root.pandasText = names == nil ? pandasText : nil
    if try rowCount() > 0 { try times.apply(to: &root, column: "", on: host.disk) }
    for index in root.children.indices { adjust(&root.children[index]) }
    // The reader refuses types whose buffers are not checked.
    let reader = try ArrowReader(root, on: host, noteLoss: times.noteLoss)
    let indexed = (chosen + chosen.flatMap(\.children)).filter { $0.dictionaryID != nil }
    guard Set(indexed.map(\.dictionaryID)).count == indexed.count else {
      throw KernelError.unsupported("columns that share a dictionary are not read")
    }
    var dictionaries: [Int: (values: ArrowArray, owner: IPCBatch)] = [:]
    for offset in offsets {
      guard let message = try Self.message(at: offset, in: file.bytes), message.kind != .schema else {
        throw KernelError.invalidArrow("a batch is missing")
      }
      let header = message.header
      if message.kind == .dictionary {
        let id = header.scalar(0, of: message.content, width: 8) ?? 0
        guard let field = indexed.first(where: { $0.dictionaryID == id }) else { continue }
        guard header.scalar(2, of: message.content, width: 1) ?? 0 == 0 else {
          throw KernelError.unsupported("the dictionary of `\(field.field.name)` comes in deltas, which are not read")
        }
        let batch = try IPCBatch(header.object(1, of: message.content) ?? -1, in: header, body: message.body)
        dictionaries[id] = (try batch.array(field.dictionary[0], [:]), batch)
        continue
      }
      let batch = try IPCBatch(message.content, in: header, body: message.body)
      var columns: [ArrowArray] = []
      let values = dictionaries.mapValues(\.values)
      for (field, isRead) in zip(fields, isRead) {
        if isRead { columns.append(try batch.array(field, values)) } else { try batch.skip(field) }
      }
      try withExtendedLifetime((batch, dictionaries)) { try reader.append(try batch.combining(columns)) }
    }
    guard !file.hasLostBytes else { throw KernelError(.io, "it became shorter while it was read") }
    return try reader.finish()
  }
}
