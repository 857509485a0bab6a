/// `insert into …`, for one table or several.
package struct InsertStatement: Sendable {
  package enum Rows: Sendable {
    /// `values (a, b), (c, d)`: the groups as written; whether one group is a row or its members are columns is decided
    /// at binding. `values a, b` without parentheses is one group.
    case values([[Expression?]])
    case query(SelectStatement)
    /// `insert into t u`
    case table(Expression)
    /// `file 'x.csv'`, in time-series databases.
    case file(Expression)
  }

  package struct Target: Sendable {
    package var table: Expression
    /// `using s [(tags)] tags (values)`.
    package var subtable: SubtableClause?
    package var columns: [Identifier]
    package var rows: Rows

    package init(table: Expression, subtable: SubtableClause?, columns: [Identifier], rows: Rows) {
      self.table = table
      self.subtable = subtable
      self.columns = columns
      self.rows = rows
    }
  }

  /// At least one; several only in time-series databases.
  package var targets: [Target]

  package init(targets: [Target]) { self.targets = targets }
}

/// `using s [(tag names)] tags (values)`.
package struct SubtableClause: Sendable {
  package var superTable: QualifiedName
  package var tagNames: [Identifier]
  package var tagValues: [Expression]
  /// `ttl 30 comment 'x'`.
  package var options: [Argument] = []

  package init(superTable: QualifiedName, tagNames: [Identifier], tagValues: [Expression]) {
    self.superTable = superTable
    self.tagNames = tagNames
    self.tagValues = tagValues
  }
}

/// `update t set a = 1 [from …] [where …] [context by …]`.
package struct UpdateStatement: Sendable {
  package struct Setting: Sendable {
    /// A name, `t.column`, `_"column"`, or a macro column.
    package var column: Expression
    package var value: Expression

    package init(column: Expression, value: Expression) {
      self.column = column
      self.value = value
    }
  }

  package var table: Expression
  /// The `x` of `update t x set …`. Nil if there is a `source`, which names its own tables.
  package var alias: Identifier?
  package var settings: [Setting]
  package var source: TableSource?
  package var conditions: [Expression]
  package var grouping: GroupingClause?
  package var having: Expression?
  /// Whether it is written as `alter table using s set tag …`, which changes only tags of child tables.
  package var setsTags = false

  package init(
    table: Expression, settings: [Setting], source: TableSource?, conditions: [Expression], grouping: GroupingClause?,
    having: Expression? = nil
  ) {
    self.table = table
    self.settings = settings
    self.source = source
    self.conditions = conditions
    self.grouping = grouping
    self.having = having
  }
}

/// `delete from t [where …]`, `delete t from ej(t, u, …) where …`.
package struct DeleteStatement: Sendable {
  /// The table to delete from; in the short form the same as `source`.
  package var table: Expression
  /// The `x` of `delete from t x`. Only the short form has one.
  package var alias: Identifier?
  /// Nil in the short form.
  package var source: TableSource?
  package var conditions: [Expression]
  package var grouping: GroupingClause?
  package var having: Expression?

  package init(
    table: Expression, source: TableSource?, conditions: [Expression], grouping: GroupingClause? = nil,
    having: Expression? = nil
  ) {
    self.table = table
    self.source = source
    self.conditions = conditions
    self.grouping = grouping
    self.having = having
  }
}

package struct ColumnDefinition: Sendable {
  package var name: Identifier
  package var type: TypeName
  /// `primary key` or `composite key` behind it.
  package var isKey: Bool
  /// `[comment="x", compress="delta"]`, `comment 'x'`, `not null`.
  package var options: [Argument]
  /// `from t.c`, in a virtual table.
  package var source: QualifiedName?
  /// `= 'x'`, for a tag of a virtual table.
  package var value: Expression?

  package init(name: Identifier, type: TypeName, isKey: Bool = false, options: [Argument] = []) {
    self.name = name
    self.type = type
    self.isKey = isKey
    self.options = options
  }
}

/// `create [s]table [if not exists] t (c type, …) [tags (…)] [partitioned by …] [options]`.
package struct CreateTableStatement: Sendable {
  package enum Kind: Sendable, Hashable {
    /// Decided at binding: a table of the time-series database in use, else an in-memory table.
    case table
    /// `create stable`.
    case superTable
    /// `create local temporary table`.
    case temporary
    /// `create vtable`.
    case virtualTable
  }

  package var kind: Kind
  package var ifNotExists: Bool
  /// One to three parts, `"dfs://db"."t"` included.
  package var name: QualifiedName
  package var columns: [ColumnDefinition]
  package var tags: [ColumnDefinition]
  package var partitionedBy: [Expression]
  /// `sortColumns=[…]`, `comment 'x'`, `ttl 1`: in the order written.
  package var options: [Argument]

  package init(
    kind: Kind, ifNotExists: Bool, name: QualifiedName, columns: [ColumnDefinition], tags: [ColumnDefinition] = [],
    partitionedBy: [Expression] = [], options: [Argument] = []
  ) {
    self.kind = kind
    self.ifNotExists = ifNotExists
    self.name = name
    self.columns = columns
    self.tags = tags
    self.partitionedBy = partitionedBy
    self.options = options
  }
}

/// `create table [if not exists] c using s [(tags)] tags (values)`, one of the list.
package struct CreateSubtable: Sendable {
  package var ifNotExists: Bool
  package var name: QualifiedName
  package var clause: SubtableClause
  /// The columns of a virtual child table; nil for a table that stores rows.
  package var columnSources: [SourceDefinition]?
  /// The tags that are written with `from`, by their index in `clause.tagValues`, where they are null.
  package var tagSources: [Int: SourceDefinition] = [:]
  /// The path of `create table using s (tbname, g) file 'children.csv'`. Then `name` is that of the super table, and
  /// `clause.tagNames` are the columns of the file.
  package var file: Expression?

  package init(ifNotExists: Bool, name: QualifiedName, clause: SubtableClause) {
    self.ifNotExists = ifNotExists
    self.name = name
    self.clause = clause
  }
}

/// `[name from] [db.]t.c`: the source of a column or tag of a virtual child table.
package struct SourceDefinition: Sendable {
  package var name: Identifier?
  package var source: QualifiedName
}

/// `create database [if not exists] db …`: with `partitioned by` a partitioned database, else a time-series one.
package struct CreateDatabaseStatement: Sendable {
  package var ifNotExists: Bool
  /// A path, a word, or `catalog.schema`.
  package var name: QualifiedName
  package var partitionedBy: [Expression]
  /// `engine='TSDB'`, `precision 'ms'`: in the order written; a value is nil for a lone word.
  package var options: [Argument]

  package init(ifNotExists: Bool, name: QualifiedName, partitionedBy: [Expression], options: [Argument]) {
    self.ifNotExists = ifNotExists
    self.name = name
    self.partitionedBy = partitionedBy
    self.options = options
  }
}

/// `create catalog c`, `create schema s`, `create view v as select …`.
package struct CreateNamedStatement: Sendable {
  /// The rules by which its stored text is parsed again.
  package var reading = TextReading.script
  /// The word after `create`, in lower case.
  package var kind: String
  package var ifNotExists: Bool
  /// `create or replace view`.
  package var replaces = false
  package var name: QualifiedName
  package var options: [Argument]
  /// The query of a view or topic.
  @Indirect package var query: SelectStatement?
  /// The table of a TSMA, or the TSMA that a recursive one is based on.
  package var table: QualifiedName?
  /// The source of a topic without a query: `as stable s`, `as database d`.
  package var topicSource: (isDatabase: Bool, name: QualifiedName)?
  /// The table and tag of `create index i on s (g)`.
  package var indexed: (table: QualifiedName, tag: Identifier)?

  package init(kind: String, ifNotExists: Bool, name: QualifiedName, options: [Argument] = []) {
    self.kind = kind
    self.ifNotExists = ifNotExists
    self.name = name
    self.options = options
  }
}

package struct AlterTableStatement: Sendable {
  package enum Change: Sendable {
    case addColumns([ColumnDefinition])
    case dropColumns([Identifier])
    case renameColumn(Identifier, to: Identifier)
    case modifyColumn(ColumnDefinition)
    /// `modify column c encode 'e' compress 'c' level 'l'`
    case setCompression(Identifier, [Argument])
    case addTag(ColumnDefinition)
    case dropTag(Identifier)
    case renameTag(Identifier, to: Identifier)
    case modifyTag(ColumnDefinition)
    case setTags([UpdateStatement.Setting])
    /// `alter column c set t.c`; nil for `set null`.
    case setSource(Identifier, QualifiedName?)
    case options([Argument])
  }

  package var table: QualifiedName
  package var changes: [Change]
  /// The further tables of `alter table a set tag g = 1 b set tag g = 2`.
  package var furtherTags: [(table: QualifiedName, settings: [UpdateStatement.Setting])] = []
  /// `alter vtable`.
  package var isVirtual = false

  package init(table: QualifiedName, changes: [Change]) {
    self.table = table
    self.changes = changes
  }
}

/// `drop table [if exists] a, b`.
package struct DropStatement: Sendable {
  package enum Kind: String, Sendable, Hashable, CaseIterable {
    case table
    case superTable = "stable"
    case virtualTable = "vtable"
    case tsma
    case database
    case stream
    case catalog
    case schema
    case topic
    case view
    case index
    case consumerGroup = "consumer group"
  }

  package var kind: Kind
  package var ifExists: Bool
  /// For a consumer group: the group, then its topic.
  package var names: [QualifiedName]
  /// Whether a consumer group is dropped although a consumer reads for it.
  package var isForced = false

  package init(kind: Kind, ifExists: Bool, names: [QualifiedName]) {
    self.kind = kind
    self.ifExists = ifExists
    self.names = names
  }
}

/// `alter database d keep 10`, `flush database d`, `trim database d`, `compact database d`.
package struct MaintenanceStatement: Sendable {
  package enum Work: String, Sendable, Hashable, CaseIterable {
    case alter, flush, trim, compact
  }

  package var work: Work
  package var database: Identifier
  /// Of `alter`.
  package var options: [Argument]

  package init(work: Work, database: Identifier, options: [Argument]) {
    self.work = work
    self.database = database
    self.options = options
  }
}

/// `show tables`, `show create table t`, `show tag values …`.
package struct ShowStatement: Sendable {
  /// In lower case, without `show`: `["tables"]`, `["create", "table"]`.
  package var words: [String]
  /// `show db.tables`, `show create table t`, `show tags from t [from db]`.
  package var names: [QualifiedName]
  package var pattern: Expression?
  /// `show table tags tbname, city from s`
  package var columns: [Identifier] = []

  package init(words: [String], names: [QualifiedName] = [], pattern: Expression? = nil) {
    self.words = words
    self.names = names
    self.pattern = pattern
  }
}
