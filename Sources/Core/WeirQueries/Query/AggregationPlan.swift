import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// A bound query over one table, as a translator to another engine sees it. Both dialects and the time-series engine
/// describe their plans in this form: the clauses are syntax trees, and `meaning` asks the binder about their nodes.
package struct AggregationPlan {
  /// A constant. Times count the units of their type, and truth values are 0 or 1.
  package struct Literal {
    package enum Value { case null, integer(Int64), real(Double), text(String) }

    package let value: Value
    package let type: ElementType

    package init(_ value: Value, _ type: ElementType) { (self.value, self.type) = (value, type) }
  }

  package enum Meaning {
    case column(Int)
    /// An index in `keys`.
    case key(Int)
    case constant(Literal)
    /// A function, or a word between operands such as `in`.
    case call(String, [Expression])
    case windowStart, windowEnd, windowDuration
    /// Any other node. Its syntax tells what it is.
    case operation
  }

  /// Lengths count the units of the time column.
  package enum Window {
    case interval(size: Int64, step: Int64, offset: Int64)
    case session(gap: Int64)
    /// Months or years.
    case calendar
  }

  /// The rules of a time-series table. Its first column is the time, in UTC.
  package struct Series {
    package var zone: TimeZone
    /// The columns that identify a row together with the time: `tbname` and a second column of the key.
    package var keyColumns: [Int] = []
    /// The tags and, as the last one, `tbname`.
    package var tagColumns: Range<Int>
    /// The name of a normal or child table, whose rows bring no `tbname`; nil for a super table.
    package var tableName: String?
    /// Converts values for a column as `insert` does.
    package var fit: (Vector, _ column: Int) throws -> Vector

    package init(zone: TimeZone, tagColumns: Range<Int>, fit: @escaping (Vector, Int) throws -> Vector) {
      (self.zone, self.tagColumns, self.fit) = (zone, tagColumns, fit)
    }
  }

  /// The columns of the table, without rows.
  package var shape: TableSnapshot
  package var conditions: [Expression] = []
  package var keys: [Expression] = []
  /// The columns of the result.
  package var items: [(name: String, value: Expression)] = []
  /// The number of leading `items` that the positions of `order by` do not count.
  package var positionOffset: Int = 0
  package var window: Window?
  /// Nil for the script language.
  package var series: Series?
  /// Resolves a node over the rows of the table, or over its groups.
  package var meaning: (Expression, _ isOfGroup: Bool) throws -> Meaning
  /// The elements of a constant list or pair; nil for any other expression.
  package var members: (Expression) throws -> [Literal]?
  /// Computes Weir's own result for rows with the columns of `shape`.
  package var run: (TableSnapshot) throws -> [Vector] = { _ in [] }

  package init(
    shape: TableSnapshot, meaning: @escaping (Expression, Bool) throws -> Meaning,
    members: @escaping (Expression) throws -> [Literal]?
  ) {
    (self.shape, self.meaning, self.members) = (shape, meaning, members)
  }
}

/// An output that is also told what a script defines.
package protocol PlanObserver: OutputSink {
  /// Called before each statement at the top level of `SessionContext.run(_:name:observedBy:)`.
  func willRun(_ statement: Statement, in session: SessionContext)
  func didCreate(_ stream: CreateStreamStatement, _ variables: CapturedVariables, in session: SessionContext)
}
