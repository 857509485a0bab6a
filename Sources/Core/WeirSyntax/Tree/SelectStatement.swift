/// A query with the clauses of both SQL dialects. Binding decides by the kinds of the tables which clauses are valid.
package struct SelectStatement: Sendable {
  // What the clauses of every query have
  /// `exec`: a vector, scalar or matrix instead of a table.
  package var isExec = false
  /// Whether `>> 'file'` follows it.
  package var isExported = false
  /// The form that its place in a query around it asks for. It follows from the text, and is set before planning.
  package var form: SubqueryForm = .plain
  /// `with n as (select …), …` before it.
  package var commonTables: [CommonTable] = []
  /// `[HINT_KEEPORDER]`, `[128]`: the words and numbers as written.
  package var hints: [String] = []
  package var isDistinct = false
  /// `select tags …`: a row for each child of a super table.
  package var readsTags = false
  package var top: TopClause?
  package var items: [SelectItem] = []
  /// Nil without `from`.
  @Indirect package var source: TableSource?
  /// Several when separated by commas: each filters the rows that the previous one selected.
  package var conditions: [Expression] = []
  package var grouping: [GroupingClause] = []
  package var having: Expression?
  /// `window w as (…), …`: what `over w` refers to.
  package var namedWindows: [NamedWindow] = []
  package var order: [OrderItem] = []
  @Indirect package var limit: LimitClause?
  /// `map` at the end.
  package var isMap = false

  // Time-series clauses
  /// `partition by …` before a window clause.
  package var partition: [SelectItem] = []
  /// `range(from[, to])`.
  package var range: [Expression] = []
  /// `every(d)`.
  package var every: Expression?
  package var window: WindowClause?
  /// Which windows count.
  @Indirect package var trueFor: TrueForClause?
  @Indirect package var fill: FillClause?
  /// `slimit n [soffset m]`.
  @Indirect package var partitionLimit: LimitClause?

  /// The clauses behind `from` in the order in which they are written.
  package var clauses: [WrittenClause] = []
  /// `union [all] select …` and its like, in order; each applies to all before it. `order` and `limit` are those of
  /// the rows before the first one.
  package var setOperations: [SetOperation] = []
  package var span: SourceSpan

  package init(span: SourceSpan = .none) { self.span = span }
}

package struct CommonTable: Sendable {
  package var name: Identifier
  package var columns: [Identifier]
  package var query: SelectStatement

  package init(name: Identifier, columns: [Identifier], query: SelectStatement) {
    self.name = name
    self.columns = columns
    self.query = query
  }
}

/// `top n`, `top a:b`.
package struct TopClause: Sendable {
  package var count: Expression

  package init(count: Expression) { self.count = count }
}

/// One item of a select list, a `partition by` or `group by` list, or a metacode list.
package struct SelectItem: Sendable {
  package var expression: Expression
  /// Several for ``f(x) as `a`b``, which spreads a result over columns; an empty text drops one.
  package var aliases: [Identifier]
  /// `col1...col5 as p1...p5`: the names' first and last.
  package var aliasRange: (first: Identifier, last: Identifier)?
  /// `as _$x`, `as _$$x` in metacode: the names come from a variable.
  package var aliasMacro: Expression?
  /// `last price` before a comma, a clause or the end: a name and an alias without `as`, or, when binding finds that
  /// the first word is a function and no column, a prefix call.
  package var isBareAlias = false
  /// In a query on time-series tables the column of `t.a` is called `t.a`, not `a`: another item may have that name.
  package var keepsQualifier = false
  package var span: SourceSpan

  package init(
    expression: Expression, aliases: [Identifier] = [], aliasRange: (first: Identifier, last: Identifier)? = nil,
    aliasMacro: Expression? = nil, span: SourceSpan = .none
  ) {
    self.expression = expression
    self.aliases = aliases
    self.aliasRange = aliasRange
    self.aliasMacro = aliasMacro
    self.span = span
  }
}

/// The source of a query: a table or a join.
package struct TableSource: Sendable {
  package indirect enum Kind: Sendable {
    /// Any expression that gives a table: a name, `db.t`, `loadTable(…)`, `ej(a, b, …)`, a subquery.
    case table(Expression)
    case join(JoinKind, TableSource, TableSource, on: Expression?, using: [Identifier])
    /// `from a, b`.
    case product(TableSource, TableSource)
  }

  package var kind: Kind
  package var alias: Identifier?
  /// `as t (a, b)`: new names for all columns of the table.
  package var columnNames: [Identifier] = []
  /// `natural join`: by the columns that both sides have.
  package var isNatural = false
  /// Of a join by nearness in time.
  package var reach = JoinReach()
  package var span: SourceSpan

  package init(_ kind: Kind, alias: Identifier? = nil, span: SourceSpan) {
    self.kind = kind
    self.alias = alias
    self.span = span
  }
}

package enum JoinKind: Sendable, Hashable, CaseIterable {
  case inner
  case left
  case leftSemi
  case right
  case full
  case cross
  // Of time-series tables only
  case leftAnti
  case rightSemi
  case rightAnti
  case leftAsof
  case rightAsof
  case leftWindow
  case rightWindow
}

/// `window_offset(-1s, 1s) jlimit 5`: how far apart in time joined rows may be, and how many there are for one row.
package struct JoinReach: Sendable {
  package var offsets: [Expression] = []
  package var limit: Expression?

  package init() {}
}

package enum GroupingKind: Sendable, Hashable {
  case group
  case context
  case cumulativeGroup
  case pivot
}

/// `group by …`, `context by … [csort …]`, `cgroup by …`, `pivot by …`.
package struct GroupingClause: Sendable {
  package var kind: GroupingKind
  package var keys: [SelectItem]
  /// Of `rollup`, `cube` and `grouping sets`: the places of the keys by which rows are grouped, one set after the
  /// other. Empty when all keys always count.
  package var sets: [[Int]] = []
  /// `csort`, after `context by`.
  package var sort: [OrderItem]
  package var span: SourceSpan

  package init(kind: GroupingKind, keys: [SelectItem], sort: [OrderItem] = [], span: SourceSpan) {
    self.kind = kind
    self.keys = keys
    self.sort = sort
    self.span = span
  }
}

package struct OrderItem: Sendable {
  package enum Nulls: Sendable, Hashable {
    case first
    case last
  }

  package var expression: Expression
  package var isDescending: Bool
  /// `asc` or `desc` was written.
  package var hasDirection: Bool
  package var nulls: Nulls?

  package init(expression: Expression, isDescending: Bool = false, hasDirection: Bool = false, nulls: Nulls? = nil) {
    self.expression = expression
    self.isDescending = isDescending
    self.hasDirection = hasDirection
    self.nulls = nulls
  }
}

/// `limit n`, `limit offset, n`, `limit n offset m`, `offset m`; also `slimit`.
package struct LimitClause: Sendable {
  /// Nil for all rows behind `offset`.
  package var count: Expression?
  package var offset: Expression?

  package init(count: Expression?, offset: Expression? = nil) {
    self.count = count
    self.offset = offset
  }
}

/// `union select …`, `except all select …`: what becomes of the rows of a query and those of another one.
package struct SetOperation: Sendable {
  package enum Kind: String, Sendable, Hashable {
    case union
    case except
    case intersect
  }

  package var kind: Kind
  /// Rows that occur several times count as often.
  package var isAll: Bool
  package var query: SelectStatement

  package init(_ kind: Kind, isAll: Bool, query: SelectStatement) {
    self.kind = kind
    self.isAll = isAll
    self.query = query
  }
}

/// The word that a clause begins with, and where.
package struct WrittenClause: Sendable {
  package var word: Keyword
  package var span: SourceSpan
}

/// The window clause of a query on time-series tables.
package indirect enum WindowClause: Sendable {
  /// `interval(length [, offset]) [sliding(step)]`.
  case interval(length: Expression, offset: Expression?, sliding: Expression?)
  /// `session(ts, tolerance)`.
  case session(Expression, tolerance: Expression)
  /// `state_window(a, b) extend(1) zeroth_state(0, no_zeroth)`.
  case state([Expression], extend: Expression?, zeroth: [Expression])
  /// `event_window start with a end with b`.
  case event(start: Expression, end: Expression)
  /// `count_window(n [, sliding] [, a, b])`.
  case count(Expression, sliding: Expression?, columns: [Expression])
  /// `external_window ((select start, end, …) w)`.
  case external(SelectStatement, name: Identifier)

  /// Those whose values come from rows.
  package var expressions: [Expression] {
    switch self {
    case .interval, .external: []
    case .count(_, _, let columns): columns
    case .session(let column, _): [column]
    case .state(let states, _, _): states
    case .event(let start, let end): [start, end]
    }
  }
}

/// `true_for(3s)`, `true_for(count 100)`, `true_for(3s and count 100)`: windows that are long enough, have enough rows,
/// or both.
package struct TrueForClause: Sendable {
  package struct Limit: Sendable {
    package var length: Expression?
    package var count: Expression?
    /// `or` stands between the two.
    package var isEither = false
  }

  /// The minimum size of a window.
  package var window: Limit?
  /// `start(…)`, `end(…)`: how long the conditions of an event window must hold.
  package var start: Limit?
  package var end: Limit?

  package init() {}
}

/// `fill(prev)`, `fill(value, 1, 2)`, `fill(next) surround(10s, 0)`.
package struct FillClause: Sendable {
  package enum Mode: String, Sendable, Hashable, CaseIterable {
    case none
    case null
    case forcedNull = "null_f"
    case value
    case forcedValue = "value_f"
    case previous = "prev"
    case next
    case linear
    case near
  }

  package var mode: Mode
  package var values: [Expression]
  /// A length of time, then the values for gaps whose neighbours lie further away.
  package var surround: [Expression] = []

  package init(mode: Mode, values: [Expression] = []) {
    self.mode = mode
    self.values = values
  }
}
