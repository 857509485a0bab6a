import WeirRuntime
import WeirSyntax
import WeirTables

/// Files in Hive partitions of which only the paths are known, because opening each one is a request to a server.
package protocol UnopenedFiles: AnyObject {
  /// A part without rows for each file.
  /// - Parameter opened: a result of `open`, whose columns the view gets; nil for only the keys of the folders.
  func listing(like opened: (any PartitionView)?) throws -> any PartitionView

  /// The table of some parts of the listing, with the columns and types that these files have.
  /// - Parameter parts: nil for all.
  func open(_ parts: [Int]?) throws -> Cell
}

extension TextAsTable {
  /// The table of the files that a value after `from` names; nil for other values.
  /// - Parameter plans: of a query on only this table, whose conditions may leave files unopened.
  static func table(of value: borrowing Cell, name: String?, for plans: QueryPlans?, _ frame: Frame) throws -> Cell? {
    guard let table = try files(value, frame.session) else { return nil }
    guard table.heapKind == .resource, let files = table.object as? any UnopenedFiles else { return table }
    guard Shortcut.pruning.isOn, let plans else { return try files.open(nil) }
    let keys: any PartitionView = try files.listing(like: nil)
    let guess: [Int] = try PartitionPruning.partitions(
      keys, plans.tests(of: keys.shape, name: name, frame), frame.session)
    guard guess.count < keys.count else { return try files.open(nil) }
    // An empty result needs columns too.
    let opened: Cell = try files.open(guess.isEmpty ? [0] : guess)
    // Only the columns of the files show what the conditions mean: one of them may hide a key or a variable.
    guard let view = try opened.segmentedTable?.partitions(), plans.findsAllNames(in: view.shape, frame.session),
      Set(try plans.partitions(of: try files.listing(like: view), name: name, frame)).isSubset(of: guess)
    else { return try files.open(nil) }
    return opened
  }
}
