import WeirRuntime
import WeirSyntax
import WeirTables

extension StatementRun {
  /// `create table using s (tbname, g) file 'children.csv'`: creates a child for each record, all in one commit. Tags
  /// that the statement does not list are null.
  func createChildren(_ create: CreateSubtable, from path: Expression) throws {
    let database = try site.database(of: create.name, in: session)
    let fields = create.clause.tagNames
    let namePositions = fields.indices.filter { fields[$0].seriesText == SeriesSource.tableName }
    guard namePositions.count == 1, let namePosition = namePositions.first else {
      throw ScriptError(.name, "the columns of the file must include `tbname` once", at: fields[0].span)
    }
    guard let family = database.superTable(create.name.last.seriesText) else {
      throw ScriptError(
        missing: .table, "Table does not exist: \(database.name).\(create.name.last.text)", at: create.name.span)
    }
    if family.options.isVirtual { throw KernelError.virtualTable(family.name, "gets children by `create vtable`") }
    let tags = try fields.indices.filter { $0 != namePosition }.map { position in
      guard let index = family.tags.index(of: fields[position]) else {
        throw ScriptError(missing: .tag, "there is no tag `\(fields[position].text)`", at: fields[position].span)
      }
      return (position: position, index: index)
    }
    guard Set(tags.map(\.index)).count == tags.count else { throw KernelError(.name, "a tag is named twice") }

    let reader = ValueReader(context(database.precision))
    let nameColumn = SeriesColumn(name: SeriesSource.tableName, type: .text)
    var children: [InsertPart.NewChild] = []
    var names: Set<String> = []
    var isFirst = true
    try ValueFile(path, session, delimiter: ",", hasHeader: false).forEachRow { cells in
      defer { isFirst = false }
      guard cells.count == fields.count else {
        throw KernelError(.shape, "a row of \(cells.count) values for \(fields.count) columns", rule: .columnCount)
      }
      guard case .text(let name) = try reader.value(cells[namePosition], for: nameColumn), !name.isEmpty else {
        throw KernelError.value("`tbname` is the name of a child table")
      }
      // An exported file begins with the names of its columns.
      if isFirst, name.lowercased() == SeriesSource.tableName { return }
      let isNew = names.insert(name).inserted
      if create.ifNotExists, !isNew || database.hasTable(name) { return }
      guard isNew else { throw KernelError(existing: .table, "Table already exists: \(name)") }
      try database.requireNew(name)
      var values = [Scalar](repeating: .null, count: family.tags.count)
      for tag in tags {
        let column = family.tags[tag.index]
        values[tag.index] = try reader.value(ValueFile.value(cells[tag.position], for: column), for: column)
      }
      children.append(InsertPart.NewChild(name: name, tags: values))
    }
    if !children.isEmpty { try site.commit([.createChildren(SeriesPath(family), children)]) }
  }
}
