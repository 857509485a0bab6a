import WeirHost
import WeirTables

// Changes of a table's definition. Only a drop and a change of type write more than a manifest.
extension DatabaseTable {
  /// Appends columns of nulls.
  package func addColumns(_ names: [String], like columns: [Vector]) throws {
    try changeDefinition(.addColumn, "add \(names)") { definition in
      if definition.olderCount == nil || !definition.acceptsOlderRows {
        definition.olderCount = definition.columns.count
      }
      definition.acceptsOlderRows = true
      for (name, column) in zip(names, columns) {
        guard !definition.columns.contains(where: { $0.name.lowercased() == name.lowercased() }) else {
          throw KernelError(.name, "A column with name <\(name)> already exists in table. RefId:S01014")
        }
        var added = try DatabaseColumn(number: definition.nextColumn, name: name, like: column)
        added.drawIdentity(from: database.entropy)
        definition.columns.append(added)
        definition.nextColumn += 1
      }
    }
  }

  package func dropColumns(_ names: [String], by function: String) throws {
    try check(.drop(function))
    try alteringOnce("drop \(names)") {
      var definition: TableDefinition = definition
      for name in names {
        let name = try definition.require(name)
        if definition.partitionColumns.contains(name) { throw KernelError.value("Can't drop a partitioning column.") }
        if definition.sortColumns.contains(name) {
          throw KernelError.value("Can't drop a \(database.hasPrimaryKeys ? "primary key" : "sort") column.")
        }
        definition.columns.removeAll { $0.name == name }
      }
      definition.olderCount = nil
      guard !definition.columns.isEmpty else { throw KernelError.value("A table must have at least one column.") }
      func drop(erases: Bool) throws {
        var write: PartitionWrite = PartitionWrite(self, current)
        try write.dropColumns(leaving: definition, erases: erases)
        try write.publish()
      }
      // A drop is a way to free a full disk, and to get rid of a damaged column.
      do { try drop(erases: true) } catch let error as KernelError where error.cause?.preventsErasure == true {
        try database.reserve.freeingSpace(leavesHalf: true) { try drop(erases: false) }
        SpareNotice.give("the dropped values stay in some files until a compaction, because \(error.text)")
      }
    }
  }

  package func rename(_ changes: [(old: String, new: String)]) throws {
    try changeDefinition(.rename("rename!"), "rename \(changes.flatMap { [$0.old, $0.new] })") { definition in
      var renamed: [String: String] = [:]
      for (old, new) in changes { renamed[try definition.require(old)] = new }
      let apply = { (names: [String]) in names.map { renamed[$0] ?? $0 } }
      for index in definition.columns.indices {
        definition.columns[index].name = renamed[definition.columns[index].name] ?? definition.columns[index].name
      }
      definition.partitionColumns = apply(definition.partitionColumns)
      definition.sortColumns = apply(definition.sortColumns)
      // Checks the names.
      _ = try definition.shape()
    }
  }

  /// Sets the comments of columns.
  package func setComments(_ comments: [String: String]) throws {
    try changeDefinition(.rename("setColumnComment"), "comment \(comments.keys.sorted())") { definition in
      for (name, comment) in comments {
        let name = try definition.require(name)
        for index in definition.columns.indices where definition.columns[index].name == name {
          definition.columns[index].comment = comment
        }
      }
    }
  }

  package func setComment(_ comment: String) throws {
    try changeDefinition(.rename("setTableComment"), "comment") { $0.comment = comment }
  }

  /// Changes the type of a column and converts its values.
  /// - Throws: `.unsupported` for a partitioning or sort column, and for types that cannot be converted.
  package func changeType(of name: String, like column: Vector) throws {
    try check(.replace("replaceColumn!"))
    try alteringOnce("convert \(name) \(column.type.name)") {
      var write = PartitionWrite(self, current)
      try write.convert(try definition.require(name), like: column)
      try write.publish()
    }
  }

  /// Waits for all writers, because rows that are being written have the old columns.
  private func changeDefinition(
    _ operation: TableOperation, _ subject: String, _ change: (inout TableDefinition) throws -> Void
  ) throws {
    try check(operation)
    try alteringOnce(subject) { try publish { try change(&$0.definition) } }
  }

  /// Runs a change of the definition, unless it repeats one of an earlier run.
  /// - Parameter subject: tells it from the other changes of the round.
  private func alteringOnce(_ subject: String, _ body: () throws -> Void) throws {
    if let round = WriteRound.ofTask {
      try round.willChange(self)
      round.add(note: [1], as: alterationKey)
    }
    let definition: TableDefinition = definition
    let columns: String = definition.columns.map { "\($0.number) \($0.name) \($0.type.name)" }.joined(separator: ",")
    let state: Int = Int(truncatingIfNeeded: WriteMark.key("\(columns) \(definition.nextColumn)"))
    try WriteRound.changingDefinition("\(database.directory) \(number) \(subject)", state: state) {
      try altering(body)
      return 0
    }
  }

  /// Removes all rows.
  package func truncate() throws {
    try check(.delete)
    func empty(_ version: inout DatabaseTableVersion) throws {
      version.partitions = PartitionMap()
      try MarkedWrite.current.value?.add(to: &version.positions, of: self)
    }
    // A replay skips the appends that follow, so it has to skip this too.
    try unlessRepeated { try database.reserve.freeingSpace { try altering { try publish(empty) } } }
  }

  func checkDropOfPartitions() throws {
    try requireWritable()
    try requireThere()
    if try !AccessGate.permits(.alter, to: database.secured()) { try require(.delete) }
  }

  /// Removes the rows of some partitions.
  /// - Parameter paths: of the partitions, such as `20180801/Key0`.
  package func dropPartitions(_ paths: [String]) throws {
    try checkDropOfPartitions()
    let named = Set(paths)
    let choose = { (view: DatabaseTableView) in view.all.filter { named.contains(view.path(of: $0)) } }
    try write(choosing: choose, deletes: true) { view, chosen, write in
      write.removeRows(in: chosen.map(view.path(of:)))
    }
  }
}

extension ErrorCause {
  fileprivate var preventsErasure: Bool { self == .diskFull || self == .corruption }
}

extension TableDefinition {
  /// The name of a column in the spelling of the table.
  func require(_ name: String) throws -> String {
    if columns.contains(where: { $0.name == name }) { return name }
    guard let column = columns.first(where: { $0.name.lowercased() == name.lowercased() }) else {
      throw KernelError(.name, "The column <\(name)> does not exist.")
    }
    return column.name
  }
}
