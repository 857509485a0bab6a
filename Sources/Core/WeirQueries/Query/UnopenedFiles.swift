import WeirRuntime
import WeirSyntax
import WeirTables

/// Files in Hive partitions of which only the paths are known, because opening each one is a request to a server.
package protocol UnopenedFiles: AnyObject {
  /// Whether the files state the types of their columns. Otherwise, a sample of each file decides them.
  var declaresTypes: Bool { get }

  /// A part without rows for each file.
  /// - Parameter opened: a result of `open`, whose columns the view gets; nil for only the keys of the folders.
  func listing(like opened: (any PartitionView)?) throws -> any PartitionView

  /// The table of some parts of the listing, with the columns and types that these files have.
  /// - Parameter parts: nil for all.
  func open(_ parts: [Int]?) throws -> Cell

  /// Whether a column of a result of `open` has a type that no other file can widen.
  func hasFinalType(_ column: Int, in opened: any PartitionView) -> Bool
}

extension TextAsTable {
  /// The table of the files that a value after `from` names, or the rows of a data source; nil for other values.
  /// - Parameter plans: of a query on only this table, whose conditions may leave files unopened.
  static func table(of value: borrowing Cell, name: String?, for plans: QueryPlans?, _ frame: Frame) throws -> Cell? {
    if let source = value.dataSource { return try source.load(in: frame.session) }
    guard let table = try files(value, frame.session) else { return nil }
    guard table.heapKind == .resource, let files = table.object as? any UnopenedFiles else { return table }
    if Shortcut.pruning.isOn, let plans, let some = try matching(files, name: name, plans, frame) { return some }
    return try files.open(nil)
  }

  /// The table of only the files whose keys pass the conditions.
  /// - Returns: nil if the other files could add a column to the result, or change a type in it.
  private static func matching(
    _ files: any UnopenedFiles, name: String?, _ plans: QueryPlans, _ frame: Frame
  ) throws -> Cell? {
    var selectors: ColumnSelectorSearch = ColumnSelectorSearch()
    var statement: SelectStatement = plans.statement
    try selectors.walk(&statement)
    let keys: any PartitionView = try files.listing(like: nil)
    guard !selectors.isFound, files.declaresTypes || plans.namesOnly({ _ in true }, of: keys.shape, frame.session)
    else { return nil }
    let guess: [Int] = try plans.guessPartitions(of: keys, name: name, frame)
    guard guess.count < keys.count else { return nil }
    let opened: Cell
    // An empty result needs columns too. If that file is unreadable, the others give them.
    do { opened = try files.open(guess.isEmpty ? [0] : guess) } catch  where guess.isEmpty { return nil }
    // Only the columns of the files show what the conditions mean: one of them may hide a key or a variable.
    guard let view = try opened.segmentedTable?.partitions(),
      plans.namesOnly({ files.hasFinalType($0, in: view) }, of: view.shape, frame.session),
      Set(try plans.partitions(of: try files.listing(like: view), name: name, frame)).isSubset(of: guess)
    else { return nil }
    return opened
  }
}

/// Finds expressions that select columns without naming them, such as `*` outside `count(*)`.
private struct ColumnSelectorSearch: TreeWalker {
  private(set) var isFound: Bool = false

  mutating func walk(_ expression: inout Expression) throws {
    switch expression.kind {
    case .star, .starOf, .columnRange, .macroColumn: isFound = true
    default: if !PlainCall.isRowCount(expression) { try mapChildren(of: &expression) }
    }
  }
}
