import WeirRuntime
import WeirSyntax
import WeirTables

/// `update t set a = … [where …]`: a query computes the new values from the old rows, and they are stored as `insert`
/// or `alter table … set tag` stores them. All of them are checked before any is stored.
final class UpdateRun {
  private struct Setting {
    /// The index in the columns of `source`.
    let index: Int
    let value: Expression
    /// The checked value of an expression that reads no column.
    let constant: Scalar?
  }

  private let owner: StatementRun
  private let statement: UpdateStatement
  private let name: QualifiedName
  private let found: SeriesSite.Found
  private let source: SeriesSource
  private let context: QueryContext
  /// Times pass from the query to the table in UTC.
  private var clock: SeriesClock { SeriesClock(precision: source.precision, zone: .utc) }

  init(_ run: StatementRun, _ statement: UpdateStatement) throws {
    guard let name = statement.table.tableName, statement.source == nil, statement.grouping == nil,
      statement.having == nil
    else {
      throw ScriptError(.unsupported, "a time-series table is updated by `set` and `where`", at: statement.table.span)
    }
    owner = run
    self.statement = statement
    self.name = name
    found = try run.site.tableOrFamily(name, in: run.session)
    if statement.setsTags, case .table = found {
      throw ScriptError(.type, "`alter table using` names a super table", at: name.span)
    }
    guard !found.isVirtual else { throw KernelError.virtualTable(found.name, "stores no rows") }
    switch found {
    case .table(let table): source = SeriesSource(table, name: statement.alias?.seriesText)
    case .family(let family): source = SeriesSource(family, name: statement.alias?.seriesText)
    }
    var context = try source.guarding(
      run.context(source.precision), conditions: statement.conditions, settings: statement.settings)
    let columns = source.columns
    func values(for isWanted: (DataType) -> Bool) -> [SourceSpan] {
      let names = columns.filter { isWanted($0.type) }.map(\.name)
      return statement.settings.filter { names.contains($0.column.tableName?.last.seriesText ?? "") }.map(\.value.span)
    }
    context.storedIntegers = values { $0.form.isInteger }
    context.storedStrings = values { $0.form == .text }
    self.context = context
  }

  func run() throws { try UpdateScope.ofTask.withValue(UpdateScope(), update) }

  private func update() throws {
    let settings = try statement.settings.map(setting)
    guard Set(settings.map(\.index)).count == settings.count else {
      throw KernelError(.name, "a column is named twice", rule: .rowSyntax)
    }
    switch settings.count(where: { $0.index >= source.valueCount }) {
    case 0: try updateRows(settings)
    case settings.count: try updateTags(settings)
    default: throw KernelError.value("one `update` sets columns or tags, not both")
    }
  }

  private func setting(_ written: UpdateStatement.Setting) throws -> Setting {
    let span = written.column.span
    let wanted = written.column.tableName?.last.seriesText ?? ""
    guard let index = source.columns.dropLast().firstIndex(where: { $0.name == wanted }) else {
      throw ScriptError(KernelError.noColumn(wanted, among: source.columns.dropLast().map(\.name)), at: span)
    }
    guard !statement.setsTags || index >= source.valueCount else {
      throw ScriptError(missing: .tag, "there is no such tag", at: span)
    }
    guard !source.orderingColumns.contains(index) else {
      throw ScriptError(.value, "Cannot update primary key column '\(wanted)'", at: span)
    }
    let column = column(index)
    guard column.type.kind != .json else {
      throw ScriptError(.type, "a JSON tag is changed by `alter table … set tag`", at: span)
    }
    guard try !context.namesAggregate(written.value) else {
      throw ScriptError(.value, "`update` cannot use aggregates", at: written.value.span)
    }
    let scope = RowScope(source, hasWindow: false)
    let bound = try context.binder(scope).bind(written.value)
    guard bound.isConstant, scope.named.isEmpty else {
      guard column.type.form != .time || bound.type.form != .text else {
        throw ScriptError(.type, "`\(wanted)` is a TIMESTAMP: convert with `to_timestamp`", at: written.value.span)
      }
      return Setting(index: index, value: written.value, constant: nil)
    }
    return Setting(
      index: index, value: written.value, constant: try ValueReader(context).value(written.value, for: column))
  }

  private func column(_ index: Int) -> SeriesColumn {
    SeriesColumn(name: source.columns[index].name, type: source.columns[index].type)
  }

  /// Some columns of the rows that the conditions leave, and then the value of each setting.
  private func select(_ keys: [Int], _ settings: [Setting], readsTags: Bool) throws -> SeriesResult {
    let computed = settings.filter { $0.constant == nil }.map(\.value)
    var query = SelectStatement()
    query.items = (keys.map { Expression(.quotedColumn(column($0).name)) } + computed).map {
      SelectItem(expression: $0)
    }
    query.source = TableSource(.table(name.expression), alias: statement.alias, span: name.span)
    query.conditions = statement.conditions
    query.readsTags = readsTags
    let context = try context.counting(operands: statement.conditions + computed)
    if context.refusesTicks {
      // A scan does not bind the conditions that its bounds stand for.
      let binder = context.binder(RowScope(source, hasWindow: false))
      for condition in statement.conditions { _ = try binder.bind(condition) }
    }
    let run = QueryRun(context: context)
    let cuts: CutTimes = CutTimes()
    var result: SeriesResult = try CutTimes.ofTask.withValue(cuts) {
      try context.caller?.whileLearning { try run.run(query) } ?? run.run(query)
    }
    if result.count > 0 { try cuts.report(storedBy: query) }
    if result.precision > source.precision {
      let finer: SeriesClock = SeriesClock(precision: result.precision, zone: clock.zone)
      let shown: ArraySlice<Vector> = try result.table(finer).snapshot.columns[keys.count...]
      for (setting, values) in zip(settings.filter { $0.constant == nil }, shown) where values.type.isTemporal {
        try column(setting.index).checkLosses(values, source.precision)
      }
    }
    try result.convertTimes(to: source.precision)
    for (offset, setting) in settings.enumerated() {
      guard let constant = setting.constant else { continue }
      let column = column(setting.index)
      result.columns.insert(column, at: keys.count + offset)
      result.values.insert(
        try Vector.repeating(constant, column.type.form, count: result.count), at: keys.count + offset)
    }
    return result
  }

  private func updateRows(_ settings: [Setting]) throws {
    var keys = source.orderingColumns
    if case .family = found { keys.append(source.columns.count - 1) }
    let result: SeriesResult = try select(keys, settings, readsTags: false)
    var insert = BulkInsert(owner.site, owner.session, zone: context.clock.zone)
    insert.isUpdate = true
    try insert.insert(
      try result.table(clock).snapshot, of: result.columns, into: found,
      columns: (keys + settings.map(\.index)).map { column($0).name })
  }

  private func updateTags(_ settings: [Setting]) throws {
    for expression in statement.conditions + settings.map(\.value) {
      let scope = RowScope(source, hasWindow: false)
      _ = try context.binder(scope).bind(expression)
      guard let index = scope.named.filter({ $0 < source.valueCount }).min() else { continue }
      throw ScriptError(
        .value, "an `update` of tags can filter only by tags and `tbname`, not by `\(column(index).name)`",
        at: expression.span)
    }
    let result = try select([source.columns.count - 1], settings, readsTags: true)
    let shown = try result.table(clock).snapshot.columns
    let values = try settings.enumerated().map { offset, setting in
      let tag = column(setting.index)
      let (given, zone) = try tag.zoned(
        shown[offset + 1], ofType: result.columns[offset + 1].type, sessionZone: context.clock.zone)
      let stored: Vector = try tag.fitting(given, SeriesClock(precision: source.precision, zone: zone))
      try tag.checkLosses(shown[offset + 1], source.precision)
      return try tag.values(of: stored, source.precision)
    }
    let effects = (0..<result.count).compactMap { row -> SeriesEffect? in
      guard let table = found.database.table(result.values[0].text(at: row)) else { return nil }
      var tags = table.tags
      for (setting, column) in zip(settings, values) {
        let form = source.columns[setting.index].type.form
        tags[setting.index - source.valueCount] = setting.constant ?? Scalar(column, at: row, form)
      }
      return tags == table.tags ? nil : .setTags(SeriesPath(table), tags)
    }
    try owner.site.commit(effects)
    owner.session.matchedRowCount = result.count
  }
}
