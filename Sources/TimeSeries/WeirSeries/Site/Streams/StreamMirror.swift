import Synchronization
import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// Lets `create stream` read a shared stream table, or the changes of the wide table `instance.table`.
///
/// A stream rereads its source after late rows and restarts, so the rows have to be stored. They go, by a
/// subscription, into a time-series table with the source's name: the time, the key `_row` that keeps rows of one time
/// apart, and the other columns.
struct StreamMirror {
  private let site: SeriesSite
  private let session: SessionContext
  /// The source's name for `subscribeTable`, and its columns.
  private let publishedName: String
  private let shape: TableSnapshot
  private let isWide: Bool
  private let database: String
  private let name: String
  private let isNew: Bool
  private let fillsHistory: Bool

  static let keyName = SeriesSource.mirrorKeyName

  /// Nil for a stream that reads an ordinary time-series table.
  init?(for create: CreateStreamStatement, _ site: SeriesSite, _ session: SessionContext) throws {
    var source = create.event?.table
    if source == nil, case .table(let expression)? = create.query?.source?.kind { source = expression.tableName }
    guard let source, !create.isExplained,
      let database = source.qualifiers.last?.seriesText ?? session.timeSeriesDatabase
    else { return nil }
    (self.site, self.session, self.database, name) = (site, session, database, source.last.seriesText)
    (publishedName, isWide) = (source.parts.map(\.text).joined(separator: "."), source.parts.count > 1)
    isNew = !site.hasTable(name, in: database)
    if !isNew {
      // Any error of this table is for the statement itself to report.
      let names = try? SeriesWriter(Self.path(database, name), in: session).columnShape().names
      guard names?.dropFirst().first == Self.keyName else { return nil }
    }
    let table =
      isWide ? try session.catalog.wideFeed?(publishedName, session) : session.shared.value(publishedName)?.table
    guard let table, table.kind.isStream else { return nil }
    try table.require(.read)
    shape = try table.columnShape()
    fillsHistory =
      create.options.contains { if case .fillHistory(let flag) = $0.kind { flag.wholeNumber == 1 } else { false } }
      || create.event?.options.contains { $0.name.text.lowercased().hasPrefix("fill_history") } == true
  }

  /// The tables whose rows a mirror has, which its readers need the right to read. Empty for any other table.
  static func sources(of table: SeriesTable, at site: Site) -> [SecuredObject] {
    guard table.columns.dropFirst().first?.name == keyName else { return [] }
    let isWide = table.columns.last?.name == MirrorLayout.numberName
    // The name of the table is in small letters, and its comment has the name of the source as it is written.
    let (database, name) = (table.database.name, table.name)
    let written = table.options.comment ?? ""
    guard isWide else {
      let exact = written.lowercased() == name.lowercased() ? [site.shared.secured(written)] : []
      return exact + site.shared.secured(inAnyCase: name)
    }
    let dot = written.indices.first { written[$0] == "." && written[..<$0].lowercased() == database.lowercased() }
    guard let dot else { return [SecuredObject(.wide, database: database, table: name)] }
    return [SecuredObject(.wide, database: String(written[..<dot]), table: String(written[dot...].dropFirst()))]
  }

  private static func path(_ database: String, _ name: String) -> QualifiedName {
    QualifiedName(parts: [database, name].map { Identifier($0, span: .none, isQuoted: true) })
  }

  /// Makes the table if it is missing, lets `create` make the stream, and starts the subscription unless it runs.
  func attach(_ create: () throws -> Cell) throws -> Cell {
    let layout = try MirrorLayout(shape, isWide: isWide, of: publishedName)
    let isNewDatabase = isNew && isWide && !site.hasDatabase(database)
    if isNewDatabase { try run("create database `\(database)`") }
    if isNew {
      let columns = layout.declarations(key: Self.keyName).joined(separator: ", ")
      try run("create table `\(database)`.`\(name)` (\(columns)) comment \(Scalar.text(publishedName).literal)")
    }
    let result: Cell
    do { result = try create() } catch {
      if isNew { try run(isNewDatabase ? "drop database `\(database)`" : "drop table `\(database)`.`\(name)`") }
      throw error
    }
    try subscribe(layout)
    return result
  }

  private func run(_ text: String) throws {
    let source = SourceText(name: "", text: "use d\n" + text)
    guard !(database + name + shape.names.joined()).contains("`"),
      let statement = parseUnit(source, options: ParserOptions(.withoutSession)).unit.statements.dropFirst().first
    else { throw KernelError.value("the names of `\(publishedName)` do not fit a time-series table") }
    do { _ = try site.run(statement, [:], in: session) } catch let error as ScriptError {
      // The location is one in `text`, which the user has never seen.
      throw KernelError(
        .value, "the rows of `\(publishedName)` cannot be stored for the stream: \(error.text)", cause: error.cause)
    }
  }

  private func subscribe(_ layout: MirrorLayout) throws {
    let writers = session.site.services.service { MirrorWriters() }
    guard let function = session.catalog.function("subscribeTable"), !writers.isFed("\(database).\(name)") else {
      return
    }
    let writer = MirrorWriter(
      try SeriesWriter(Self.path(database, name), in: session), layout, shape: shape, clock: session.host.clock)
    let arguments = ArgumentSlab(count: 5)
    arguments[0] = .missing
    arguments[1] = .string(publishedName)
    arguments[2] = .string("streams_of_" + database)
    arguments[3] = .long(isNew && fillsHistory && !isWide ? 0 : -1)
    arguments[4] = Cell(object: writer, kind: .resource)
    _ = try session.callFromOutside(function, arguments.cells, count: arguments.count)
    writers.add(writer, as: "\(database).\(name)")
  }
}

/// The columns of a mirror, in terms of those of its source.
private struct MirrorLayout: Sendable {
  let timeColumn: Int
  /// A value of a wide table has any type, so it is stored as a string, and also as a number if it is one.
  let isWide: Bool
  private let names: [String]
  private let types: [String]

  static let numberName = "columnnumber"

  init(_ shape: TableSnapshot, isWide: Bool, of source: String) throws {
    let times: [ElementType] = [.timestamp, .nanotimestamp, .datetime]
    guard
      let time = isWide
        ? shape.names.firstIndex(of: "version") : shape.columns.firstIndex(where: { times.contains($0.type) })
    else { throw KernelError.type("a stream needs a TIMESTAMP, NANOTIMESTAMP or DATETIME column in `\(source)`") }
    (timeColumn, self.isWide, names) = (time, isWide, shape.names.map { $0.lowercased() })
    types = try zip(shape.names, shape.columns).map { name, column in
      switch column.storage == .array ? .other : column.type.category {
      case _ where times.contains(column.type) || isWide && name == "version": "timestamp"
      case _ where column.type.isLiteral || isWide && column.type == .any: "varchar(16384)"
      case .integral: "bigint"
      case .floating: "double"
      case .logical: "bool"
      default:
        throw KernelError.type("a stream cannot read the column `\(name)` of `\(source)`: it is \(column.type.name)")
      }
    }
  }

  func declarations(key: String) -> [String] {
    var columns = zip(names, types).map { "`\($0)` \($1)" }
    let time = columns.remove(at: timeColumn)
    return [time, "`\(key)` bigint primary key"] + columns + (isWide ? ["`\(Self.numberName)` double"] : [])
  }
}

/// The handler of a mirror's subscription.
private final class MirrorWriter: HeapObject, RowTarget, Sendable {
  private let writer: SeriesWriter
  private let layout: MirrorLayout
  private let shape: TableSnapshot
  private let clock: any Clock
  /// It starts at the time in nanoseconds, so that the keys of a later process differ.
  private let nextKey: Atomic<Int>

  init(_ writer: SeriesWriter, _ layout: MirrorLayout, shape: TableSnapshot, clock: any Clock) {
    (self.writer, self.layout, self.shape, self.clock) = (writer, layout, shape, clock)
    nextKey = Atomic(Int(clock.wallNanoseconds()))
  }

  var kind: TableKind { .regular }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
  func columnShape() -> TableSnapshot { shape }

  func append(_ given: [Vector]) throws -> Int {
    var columns = Array(given.prefix(shape.columns.count))
    var times = columns.remove(at: layout.timeColumn)
    let (first, keys) = (
      nextKey.add(times.count, ordering: .relaxed).oldValue, try FixedVector(.long, count: times.count)
    )
    for row in 0..<times.count { keys.pointer(Int.self)[row] = first + row }
    if layout.isWide {
      // A deletion of all versions has no version, and gets the time of now.
      let (versions, values) = (times, columns[columns.count - 2])
      let (texts, numbers) = (try Vector.empty(.string), try Vector.empty(.double))
      times = try Vector.empty(.long)
      for row in 0..<versions.count {
        let value = values.cell(at: row)
        try times.append(versions.isNull(at: row) ? .long(clock.wallNanoseconds() / 1_000_000) : versions.cell(at: row))
        try texts.append(.string(value.isNull ? "" : value.textValue ?? value.text))
        let isNumber = value.elementType.isFloating || value.elementType.category == .integral
        try numbers.append(isNumber ? value.copy() : .void)
      }
      columns[columns.count - 2] = texts
      columns.append(numbers)
    }
    return try store([times, keys] + columns)
  }

  /// Stores all rows that fit, and then throws the error of the first that does not, such as one without a time.
  private func store(_ columns: [Vector]) throws -> Int {
    let count = columns[0].count
    do { return try writer.append(columns) } catch let error as KernelError
      where count > 1 && [.value, .range, .type].contains(error.kind)
    {
      // A row that is written twice replaces itself, so it does not matter how far the first attempt came.
      let halves = [0..<count / 2, count / 2..<count].map { rows in
        Result { try store(columns.map { $0.slice(rows.lowerBound, rows.count) }) }
      }
      return try halves.reduce(0) { $0 + (try $1.get()) }
    }
  }
}

/// The handlers of a site's mirrors, by the names of their tables. A handler ends with its subscription.
private final class MirrorWriters: SiteService {
  private struct Entry { weak var writer: MirrorWriter? }
  private let entries = Mutex<[String: Entry]>([:])

  func isFed(_ table: String) -> Bool { entries.withLock { $0[table]?.writer != nil } }
  func add(_ writer: MirrorWriter, as table: String) { entries.withLock { $0[table] = Entry(writer: writer) } }

  func checkRemoval(of name: String) {}
  func settle() {}
  func finish(isWanted: Bool) -> [ScriptError] { [] }
  func close() -> [ScriptError] { [] }
}
