import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// Lets `create stream` read a shared stream table, or the changes of the wide table `instance.table`.
///
/// A stream rereads its source after late rows and restarts, so the rows have to be stored. They go, by a
/// subscription, into a time-series table with the source's name: the time, the key `_row` that keeps rows of one time
/// apart, and the other columns. The subscription to a persisted table stores its offset. For a wide table, `_row` is
/// the number of the line in the change log, so the mirror itself tells where to go on.
struct StreamMirror {
  private let site: SeriesSite
  private let session: SessionContext
  private let link: MirrorLink
  /// The stream table that the subscription reads, and its columns.
  private let table: Table
  private let shape: TableSnapshot
  private var publishedName: String { link.source }
  private var isWide: Bool { link.isWide }
  private var database: String { link.path.database }
  private var name: String { link.path.name }
  let isNew: Bool
  private let fillsHistory: Bool

  static let keyName = SeriesSource.mirrorKeyName

  /// Nil for a stream that reads an ordinary time-series table.
  init?(for create: CreateStreamStatement, _ site: SeriesSite, _ session: SessionContext) throws {
    var source = create.event?.table
    if source == nil, case .table(let expression)? = create.query?.source?.kind { source = expression.tableName }
    guard let source, !create.isExplained,
      let database = source.qualifiers.last?.seriesText ?? session.timeSeriesDatabase
    else { return nil }
    let fillsHistory: Bool =
      create.options.contains { if case .fillHistory(let flag) = $0.kind { flag.wholeNumber == 1 } else { false } }
      || create.event?.options.contains { $0.name.text.lowercased().hasPrefix("fill_history") } == true
    let published: String = source.parts.map(\.text).joined(separator: ".")
    let link = MirrorLink(
      path: SeriesPath(database, source.last.seriesText), source: published, isWide: source.parts.count > 1)
    try self.init(link, fillsHistory: fillsHistory, site, session)
  }

  /// Nil if there is no such source, or if the table is no mirror.
  init?(_ link: MirrorLink, fillsHistory: Bool = false, _ site: SeriesSite, _ session: SessionContext) throws {
    (self.site, self.session, self.link, self.fillsHistory) = (site, session, link, fillsHistory)
    let (database, name, publishedName) = (link.path.database, link.path.name, link.source)
    isNew = !site.hasTable(name, in: database)
    if !isNew {
      // Any error of this table is for the statement itself to report.
      let names = try? SeriesWriter(Self.path(database, name), in: session).columnShape().names
      guard names?.dropFirst().first == Self.keyName else { return nil }
    }
    let table =
      link.isWide ? try session.catalog.wideFeed?(publishedName, session) : session.shared.value(publishedName)?.table
    guard let table, table.kind.isStream else { return nil }
    try table.require(.read)
    self.table = table
    shape = try table.columnShape()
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
    let board: MirrorBoard = MirrorBoard.of(site)
    // A mirror that has streams gets its missed rows first, because they are older than the new stream.
    try board.settle()
    let result: Cell
    do { result = try create() } catch {
      if isNew { try run(isNewDatabase ? "drop database `\(database)`" : "drop table `\(database)`.`\(name)`") }
      throw error
    }
    if !board.isFed(link) { try subscribe(resumes: false) }
    return result
  }

  private func statement(_ text: String) throws -> Statement {
    let source = SourceText(name: "", text: "use d\n" + text)
    guard !(database + name + shape.names.joined()).contains("`"),
      let statement = parseUnit(source, options: ParserOptions(.withoutSession)).unit.statements.dropFirst().first
    else { throw KernelError.value("the names of `\(publishedName)` do not fit a time-series table") }
    return statement
  }

  private func run(_ text: String) throws {
    let statement: Statement = try statement(text)
    do { _ = try site.run(statement, [:], in: session) } catch let error as ScriptError {
      // The location is one in `text`, which the user has never seen.
      throw KernelError(
        .value, "the rows of `\(publishedName)` cannot be stored for the stream: \(error.text)", cause: error.cause)
    }
  }

  /// - Parameter resumes: whether the mirror gets the rows that it has missed, or only new ones.
  func subscribe(resumes: Bool) throws {
    let changes: (any NumberedChanges)? = isWide ? try session.catalog.wideChanges?(publishedName, session) : nil
    let layout: MirrorLayout = try MirrorLayout(shape, isWide: isWide, of: publishedName)
    let writer = MirrorWriter(
      try SeriesWriter(Self.path(database, name), in: session), layout, shape: shape, changes: changes,
      lastKey: try changes.map { try (resumes ? lastLine() : nil) ?? $0.lastNumber() }
        ?? Int(session.host.clock.wallNanoseconds()))
    let isDurable: Bool = MirrorLink.isDurable(table)
    let hasOldRows: Bool = !isWide && (resumes || isNew && fillsHistory)
    let offset: Int = !hasOldRows ? -1 : resumes && isDurable ? -2 : -3
    let handler: EmbeddedValue = EmbeddedValue(Cell(object: writer, kind: .resource))
    var arguments: [String: EmbeddedValue] = ["offset": .init(.long(offset)), "handler": handler]
    arguments["persistOffset"] = .init(.bool(isDurable))
    // The rows of that feed only wake the handler, which reads the change log.
    if isWide { arguments["batchSize"] = .init(.int(1)) }
    try link.call("subscribeTable", arguments, in: session)
    MirrorBoard.of(site).note(writer, of: link, reading: table)
    if isWide, resumes { try writer.catchUp() }
  }

  /// The number of the last line that the mirror of a wide table has; nil for one that only release 0.9.0 has written.
  private func lastLine() throws -> Int? {
    let text: String = "select max(`\(Self.keyName)`) from `\(database)`.`\(name)`"
    guard case .expression(let expression) = try statement(text).kind, case .select(let query) = expression.kind else {
      preconditionFailure("the text is a query")
    }
    let keys: Vector? = try site.select(query, [:], maySpill: false, in: session).table?.snapshot.columns.first
    guard let keys, keys.count > 0, !keys.isNull(at: 0) else {
      let created: Int64? = try site.withLock(on: .databases([database])) {
        site.database(database)?.table(name)?.created
      }
      return created.map { LineNumber.first(atMicrosecond: $0 / 1000) - 1 }
    }
    let last: Int = Int(keys.cell(at: 0).rawInteger)
    return last >= LineNumber.least ? last : nil
  }
}

/// The columns of a mirror, in terms of those of its source.
struct MirrorLayout: Sendable {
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
