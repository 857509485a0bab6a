import WeirAnalytics
import WeirRuntime
import WeirSyntax
import WeirTables

/// `insert into t1 [using …] [(columns)] values (…) … [t2 …]`: everything is read and checked before anything is
/// stored.
///
/// The first pass finds the tables, and the second converts the values. Rows for children of one super table become
/// one part, so that the journal, the store and the streams handle them as a batch. Script code among the values can
/// make or alter a later table, so with such values both passes go table by table.
final class InsertRun {
  /// The rows of an `InsertPart` that is being built. They have one store and one list of columns.
  private final class Draft {
    let target: InsertPart.Target
    let columns: [SeriesColumn]
    let tags: [SeriesColumn]
    /// The list of columns as it was written.
    let names: [Identifier]
    /// Whether each row names its child table.
    let namesChildren: Bool
    /// For each value of a row that is stored, its position in the row and the index of its column.
    let slots: [(position: Int, column: Int)]
    let reader: ValueReader
    /// The position among the drafts of the statement.
    let number: Int
    var vectors: [Vector]
    /// As `InsertPart.tables`, with an element for each row.
    var tables: [Int32] = []
    var newChildren: [InsertPart.NewChild] = []
    var newOrdinals: [String: Int32] = [:]
    /// For the rows of a file, the typed parser of each slot.
    var lanes: [CellLane?] = []
    /// The number of values that a row has.
    var width: Int { names.isEmpty ? columns.count : names.count }

    init(
      _ target: InsertPart.Target, _ names: [Identifier], namesChildren: Bool, _ reader: ValueReader, number: Int
    ) throws {
      self.target = target
      self.names = names
      self.namesChildren = namesChildren
      self.reader = reader
      self.number = number
      columns = target.columns
      tags = target.tags
      slots = try InsertRun.slots(names, in: target, namesChildren: namesChildren)
      vectors = try columns.map { try $0.type.storage(target.database.precision).empty() }
    }
  }

  /// Consecutive rows of the statement whose values have not been converted yet.
  private struct Run {
    let draft: Draft
    var rows: Range<Int>
    let span: SourceSpan
  }

  /// The child tables that the statement makes, by database and name.
  private typealias NewChildren = [ObjectIdentifier: [String: (family: SuperTable, child: InsertPart.NewChild)]]

  private let owner: StatementRun
  private let site: SeriesSite
  private let written: InsertValues
  /// Whether the values are the cells of a file.
  private var isOfFile: Bool { written.file != nil }
  private var created: NewChildren = [:]
  /// The error for a child that is made under two super tables. The errors of its target's values come first.
  private var conflict: KernelError?
  private var parts: [InsertPart] = []
  private var drafts: [Draft] = []
  private var convertedDrafts: [Draft] = []
  private var lastDrafts: [ObjectIdentifier: Draft] = [:]
  /// The number of the last draft with a new child.
  private var lastCreating = 0
  private var runs: [Run] = []
  private var lastDatabase: (qualifier: Identifier?, database: SeriesDatabase)?
  /// Whether all values have been checked. An error before that has changed nothing.
  private(set) var isChecked = false

  init(_ run: StatementRun, _ values: InsertValues) {
    owner = run
    site = run.site
    written = values
  }

  /// - Precondition: the task holds the lock of the site.
  func run() throws {
    let schemaVersion = site.schemaVersion
    let options = try findingTables(then: newOptions)
    let databases = parts.map(\.database) + drafts.map(\.target.database)
    let database = databases.allSatisfy { $0 === databases[0] } ? databases.first : nil
    let rowCount = parts.reduce(0) { $0 + $1.rows.count } + drafts.reduce(0) { $0 + $1.tables.count }
    if site.schemaVersion != schemaVersion || !written.areConstant {
      try (convertedDrafts + drafts).forEach(requireUnchanged)
    }
    let keyCount = try site.store(rowCount, in: database, further: options) {
      let check: InsertCheck = InsertCheck(zone: site.zone(of: owner.session))
      try site.lock.released {
        try convertValues()
        try check.report(parts)
      }
      isChecked = true
      return parts
    }
    // TDengine's clients count the rows with one key as one.
    owner.session.matchedRowCount = owner.session.prefersTimeSeries ? keyCount : rowCount
  }

  /// Runs the first pass, and then `last`.
  /// - Throws: the error that comes first in the statement, which may be that of a value.
  private func findingTables(then last: () throws -> [SeriesEffect]) throws -> [SeriesEffect] {
    do {
      for index in written.targets.indices {
        let schemaVersion = site.schemaVersion
        try addTarget(at: index)
        guard !written.areConstant else { continue }
        // Script code must not run under a claim either.
        try convertRuns()
        lastDatabase = nil
        if site.schemaVersion != schemaVersion { lastDrafts = [:] }
      }
      return try last()
    } catch {
      try convertValues()
      throw error
    }
  }

  /// Script code among the values can alter or drop a table after the first pass has found it.
  /// - Throws: `.value` for rows that no longer fit their tables.
  private func requireUnchanged(_ draft: Draft) throws {
    let path = SeriesPath(draft.target.database.name, draft.target.name)
    var hasAllChildren = true
    if case .family(let family) = draft.target {
      let database = family.database
      hasAllChildren =
        draft.tables.allSatisfy { $0 < 0 || family.members[Int($0)] != nil }
        && draft.newChildren.allSatisfy { !database.hasTable($0.name) || database.table($0.name)?.family === family }
    }
    // Another name or a longer string does no harm.
    func fit(_ old: [SeriesColumn], _ new: [SeriesColumn]) -> Bool {
      old.elementsEqual(new) { $0.type.kind == $1.type.kind && $0.type.length <= $1.type.length }
    }
    guard hasAllChildren, site.found(path)?.ownStore === draft.target.store, fit(draft.columns, draft.target.columns),
      draft.newChildren.isEmpty || fit(draft.tags, draft.target.tags)
    else { throw KernelError.value("a function among the values has altered or dropped \(path)") }
  }

  /// `ttl` and `comment` of the child tables that the statement makes.
  private func newOptions() throws -> [SeriesEffect] {
    guard !created.isEmpty else { return [] }
    return try written.targets.compactMap { target -> SeriesEffect? in
      guard let options = target.subtable?.options, !options.isEmpty, let name = target.name else { return nil }
      let database = try site.database(of: name, in: owner.session)
      let child = name.last.seriesText
      guard !database.hasTable(child) else { return nil }
      return .setOptions(SeriesPath(database.name, child), try owner.options(options, over: TableOptions()))
    }
  }

  // MARK: Tables

  private func addTarget(at index: Int) throws {
    try Interruption.check(atRow: index)
    let target = written.targets[index]
    guard let name = target.name else { throw ScriptError(.type, "rows go into a table", at: target.span) }
    if let rows = target.rows {
      do { try add(rows, target, name) } catch { throw ScriptError(error, at: target.span) }
    } else if let whole = written.statement?.targets[index], case .file(let file) = whole.rows {
      try addFile(file, into: whole)
    } else {
      throw ScriptError(
        .unsupported, "an insert with `using`, or into several tables, takes `values` or `file`", at: target.span,
        hint: "run `create table … using … tags (…)` first, and then one `insert into … select` for each table")
    }
    // The conflict belongs to no line of a file, so the run of the whole statement reports it.
    if let conflict, !isOfFile { throw conflict }
  }

  private func database(of name: QualifiedName) throws -> SeriesDatabase {
    let qualifier = name.parts.count == 2 ? name.parts[0] : nil
    if let last = lastDatabase, last.qualifier?.text == qualifier?.text, last.qualifier?.isQuoted == qualifier?.isQuoted
    {
      return last.database
    }
    let database = try site.database(of: name, in: owner.session)
    lastDatabase = (qualifier, database)
    return database
  }

  private func add(_ rows: Range<Int>, _ target: InsertValues.Target, _ name: QualifiedName) throws {
    let (database, table) = (try database(of: name), name.last.seriesText)
    if let known = database.table(table) { return try add(rows, target, to: known) }
    try site.awaitTable(table, in: database)
    if let known = database.table(table) { return try add(rows, target, to: known) }
    if let clause = target.subtable {
      try database.requireNew(table)
      let (family, tags) = try owner.tags(clause, in: database)
      return try add(rows, target, toNew: InsertPart.NewChild(name: table, tags: tags), of: family)
    }
    if let (family, child) = created[ObjectIdentifier(database)]?[table] {
      return try add(rows, target, toNew: child, of: family)
    }
    guard let family = database.superTable(table) else { throw database.noTable(table) }
    try addNamedRows(rows, target, to: family)
  }

  private func add(
    _ rows: Range<Int>, _ target: InsertValues.Target, to table: SeriesTable, namesChildren: Bool = false
  ) throws {
    let destination: InsertPart.Target = table.family.map { .family($0) } ?? .table(table)
    let draft = try draft(for: destination, target.columns, namesChildren: namesChildren, creates: false)
    add(rows, ofTable: Int32(table.ordinal), to: draft, at: target.span)
    if let clause = target.subtable { try owner.reportIgnoredTags(clause, of: table, draft.reader) }
  }

  private func add(_ rows: Range<Int>, ofTable ordinal: Int32, to draft: Draft, at span: SourceSpan) {
    draft.tables.append(contentsOf: repeatElement(ordinal, count: rows.count))
    let last = runs.count - 1
    guard last >= 0, runs[last].draft === draft, runs[last].rows.upperBound == rows.lowerBound, runs[last].span == span
    else { return runs.append(Run(draft: draft, rows: rows, span: span)) }
    runs[last].rows = runs[last].rows.lowerBound..<rows.upperBound
  }

  private func add(
    _ rows: Range<Int>, _ target: InsertValues.Target, toNew child: InsertPart.NewChild, of family: SuperTable,
    namesChildren: Bool = false
  ) throws {
    let draft = try draft(for: .family(family), target.columns, namesChildren: namesChildren, creates: true)
    let ordinal = draft.newOrdinals[child.name] ?? Int32(-1 - draft.newChildren.count)
    if draft.newOrdinals.updateValue(ordinal, forKey: child.name) == nil { draft.newChildren.append(child) }
    add(rows, ofTable: ordinal, to: draft, at: target.span)
    lastCreating = draft.number
    note(child, of: family)
  }

  private func note(_ child: InsertPart.NewChild, of family: SuperTable) {
    let earlier = created[ObjectIdentifier(family.database), default: [:]]
      .updateValue((family, child), forKey: child.name)
    guard let earlier, earlier.family !== family, conflict == nil else { return }
    conflict = KernelError(.name, "`\(child.name)` is no child of \(family.name)", rule: .ownSuperTable)
  }

  /// The last draft of a store if it takes such rows, else a new one. So the rows of a store keep their order, and
  /// tables are created in the order of the statement.
  private func draft(
    for target: InsertPart.Target, _ names: [Identifier], namesChildren: Bool, creates: Bool
  ) throws -> Draft {
    let store = ObjectIdentifier(target.store)
    if let last = lastDrafts[store], last.namesChildren == namesChildren, !creates || last.number >= lastCreating,
      last.names.elementsEqual(names, by: { $0.text == $1.text && $0.isQuoted == $1.isQuoted })
    {
      return last
    }
    let known = drafts.last.flatMap { $0.target.database === target.database ? $0.reader : nil }
    let reader = known ?? ValueReader(owner.context(target.database.precision))
    let draft = try Draft(target, names, namesChildren: namesChildren, reader, number: drafts.count)
    drafts.append(draft)
    lastDrafts[store] = draft
    return draft
  }

  /// The columns that the values of a row are for.
  private static func slots(
    _ names: [Identifier], in target: InsertPart.Target, namesChildren: Bool
  ) throws -> [(position: Int, column: Int)] {
    let columns = target.columns
    guard !names.isEmpty else { return columns.indices.map { ($0, $0) } }
    let namePosition = namesChildren ? position(ofTableNameIn: names) : nil
    let tags = namesChildren ? target.tags : []
    let stored = names.indices.filter { $0 != namePosition && tags.index(of: names[$0]) == nil }
    guard !stored.isEmpty else {
      throw KernelError(.shape, "a row of 0 values for \(columns.count) columns", rule: .columnCount)
    }
    let slots = try stored.map { position -> (position: Int, column: Int) in
      let name = names[position]
      guard let column = columns.index(of: name) else {
        throw ScriptError(KernelError.noColumn(name.text, among: columns.map(\.name)), at: name.span)
      }
      return (position, column)
    }
    guard Set(slots.map(\.column)).count == slots.count else {
      throw KernelError(.name, "a column is named twice", rule: .rowSyntax)
    }
    guard slots.contains(where: { $0.column == 0 }) else {
      throw KernelError(
        .value, "the timestamp in the first column of a row must not be missing or null", rule: .timestampColumn)
    }
    return slots
  }

  private static func position(ofTableNameIn names: [Identifier]) -> Int? {
    names.firstIndex { $0.text.lowercased() == SeriesSource.tableName }
  }

  /// `insert into s (tbname, tag, ts, c) values ('t1', …)`
  private func addNamedRows(_ rows: Range<Int>, _ target: InsertValues.Target, to family: SuperTable) throws {
    guard let position = Self.position(ofTableNameIn: target.columns) else {
      throw KernelError(
        .value, "a super table has no rows of its own: name a child, or give `tbname` with each row", rule: .rowSyntax)
    }
    let reader = ValueReader(owner.context(family.database.precision))
    let nameColumn = SeriesColumn(name: SeriesSource.tableName, type: .text)
    let tagIndices = target.columns.map { family.tags.index(of: $0) }
    for row in rows {
      try Interruption.check(atRow: row)
      let first = try firstValue(of: row, width: target.columns.count, names: target.columns.map(\.text))
      // The draft of the row before takes any child that exists.
      if row > rows.lowerBound, let name = written.file?.text(at: first + position),
        let known = family.database.table(name), known.family === family
      {
        add(row..<row + 1, ofTable: Int32(known.ordinal), to: runs[runs.count - 1].draft, at: target.span)
        continue
      }
      guard case .text(let name) = try value(at: first + position, for: nameColumn, reader) else {
        throw KernelError.value("`tbname` is the name of a child table")
      }
      let known = family.database.table(name)
      if let known, known.family === family {
        try add(row..<row + 1, target, to: known, namesChildren: true)
        guard written.areConstant, target.subtable == nil else { continue }
        for case (let index, let tag?) in tagIndices.enumerated() {
          try owner.reportIgnoredTag(tag, of: known, reader) {
            try value(at: first + index, for: family.tags[tag], reader)
          }
        }
        continue
      }
      var tags = [Scalar](repeating: .null, count: family.tags.count)
      do {
        guard known == nil else {
          throw KernelError(.name, "`\(name)` is no child of \(family.name)", rule: .ownSuperTable)
        }
        for case (let index, let tag?) in tagIndices.enumerated() {
          tags[tag] = try value(at: first + index, for: family.tags[tag], reader)
        }
        try family.database.requireNew(name)
      } catch {
        // An error among the values of this row comes first.
        let draft = try draft(for: .family(family), target.columns, namesChildren: true, creates: false)
        runs.append(Run(draft: draft, rows: row..<row + 1, span: target.span))
        throw error
      }
      let child = InsertPart.NewChild(name: name, tags: tags)
      try add(row..<row + 1, target, toNew: child, of: family, namesChildren: true)
    }
  }

  private func addFile(_ file: Expression, into target: InsertStatement.Target) throws {
    try convertValues()
    guard case .text(let path) = try ValueReader(owner.context(.milliseconds)).text(of: file) else {
      throw ScriptError(.type, "the name of a file is a string", at: file.span)
    }
    let name = Expression(.constant(.string(StringLiteral(path, style: .single))), span: file.span)
    let own = try ValueFile(name, owner.session).read(into: target) { values in
      let run = InsertRun(owner, values)
      run.created = created
      _ = try run.findingTables { [] }
      try run.convertValues()
      convertedDrafts += run.convertedDrafts
      return run.parts
    }
    parts += own
    for part in own {
      guard let family = part.family else { continue }
      for child in part.newChildren { note(child, of: family) }
    }
  }

  // MARK: Values

  /// Runs the second pass on the rows so far, and turns their drafts into parts.
  private func convertValues() throws {
    let finished = drafts
    drafts = []
    lastDrafts = [:]
    lastCreating = 0
    try convertRuns()
    parts += try finished.map(part)
    convertedDrafts += finished
  }

  private func convertRuns() throws {
    for run in exchange(&runs, with: []) {
      do { try isOfFile ? convertCells(run) : convertLiterals(run) } catch { throw ScriptError(error, at: run.span) }
    }
  }

  /// A `LiteralLane` takes the plain literals of a column in so many rows at a time.
  private static let blockRows: Int = 1024

  /// Fills each column as far as its literals are plain. The other values are converted in the order of the statement,
  /// and so are their warnings and errors.
  private func convertLiterals(_ run: Run) throws {
    let draft: Draft = run.draft
    let width: Int = draft.width
    let clock: SeriesClock = draft.reader.clock
    let usesLanes: Bool = Shortcut.typedInserts.isOn
    let starts: [Int] = written.rowStarts
    // The vectors of the slots have the value of a row at its index plus this.
    let shift: Int = draft.vectors[0].count - run.rows.lowerBound
    var row: Int = run.rows.lowerBound
    var end: Int = row
    while row < run.rows.upperBound {
      if row == end {
        try Interruption.check()
        _ = try firstValue(of: row, in: draft)
        let limit: Int = min(row + Self.blockRows, run.rows.upperBound)
        while end < limit, starts[end + 1] - starts[end] == width { end += 1 }
      }
      var next: Int = end
      for (position, column) in draft.slots {
        var filled: Int = draft.vectors[column].count - shift
        if filled == row {
          let index: Int = starts[row] + position
          if usesLanes {
            filled += try LiteralLane(draft.columns[column].type, isKey: column == 0, clock.precision)
              .append(from: index, width: width, count: end - row, of: written, to: draft.vectors[column], clock)
          }
          if filled == row {
            try convertValue(at: index, for: column, of: run)
            filled += 1
          }
        }
        next = min(next, filled)
      }
      row = next
    }
  }

  private func convertCells(_ run: Run) throws {
    guard let file = written.file else { return }
    let draft = run.draft
    func lane(_ column: Int) -> CellLane? {
      CellLane(draft.vectors[column], of: draft.columns[column], isKey: column == 0, draft.reader.clock)
    }
    let slots = draft.slots
    if draft.lanes.isEmpty { draft.lanes = slots.map { lane($0.column) } }
    for row in run.rows {
      try Interruption.check(atRow: row)
      let first = try firstValue(of: row, in: draft)
      for (slot, (position, column)) in slots.enumerated() {
        if try draft.lanes[slot]?.append(file.bytes(at: first + position)) == true { continue }
        try convertValue(at: first + position, for: column, of: run)
        // An integer may have needed a wider vector.
        if let own = draft.lanes[slot], own.vector !== draft.vectors[column] { draft.lanes[slot] = lane(column) }
      }
    }
  }

  /// Appends any value to the vector of its column.
  private func convertValue(at index: Int, for column: Int, of run: Run) throws {
    let draft: Draft = run.draft
    let read = try value(at: index, for: draft.columns[column], draft.reader, isCell: isOfFile)
    if column == 0 {
      guard case .integer(let tick) = read else {
        throw KernelError(
          .value, "the timestamp in the first column of a row must not be missing or null", rule: .timestampValue)
      }
      // Only the key begins with 1970.
      guard tick >= 0 else {
        throw ScriptError(KernelError.timeOutOfRange, at: written.expression(index)?.span ?? run.span)
      }
    }
    try draft.columns[column].type.append(read, to: &draft.vectors[column], draft.target.database.precision)
  }

  private func firstValue(of row: Int, in draft: Draft) throws -> Int {
    try firstValue(
      of: row, width: draft.width, names: draft.names.isEmpty ? draft.columns.map(\.name) : draft.names.map(\.text))
  }

  /// The index of a row's first value.
  /// - Throws: `.shape` unless the row has `width` values.
  private func firstValue(of row: Int, width: Int, names: @autoclosure () -> [String]) throws -> Int {
    let count = written.rowStarts[row + 1] - written.rowStarts[row]
    guard count == width else {
      throw KernelError(.shape, "a row of \(count) values for \(width) columns", rule: .columnCount)
        .hinting(Table.listing(columns: names()))
    }
    return written.rowStarts[row]
  }

  /// - Parameter isCell: whether marks such as `NA` are null.
  private func value(
    at index: Int, for column: SeriesColumn, _ reader: ValueReader, isCell: Bool = false
  ) throws -> Scalar {
    let decoded = written.value(at: index, takesMarks: isCell && column.type.form != .text)
    do {
      if let value = try reader.value(decoded: decoded, for: column) { return value }
    } catch { throw ScriptError(error, at: written.expression(index)?.span ?? .none) }
    return try reader.value(written.expression(index), for: column)
  }

  private func part(of draft: Draft) throws -> InsertPart {
    var rows = NewRows(columns: draft.vectors)
    if draft.slots.count < draft.columns.count {
      rows.omitted = Set(draft.columns.indices).subtracting(draft.slots.map(\.column))
      let count = rows.count
      for column in rows.omitted { rows.columns[column] = try StoredType(of: rows.columns[column]).nulls(count: count) }
    }
    switch draft.target {
    case .table(let table): return InsertPart(rows, for: table)
    case .family(let family):
      let all: [Int32] = draft.tables
      let tables: [Int32] = all.count > 1 && all.allSatisfy { $0 == all[0] } ? [all[0]] : all
      return InsertPart(rows, of: family, newChildren: draft.newChildren, tables: tables)
    }
  }
}
