import WeirHost
import WeirLog
import WeirRuntime
import WeirStorage
import WeirSyntax
import WeirTables

/// The encoded function or result of a stored job. Each session that needs it decodes it anew, so shared objects and
/// stored tables are looked up at that time, with the rights of that session.
///
///     let bytes = try JobValue.encode(.function(job), in: author)
///     let again = try JobValue(bytes, in: path).counterpart(in: session)
package final class JobValue: NamedObject {
  private enum Form: UInt8 {
    case data = 1
    case missing, useDefault, tuple, dictionary, table, handle, code
    case builtin, named, closure, partial, template, composed
  }

  static let bytesMax: Int = 16 << 20

  private let bytes: [UInt8]
  private let path: String
  /// False for the result of a run.
  private let isJob: Bool

  package init(_ bytes: [UInt8], in path: String, isJob: Bool = true) {
    self.isJob = isJob
    self.bytes = bytes
    self.path = path
  }

  // MARK: Writing

  /// - Throws: `.unsupported` for a value that ends with the process, such as a connection, or that is too large.
  package static func encode(
    _ value: borrowing Cell, in session: SessionContext, isLimited: Bool = true
  ) throws -> [UInt8] {
    var encoder: ByteEncoder = ByteEncoder()
    try add(value, to: &encoder, bytesMax: isLimited ? bytesMax : .max, session)
    return encoder.bytes
  }

  private static func add(
    _ value: borrowing Cell, to encoder: inout ByteEncoder, bytesMax: Int, _ session: SessionContext
  ) throws {
    try ValueWalk.check()
    // Every node has a form, strings, and the values that it is made of.
    let (form, words, parts) = try node(of: value, session)
    encoder.add(form.rawValue)
    encoder.add(words)
    encoder.add(UInt64(parts.count))
    for part in parts { try add(part.cell, to: &encoder, bytesMax: bytesMax, session) }
    let elements: Int = form == .data ? (value.vector ?? value.matrix?.values)?.count ?? 0 : 0
    if form == .data, elements <= bytesMax { encoder.add(counted: try SavedValue.encode(value)) }
    guard max(elements, encoder.bytes.count) <= bytesMax else {
      throw KernelError.unsupported("its values need more than \(bytesMax >> 20) MB")
    }
  }

  private typealias Node = (form: Form, words: [String], parts: [EmbeddedValue])

  private static func node(of value: borrowing Cell, _ session: SessionContext) throws -> Node {
    if value.isMissing { return (.missing, [], []) }
    if value.isUseDefault { return (.useDefault, [], []) }
    if let call = openingCall(of: value, session) { return (.handle, call, []) }
    if let function = value.function { return try node(of: function, session) }
    if let code = value.code { return try node(of: code, session) }
    if let tuple = value.tuple {
      return (.tuple, [String(tuple.isColumnar)], (0..<tuple.count).map { EmbeddedValue(tuple.cell(at: $0)) })
    }
    if let dictionary = value.dictionary {
      let read: () throws -> [Vector] = { [try dictionary.keys, try dictionary.values] }
      let entries: [Vector] = dictionary.isShared ? try dictionary.change(read) : try read()
      return (.dictionary, [String(dictionary.isOrdered)], entries.map { EmbeddedValue(.vector($0)) })
    }
    if let table = value.table, !table.isOnDisk, table.kind != .cached {
      let rows: TableSnapshot = table.snapshot
      let names: [Vector] = try [rows.names, rows.key?.columns ?? [], rows.key?.timeColumns ?? []].map {
        try StringVector($0)
      }
      return (.table, [table.kind.rawValue], (names + rows.columns).map { EmbeddedValue(.vector($0)) })
    }
    guard value.table == nil, value.heapKind != .resource, value.heapKind != .instance else {
      throw KernelError.unsupported("\(ValueDescription.short(value)) cannot be opened again by its name")
    }
    return (.data, [], [])
  }

  /// The built-in function and the arguments that find an object again; nil for a value without a name.
  private static func openingCall(of value: borrowing Cell, _ session: SessionContext) -> [String]? {
    if let name = session.shared.name(of: value) { return ["objByName", name] }
    if let table = value.databaseTable, let name = table.name { return ["loadTable", table.database.directory, name] }
    if let database = value.databaseHandle?.database { return ["database", database.directory] }
    return value.heapKind == .resource ? (value.object as? any ReopenableObject)?.openingCall : nil
  }

  private static func node(of function: Function, _ session: SessionContext) throws -> Node {
    switch function {
    case let script as ScriptFunction:
      let (unit, name) = try session.storedUnit(around: script)
      if let name { return (.named, [unit.archive, name], []) }
      let captures: [(name: String, value: EmbeddedValue)] = script.capturedValues()
      let words: [String] = [unit.archive, script.definition.annotatedText, script.name]
      _ = try session.definition(words[1], in: unit)
      return (.closure, words + captures.map(\.name), captures.map(\.value))
    case let partial as PartialFunction:
      return (.partial, [], [EmbeddedValue(.function(partial.target))] + partial.boundValues())
    case let applied as TemplateFunction:
      let letters: [Character?] = [applied.template.kind.rawValue, applied.template.assembly?.rawValue]
      return (.template, [String(letters.compactMap(\.self))], [EmbeddedValue(.function(applied.base))])
    case let composed as ComposedFunction:
      return (.composed, [], [composed.first, composed.second].map { EmbeddedValue(.function($0)) })
    default:
      guard function is BuiltinFunction, session.catalog.function(function.name) != nil else {
        throw KernelError.unsupported("`\(function.maskedName)` ends with the process")
      }
      return (.builtin, [function.name], [])
    }
  }

  /// Metacode is stored as text. Its embedded values become captured variables.
  private static func node(of code: CodeObject, _ session: SessionContext) throws -> Node {
    let stored: CodeObject = try code.forStoring()
    let variables: CapturedVariables = stored.variables
    let text: String = TreePrinter.metacode(.exact).text(stored.content)
    let names: [String] = variables.keys.sorted()
    return (.code, [try session.storedUnit(for: text).archive, text] + names, names.compactMap { variables[$0] })
  }

  // MARK: Reading

  package func counterpart(in session: SessionContext) throws -> Cell {
    let value: EmbeddedValue = try bytes.withUnsafeBytes { bytes in
      var decoder: ByteDecoder = ByteDecoder(bytes, at: FilePlace(path))
      return try session.asTask { try next(&decoder, session) }
    }
    return value.cell.copy()
  }

  private func next(_ decoder: inout ByteDecoder, _ session: SessionContext) throws -> EmbeddedValue {
    try ValueWalk.check()
    guard let form = Form(rawValue: try decoder.number()) else { throw unknownValue }
    let words: [String] = try decoder.names()
    var parts: [EmbeddedValue] = []
    for _ in 0..<(try decoder.count()) { parts.append(try next(&decoder, session)) }
    guard form == .data else { return EmbeddedValue(try value(of: (form, words, parts), session)) }
    let saved: [UInt8] = try decoder.counted()
    let start: Int = SavedValue.headerBytes
    guard saved.count > start else { throw unknownValue }
    return EmbeddedValue(
      try SavedValue.decode(header: Array(saved[..<start]), body: Array(saved[start...]), in: path, at: 0))
  }

  /// Whether two encoded values are equal, apart from the release and the kind of session that have stored their code.
  package static func isSame(_ one: [UInt8], as other: [UInt8]) -> Bool {
    if one == other { return true }
    guard let own = try? comparableParts(of: one) else { return false }
    return own == (try? comparableParts(of: other))
  }

  private static func comparableParts(of bytes: [UInt8]) throws -> [[UInt8]] {
    try bytes.withUnsafeBytes { bytes in
      var decoder: ByteDecoder = ByteDecoder(bytes, at: FilePlace("a stored value"))
      var parts: [[UInt8]] = []
      while !decoder.isAtEnd {
        let form: UInt8 = try decoder.number()
        parts.append([form])
        for word in try decoder.names() { parts.append(Array(withoutOrigins(word).utf8)) }
        parts.append(Array(String(try decoder.count()).utf8))
        if form == Form.data.rawValue { parts.append(try decoder.counted()) }
      }
      return parts
    }
  }

  /// Removes the format and the kind of session from the headers in the archive of a `StoredUnit`.
  private static func withoutOrigins(_ archive: String) -> String {
    var lines: [Substring] = []
    for line in archive.split(separator: "\n", omittingEmptySubsequences: false) {
      let fields: [Substring] = line.split(separator: ";", maxSplits: 3, omittingEmptySubsequences: false)
      lines.append(fields.count == 4 && fields[0] == "// unit1" ? fields[3] : line)
    }
    return lines.joined(separator: "\n")
  }

  private var unknownValue: KernelError { FilePlace(path).newer("an unknown kind of value") }

  private func known<Value>(_ value: Value?) throws -> Value {
    guard let value else { throw unknownValue }
    return value
  }

  private func value(of node: Node, _ session: SessionContext) throws -> Cell {
    func word(_ index: Int) throws -> String { try known(node.words.dropFirst(index).first) }
    func vector(_ index: Int) throws -> Vector { try known(node.parts.dropFirst(index).first?.cell.vector) }
    func names(_ index: Int) throws -> [String] { try (0..<vector(index).count).map { try vector(index).text(at: $0) } }
    func function(_ index: Int) throws -> Parcel {
      .builtin(try known(node.parts.dropFirst(index).first?.cell.function))
    }
    func unit() throws -> StoredUnit { try known(StoredUnit(archive: try word(0))) }
    let parcels: [Parcel] = node.parts.map(Parcel.value)
    switch node.form {
    case .missing, .data: return .missing
    case .useDefault: return .useDefault
    case .tuple: return try Parcel.tuple(parcels, isColumnar: word(0) == "true").unpack(in: session)
    case .dictionary:
      return .dictionary(try DictionaryObject(keys: vector(0), values: vector(1), isOrdered: word(0) == "true"))
    case .table:
      let key: TableKey? = try names(1).isEmpty ? nil : TableKey(names(1), timeColumns: names(2))
      let rows: TableSnapshot = try TableSnapshot(names: names(0), columns: node.parts.indices.dropFirst(3).map(vector))
      return .table(Table(rows, kind: try known(TableKind(rawValue: word(0))), key: key))
    case .handle:
      let arguments: [Parcel] = try node.words.dropFirst().map { try Parcel(.string($0)) }
      return try Parcel.builtin(known(session.catalog.function(word(0)))).called(with: arguments, in: session)
    case .code:
      var variables: CapturedVariables = try session.open(unit()).functions.mapValues { EmbeddedValue(.function($0)) }
      for (name, value) in zip(node.words.dropFirst(2), node.parts) { variables[name] = value }
      var content: Metacode = try session.parseMetacode(word(1), of: "scheduleJob", variables: variables, in: unit())
      if try unit().legacy.storesDisplayedMetacode {
        let former: DisplayedMetacode = DisplayedMetacode(content, variables: variables, session: session)
        let text: String = String(decoding: bytes, as: UTF8.self)
        let buildsChange: Bool = text.contains("sqlDelete") || text.contains("sqlUpdate")
        if isJob { try former.check(of: JobFolder.owner(of: path), buildsChange: buildsChange) }
        content = try former.restored()
      } else if case .expression(let quoted) = content, case .metacode(let inner) = quoted.kind {
        content = inner
      }
      return .code(try CodeObject(content, variables: variables).afterLoading())
    case .builtin: return .function(try known(session.catalog.function(word(0))))
    case .named: return .function(try known(session.open(unit()).functions[word(1)]))
    case .closure:
      let definition: FunctionDefinition = try session.definition(word(1), in: unit())
      let captures: [(name: String, value: Parcel)] = zip(node.words.dropFirst(3), parcels).map { ($0, $1) }
      return try Parcel.script(name: word(2), definition, module: nil, captures: captures).unpack(in: session)
    case .partial: return try Parcel.partial(function(0), Array(parcels.dropFirst())).unpack(in: session)
    case .template:
      let template: FunctionTemplate = try FunctionTemplate(
        kind: known(word(0).first.flatMap(TemplateKind.init(rawValue:))),
        assembly: word(0).dropFirst().first.flatMap(AssemblyRule.init(rawValue:)))
      return try Parcel.template(function(0), template).unpack(in: session)
    case .composed: return try Parcel.composed(function(0), function(1)).unpack(in: session)
    }
  }
}

extension ByteEncoder {
  package mutating func add(counted bytes: [UInt8]) {
    add(UInt64(bytes.count))
    add(bytes)
  }
}

extension ByteDecoder {
  package mutating func counted() throws -> [UInt8] { Array(try run(try count())) }
}
