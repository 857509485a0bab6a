import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// Values for the parameters of an insert, in vectors of LONG, DOUBLE or STRING. Timestamps count ticks.
package struct BoundRows {
  /// Empty when the statement names its table.
  package var tableNames: [String]
  /// The number of rows of each table.
  package var rowCounts: [Int]
  /// Each has an element for each table. Tables that exist need none.
  package var tags: [Vector]
  /// Each has the rows of all tables.
  package var columns: [Vector]
  /// Empty, or for each column: the null rows that keep their stored value, and TDengine's type of its numbers.
  package var details: [(keptRows: [Int], typeCode: Int?)] = []

  package init(tableNames: [String], rowCounts: [Int], tags: [Vector], columns: [Vector]) {
    self.tableNames = tableNames
    self.rowCounts = rowCounts
    self.tags = tags
    self.columns = columns
  }
}

/// `insert into t [using s [(tags)] tags (…)] [(columns)] values (…)`, where the table, tags and values may be `?`;
/// or `insert into s (tbname, …) values (?, …)`. Batches are checked and stored as columns.
package final class PreparedInsert {
  private let target: InsertStatement.Target
  private let table: QualifiedName
  private let values: [Expression?]
  /// The index of `tbname` among the columns of a super table.
  private let nameIndex: Int?

  /// The columns and tags of each table or super table when the statement first met it, by its store.
  private var met: [ObjectIdentifier: Meeting] = [:]

  private struct Meeting {
    weak var store: RowStore?
    var columns: [SeriesColumn]
    var tags: [SeriesColumn]
    /// The number of `RowStore.renames` that these names have followed.
    var renameCount: Int
  }

  /// A column or tag, and the constant that it gets; nil for a parameter. One that has been dropped has no index.
  private typealias Slot = (index: Int?, constant: Expression?)

  /// The slots of the statement in one table or super table.
  private struct Layout {
    var columns: [Slot] = []
    var tags: [Slot] = []
    var fields: [ParameterField] = []
  }

  init(_ statement: InsertStatement, parameterCount: Int) throws {
    var target = statement.targets[0]
    // The parser reads `log (ts, v)` as a call.
    if case .call(let name, let arguments) = target.table.kind {
      target.columns = arguments.compactMap { $0.value?.seriesName }
      target.table = name
    }
    guard statement.targets.count == 1, case .values(let groups) = target.rows, groups.count == 1,
      let table = target.table.tableName
    else { throw KernelError.unsupported("an insert with parameters has one table and one row of values") }
    let operands = groups[0].map { $0?.seriesName } + (target.subtable?.tagValues ?? []).map(\.seriesName)
    guard (operands + [table.last]).count(where: ParameterLiterals.isPrepared) == parameterCount else {
      throw KernelError.unsupported("a parameter of an insert is the table, a whole tag or a whole value")
    }
    self.target = target
    self.table = table
    values = groups[0]
    nameIndex = target.columns.firstIndex { $0.text.lowercased() == SeriesSource.tableName }
  }

  /// Whether the names of the tables are bound.
  package var takesTableName: Bool {
    ParameterLiterals.isPrepared(nameIndex.map { $0 < values.count ? values[$0]?.seriesName : nil } ?? table.last)
  }

  // MARK: Tables

  /// The super table that the statement names.
  private func family(_ site: SeriesSite, _ session: SessionContext) throws -> SuperTable? {
    guard var name = target.subtable?.superTable ?? (nameIndex == nil ? nil : table) else { return nil }
    if name.parts.count == 1 { name.parts.insert(contentsOf: table.qualifiers, at: 0) }
    guard case .family(let family) = try site.tableOrFamily(name, in: session, for: .insert) else {
      throw KernelError(.name, "`\(name.last.text)` is not a super table")
    }
    return family
  }

  /// The database, if there is one, and the table of a bound name. Both are in small letters unless they are quoted.
  /// `exact` is the table with its capitals, which counts if only that one exists.
  private typealias BoundName = (database: String?, table: String, exact: String?)

  private static func split(_ name: String) -> BoundName {
    let isPlain = { (byte: UInt8) in byte != 0x60 && byte != 0x2E && !(0x41...0x5A).contains(byte) }
    if name.withBytes({ $0.allSatisfy(isPlain) }) { return (nil, name, nil) }
    var (parts, exact, isQuoted) = ([""], "", false)
    for character in name {
      if character == "`" {
        isQuoted.toggle()
      } else if character == ".", !isQuoted, parts.count == 1 {
        parts.append("")
        exact = ""
      } else {
        exact.append(character)
        parts[parts.count - 1] += isQuoted ? String(character) : character.lowercased()
      }
    }
    return (parts.count == 2 ? parts[0] : nil, parts[parts.count - 1], exact)
  }

  /// The database of table names without one.
  private func databaseName(_ family: SuperTable?, _ session: SessionContext) -> String? {
    table.qualifiers.first?.seriesText ?? family?.database.name ?? session.timeSeriesDatabase
  }

  private func ownName(_ context: @autoclosure () -> QueryContext) throws -> String {
    guard let nameIndex else { return table.last.seriesText }
    let column = SeriesColumn(name: SeriesSource.tableName, type: .text)
    guard nameIndex < values.count,
      case .text(let name) = try ValueReader(context()).value(values[nameIndex], for: column)
    else { throw KernelError.value("`tbname` is the name of a child table") }
    return name
  }

  /// The slots in the columns and tags that a table had when the statement first met it. Their values must not move to
  /// other columns when these change.
  private func layout(
    for table: InsertPart.Target, using family: SuperTable?, _ session: SessionContext
  ) throws -> Layout {
    let store: RowStore = table.store
    let present = Meeting(
      store: store, columns: table.columns, tags: family?.tags ?? [], renameCount: store.renames.count)
    var first: Meeting = met[ObjectIdentifier(store)].flatMap { $0.store === store ? $0 : nil } ?? present
    for (old, new) in store.renames[first.renameCount...] {
      if let index = first.columns.index(of: old) { first.columns[index].name = new }
      if let index = first.tags.index(of: old) { first.tags[index].name = new }
    }
    first.renameCount = present.renameCount
    // As in TDengine, values without a list of columns have to fill all columns of a normal table.
    if case .table = table, target.columns.isEmpty, first.columns.count != present.columns.count { first = present }
    let layout: Layout = try layout(present, as: first, table.database.precision) { name in
      let text: String = "`\(name)` of `\(table.name)` was dropped after an insert had been prepared for it"
      guard case .family = table else { throw KernelError(.value, text, hint: "prepare the statement again") }
      session.site.notifyOnce(["\(text), so the values of that parameter are not stored"])
    }
    met[ObjectIdentifier(store)] = first
    return layout
  }

  private func layout(
    _ present: Meeting, as first: Meeting, _ precision: TimePrecision, dropped: (String) throws -> Void
  ) throws -> Layout {
    var layout = Layout()
    let nameField = ParameterField(
      SeriesColumn(name: SeriesSource.tableName, type: DataType(.varchar, length: 269)), .tableName, precision)
    /// - Returns: false if there has been no such column or tag.
    func add(_ value: Expression?, to name: String, isTag: Bool) throws -> Bool {
      let (own, former) = isTag ? (present.tags, first.tags) : (present.columns, first.columns)
      let index: Int? = own.index(of: name)
      guard let column = index.map({ own[$0] }) ?? former.first(where: { $0.name == name }) else { return false }
      guard let value else { throw KernelError.arguments("`\(column.name)` gets no value") }
      if index == nil { try dropped(name) }
      guard index == nil || !(isTag ? layout.tags : layout.columns).contains(where: { $0.index == index }) else {
        throw KernelError(.name, "a column is named twice", rule: .rowSyntax)
      }
      let isBound = ParameterLiterals.isPrepared(value.seriesName)
      if isBound { layout.fields.append(ParameterField(column, isTag ? .tag : .column, precision)) }
      let slot: Slot = (index, isBound ? nil : value)
      if isTag { layout.tags.append(slot) } else { layout.columns.append(slot) }
      return true
    }
    if nameIndex == nil, takesTableName { layout.fields.append(nameField) }
    if let clause = target.subtable {
      let names = clause.tagNames.isEmpty ? first.tags.map(\.name) : clause.tagNames.map(\.seriesText)
      guard names.count == clause.tagValues.count else {
        throw KernelError(.arguments, "\(names.count) tags get \(clause.tagValues.count) values", rule: .tagCount)
          .hinting("give one value for each tag")
      }
      for (name, value) in zip(names, clause.tagValues) where try !add(value, to: name, isTag: true) {
        throw KernelError.noColumn(name, among: present.tags.map(\.name))
      }
    }
    let names = target.columns.isEmpty ? first.columns.map(\.name) : target.columns.map(\.seriesText)
    guard names.count == values.count else {
      throw KernelError(.shape, "a row of \(values.count) values for \(names.count) columns", rule: .columnCount)
    }
    for (position, name) in names.enumerated() {
      if position == nameIndex {
        if takesTableName { layout.fields.append(nameField) }
      } else if try !add(values[position], to: name, isTag: false),
        try nameIndex == nil || !add(values[position], to: name, isTag: true)
      {
        throw KernelError.noColumn(name, among: present.columns.map(\.name))
      }
    }
    return layout
  }

  /// The parameters in the order of the statement.
  /// - Parameter tableName: the bound name, which tells the columns of `insert into ? values (…)`.
  package func fields(tableName: String?, in session: SessionContext) throws -> [ParameterField] {
    let site = SeriesSite.of(session)
    return try site.withLock(on: .databases([]), reads: false) {
      if let family = try family(site, session) {
        return try layout(for: .family(family), using: family, session).fields
      }
      let own: BoundName = (nil, table.last.seriesText, nil)
      guard let name = takesTableName ? tableName.map(Self.split) : own else {
        throw KernelError.value("the columns are unknown without a table: write `using` and the super table")
      }
      let database = try site.databaseInUse(name.database ?? databaseName(nil, session))
      guard let table = database.table(name.table) ?? name.exact.flatMap(database.table) else {
        throw database.noTable(name.table)
      }
      try site.require(.insert, to: SeriesSite.Found.table(table).secured)
      return try layout(for: SeriesMember.table(table).target, using: nil, session).fields
    }
  }

  // MARK: Rows

  /// Stores batches as one statement.
  /// - Returns: the number of rows.
  /// - Throws: `.arguments`, `.type` or `.range` for values that do not fit; then nothing is stored.
  package func run(_ batches: [BoundRows], in session: SessionContext) throws -> Int {
    let site = SeriesSite.of(session)
    let names = batches.map { $0.tableNames.map(Self.split) }
    var databases = Set<String>()
    for batch in names {
      for case (let database?, _, _) in batch { databases.insert(database) }
    }
    for name in [table, target.subtable?.superTable] {
      if let database = name?.qualifiers.first?.seriesText ?? session.timeSeriesDatabase { databases.insert(database) }
    }
    return try site.withLock(on: .databases(databases.sorted()), reads: false) {
      try site.journalForWriting()
      let run = StatementRun(site, session, [:])
      let family = try family(site, session)
      let parts = try zip(batches, names).flatMap { try self.parts($0, names: $1, family, run) }
      guard !parts.isEmpty else { return 0 }
      var further: [SeriesEffect] = []
      if let written = target.subtable?.options, !written.isEmpty {
        let options = try run.options(written, over: TableOptions())
        further = parts.flatMap { part in
          part.newChildren.flatMap { options.effects(for: SeriesPath(part.database.name, $0.name)) }
        }
      }
      return try site.store(parts, further: further)
    }
  }

  /// The tables of a batch that share a store.
  private struct Group {
    let target: InsertPart.Target
    /// For each table its index in the batch, and its ordinal as `InsertPart.tables` has it.
    var members: [(index: Int, ordinal: Int32)] = []
    var newChildren: [(index: Int, name: String)] = []
  }

  private func groups(
    _ names: [BoundName], _ family: SuperTable?, _ run: StatementRun
  ) throws -> [Group] {
    var groups: [Group] = []
    var groupIndices: [ObjectIdentifier: Int] = [:]
    var newOrdinals: [String: Int32] = [:]
    var usual: SeriesDatabase?
    // The ordinal of the table before, if that is a child of `family` and in the last group; else -1.
    var last: Int32 = -1
    for (index, var name) in names.enumerated() {
      try Interruption.check(atRow: index)
      if last >= 0, name.database == nil, let ordinal = try family?.ordinal(of: name.table, behind: last) {
        last = Int32(ordinal)
        groups[groups.count - 1].members.append((index, last))
        continue
      }
      if name.database == nil, usual == nil { usual = try run.site.databaseInUse(databaseName(family, run.session)) }
      let database = try (name.database == nil ? usual : nil) ?? run.site.databaseInUse(name.database)
      if let exact = name.exact, !database.hasTable(name.table), database.table(exact) != nil { name.table = exact }
      let target: InsertPart.Target
      var ordinal = family?.database === database ? try family?.ordinal(of: name.table) : nil
      if let family, ordinal != nil {
        target = .family(family)
      } else if let table = database.table(name.table), nameIndex == nil {
        ordinal = table.ordinal
        target = table.family.map { .family($0) } ?? .table(table)
      } else if let family, family.database === database {
        try database.requireNew(name.table)
        target = .family(family)
      } else {
        throw database.noTable(name.table)
      }
      let store = ObjectIdentifier(target.store)
      let isLast = groups.last.map { ObjectIdentifier($0.target.store) == store } == true
      let group = isLast ? groups.count - 1 : groupIndices[store] ?? groups.count
      if group == groups.count {
        groupIndices[store] = group
        groups.append(Group(target: target))
      }
      if ordinal == nil, newOrdinals[name.table] == nil {
        groups[group].newChildren.append((index, name.table))
        newOrdinals[name.table] = -Int32(groups[group].newChildren.count)
      }
      groups[group].members.append((index, ordinal.map { Int32($0) } ?? newOrdinals[name.table] ?? 0))
      let isOfFamily = group == groups.count - 1 && target.store === family?.store && usual === family?.database
      last = isOfFamily ? ordinal.map { Int32($0) } ?? -1 : -1
    }
    return groups
  }

  private func parts(
    _ batch: BoundRows, names: [BoundName], _ family: SuperTable?, _ run: StatementRun
  ) throws -> [InsertPart] {
    var names = names
    if !takesTableName {
      let own: BoundName = (nil, try ownName(run.context(.milliseconds)), nil)
      names = batch.rowCounts.map { _ in own }
    }
    guard names.count == batch.rowCounts.count else {
      throw KernelError.arguments("the name of the table is not bound")
    }
    let starts = batch.rowCounts.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1) }
    let groups = try groups(names, family, run)
    let hasKeptRows: Bool = batch.details.contains { !$0.keptRows.isEmpty }
    return try groups.flatMap { group -> [InsertPart] in
      var tables: [Int32] = []
      for (index, ordinal) in group.members { tables += repeatElement(ordinal, count: batch.rowCounts[index]) }
      guard !tables.isEmpty else { return [] }
      var values = batch.columns
      var own: [Int] { group.members.flatMap { starts[$0.index]..<starts[$0.index + 1] } }
      if groups.count > 1 { values = try values.map { [own] in try $0.gather(own) } }
      let context = run.context(group.target.database.precision)
      let columns = group.target.columns
      let layout = try layout(for: group.target, using: family, run.session)
      let given = try Self.vectors(layout.columns, of: columns, bound: values, count: tables.count, context)
      let rows = try NewRows(given, of: columns, count: tables.count, context.clock.precision)
      let part: InsertPart =
        switch group.target {
        case .table(let table): InsertPart(rows, for: table)
        case .family(let family):
          InsertPart(
            rows, of: family, newChildren: try Self.children(group, of: family, layout, batch, context), tables: tables)
        }
      guard hasKeptRows else { return [part] }
      var kept: [Int: Set<Int>] = [:]
      for case (let (index?, _), let (rows, _)) in zip(layout.columns.filter { $0.constant == nil }, batch.details) {
        for row in rows { kept[row, default: []].insert(index) }
      }
      return try part.omitting(own.map { kept[$0] ?? [] })
    }
  }

  private static func children(
    _ group: Group, of family: SuperTable, _ layout: Layout, _ batch: BoundRows, _ context: QueryContext
  ) throws -> [InsertPart.NewChild] {
    guard !group.newChildren.isEmpty else { return [] }
    guard batch.tags.allSatisfy({ $0.count == batch.rowCounts.count }) else {
      throw KernelError.arguments("a tag has one value for each table")
    }
    let bound = try batch.tags.map { try $0.gather(group.newChildren.map(\.index)) }
    let given = try vectors(layout.tags, of: family.tags, bound: bound, count: group.newChildren.count, context)
    let tags = try family.tags.indices.map { index in
      try given[index].map { try family.tags[index].values(of: $0, context.clock.precision) }
    }
    return group.newChildren.enumerated().map { row, child in
      let own = zip(tags, family.tags).map { values, tag in values.map { Scalar($0, at: row, tag.type.form) } ?? .null }
      return InsertPart.NewChild(name: child.name, tags: own)
    }
  }

  /// The stored values of some slots, by the index of their column.
  private static func vectors(
    _ slots: [Slot], of columns: [SeriesColumn], bound: [Vector], count: Int, _ context: QueryContext
  ) throws -> [Int: Vector] {
    let wanted = slots.count { $0.constant == nil }
    guard bound.count == wanted else { throw PreparedStatement.wrongCount(bound.count, wanted, "values or tags") }
    var rest = bound[...]
    var vectors: [Int: Vector] = [:]
    for (index, constant) in slots {
      let values: Vector? = constant == nil ? rest.removeFirst() : nil
      guard let index else { continue }
      let column = columns[index]
      if let values {
        vectors[index] = try column.fitting(bound: try column.type.texts(ofBound: values), context.clock)
        continue
      }
      let value = try ValueReader(context).value(constant, for: column)
      vectors[index] = try column.stored(try .repeating(value, column.type.form, count: count), context.clock.precision)
    }
    return vectors
  }
}

extension SeriesColumn {
  /// Bound values as `insert` converts them. The kernels of `append!` would cut a fraction instead of rounding it.
  fileprivate func fitting(bound values: Vector, _ clock: SeriesClock) throws -> Vector {
    guard values.type == .double, type.kind != .double else { return try fitting(values, clock) }
    let numbers = UnsafeBufferPointer(start: values.pointer(Double.self), count: values.count)
    if type.kind == .float, !numbers.contains(where: { Float($0) == .null }) { return try fitting(values, clock) }
    var result: Vector = try type.storage(clock.precision).empty(capacity: values.count)
    for row in 0..<values.count {
      try type.append(try fitting(Scalar(values, at: row), clock), to: &result, clock.precision)
    }
    return result
  }
}

extension DataType {
  /// Bound bytes in the text form that a column of the type reads. Other values stay.
  fileprivate func texts(ofBound values: Vector) throws -> Vector {
    guard kind == .varbinary || kind == .geometry, values.type == .string else { return values }
    let texts = try StringVector(count: 0)
    for row in 0..<values.count {
      let text = values.text(at: row)
      let bytes = ForeignBytes.bytes(of: text)
      if values.isNull(at: row) {
        try texts.appendText("")
      } else if kind == .varbinary {
        try texts.appendText(ShapeBinary.hexText(bytes))
      } else {
        // Well-known binary begins with its byte order, and well-known text with a letter.
        try texts.appendText(bytes.first ?? 0 < 2 ? try ShapeBinary.text(of: bytes) : text)
      }
    }
    return texts
  }
}
