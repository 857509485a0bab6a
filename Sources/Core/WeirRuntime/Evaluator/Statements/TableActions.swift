import WeirStorage
import WeirSyntax
import WeirTables

/// A column of a table that is made or changed.
struct TableColumnType {
  let name: String
  let type: ElementType
  let scale: Int
  let isArray: Bool

  /// `rows` nulls, or empty lists.
  func nulls(_ rows: Int) throws -> Vector {
    guard isArray else { return try Vector.nulls(type, count: rows, scale: scale) }
    let column = try ArrayVector(type, scale: scale)
    for _ in 0..<rows { try column.append(.vector(try Vector.empty(type, scale: scale))) }
    return column
  }
}

/// `create table t (c type, …)`.
final class CreateTableAction: Action {
  let columns: [TableColumnType]
  let place: Place
  let ifNotExists: Bool
  /// The name of a table that its user may expect to be stored; nil for a temporary or local one.
  let lastingName: String?

  init(_ columns: [TableColumnType], place: Place, ifNotExists: Bool, lastingName: String?, span: SourceSpan) {
    self.columns = columns
    self.lastingName = lastingName
    self.place = place
    self.ifNotExists = ifNotExists
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    if ifNotExists, place.cell(frame).pointee.table != nil { return .normal }
    do {
      let table = try Table(names: columns.map(\.name), columns: try columns.map { try $0.nulls(0) })
      if let lastingName, frame.session.storesTables, !frame.session.site.settings.isReadOnly {
        try frame.session.makeStoredTable(lastingName, like: table.memorySnapshot, ifNotExists: ifNotExists)
        return .normal
      }
      if let lastingName {
        try frame.session.warnOfTemporaryTable(lastingName, startsWithTime: columns.first?.type == .timestamp, at: span)
      }
      try place.assign(frame, .table(table))
    } catch { throw placed(error) }
    return .normal
  }
}

/// `alter table t add | drop | rename column …`.
final class AlterTableAction: Action {
  enum Change {
    case add([TableColumnType])
    case drop([String])
    case rename(String, to: String)
  }

  let table: Node
  let changes: [Change]

  init(_ table: Node, _ changes: [Change], span: SourceSpan) {
    self.table = table
    self.changes = changes
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    let value = try table.eval(frame)
    if let stored = value.databaseTable {
      do { try change(stored) } catch { throw placed(error) }
      return .normal
    }
    if let partitioned = value.partitionedTable {
      do { try change(partitioned) } catch { throw placed(error) }
      return .normal
    }
    guard let table = value.table else {
      throw ScriptError(
        .type, "`alter table` changes a table, got \(ValueDescription.short(value))", at: self.table.span)
    }
    do {
      for change in changes {
        switch change {
        case .add(let columns):
          try table.addColumns(columns.map(\.name)) { index, rows in try columns[index].nulls(rows) }
        case .drop(let names): try table.dropColumns(names)
        case .rename(let old, let new): try table.rename([old], to: [new])
        }
      }
    } catch { throw placed(error) }
    return .normal
  }

  private func change(_ table: PartitionedTable) throws {
    for change in changes {
      switch change {
      case .add: try table.check(.addColumn)
      case .drop(let names): try table.dropColumns(names, by: "dropColumns!")
      case .rename(let old, let new): try table.rename([(old: old, new: new)])
      }
    }
  }

  private func change(_ table: DatabaseTable) throws {
    for change in changes {
      switch change {
      case .add(let columns): try table.addColumns(columns.map(\.name), like: try columns.map { try $0.nulls(0) })
      case .drop(let names): try table.dropColumns(names, by: "alter table")
      case .rename(let old, let new): try table.rename([(old: old, new: new)])
      }
    }
  }
}

/// `drop table [if exists] t`.
final class DropTableAction: Action {
  let names: [String]
  let ifExists: Bool
  let scope: Scope

  init(_ names: [String], ifExists: Bool, scope: Scope, span: SourceSpan) {
    self.names = names
    self.ifExists = ifExists
    self.scope = scope
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    var dropped: [String] = []
    for name in names {
      do { if try drop(name, frame) { dropped.append("`\(name)`") } } catch  where !dropped.isEmpty {
        var partial: ScriptError = ScriptError(error, at: span)
        partial.text += "; the outcome is partial: the statement has dropped \(dropped.joined(separator: ", "))"
        throw partial
      }
    }
    return .normal
  }

  /// - Returns: whether the table was a stored or a shared one.
  private func drop(_ name: String, _ frame: Frame) throws -> Bool {
    let session = frame.session
    if let slot = scope.slot(of: name), frame.locals[slot].isAnyTable {
      frame.locals[slot] = .missing
    } else if session.globals.value(name)?.isAnyTable == true {
      do { try TableTransaction.requireNoStrictOne(toChange: "the set of tables") } catch { throw placed(error) }
      session.globals.remove(name)
    } else if try session.dropStoredTable(name) {
      return true
    } else if session.shared.isTable(name) {
      do { try session.removeShared(name) } catch { throw placed(error) }
      return true
    } else if !ifExists {
      throw ScriptError(.name, "there is no table `\(name)` to drop", at: span)
    }
    return false
  }
}
