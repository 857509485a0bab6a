import Weir

/// Information about a session, for commands and completion at the prompt.
package protocol Inspection {
  /// Everything that can be called: what scripts defined, then the built-in functions, each in alphabetical order.
  func functions() -> [FunctionEntry]

  /// A function by its name, which may have a module. A function of a script comes with its comment and its source.
  func function(named name: String) -> FunctionEntry?

  /// The functions of the loaded modules, as in `a::b::f`.
  var moduleFunctionNames: [String] { get }

  /// In the order in which they were made.
  func variables() -> [VariableEntry]

  /// Variables that hold tables, shared tables and those of the time-series database in use, in alphabetical order.
  func tables() -> [TableEntry]

  /// The table of a name; nil for anything else.
  func table(_ name: String) -> TableEntry?

  /// Whether a time-series database is in use, whose language has statements such as `show tables`.
  var usesTimeSeries: Bool { get }

  /// The databases under the home directory in alphabetical order, then the time-series databases.
  /// - Throws: when they cannot be read, for example because another process uses the directory.
  func databases() throws -> [DatabaseEntry]
}

extension Inspection {
  package func function(named name: String) -> FunctionEntry? { functions().first { $0.name == name } }

  /// Whether a script has given `name` to something.
  func hasOwnName(_ name: String) -> Bool {
    variables().contains { $0.name == name } || functions().contains { $0.name == name && !$0.isBuiltIn }
  }
}

package struct DatabaseEntry: Equatable, Sendable {
  /// As in `dfs://trades`.
  package var name: String
  package var tables: [TableEntry]

  package init(name: String, tables: [TableEntry]) {
    self.name = name
    self.tables = tables
  }
}

package struct FunctionEntry: Sendable {
  package var name: String
  /// As in `msum(X, window, [minPeriods])`.
  package var signature: String
  /// The first paragraph of the description, or the comment above a function of a script.
  package var summary: String
  /// Scripts with their results.
  package var examples: [String]
  /// The source of the further paragraphs and the parameters; nil for an entry that has only a summary.
  package var help: FunctionHelp?
  package var isBuiltIn: Bool
  /// What other languages call it.
  package var foreignNames: [String]
  /// The definition of a function of a script, and its file and line; those are nil for one that was typed.
  package var source: (text: String, location: String?)?

  package init(
    name: String, signature: String, summary: String, examples: [String] = [], help: FunctionHelp? = nil,
    isBuiltIn: Bool, foreignNames: [String] = []
  ) {
    self.foreignNames = foreignNames
    self.name = name
    self.signature = signature
    self.summary = summary
    self.examples = examples
    self.help = help
    self.isBuiltIn = isBuiltIn
  }
}

package struct VariableEntry: Equatable, Sendable {
  package var name: String
  /// As in `INT vector`.
  package var kind: String
  /// As in `5` elements or `3 x 2`; empty for a scalar.
  package var size: String

  package init(name: String, kind: String, size: String) {
    self.name = name
    self.kind = kind
    self.size = size
  }
}

package struct TableEntry: Equatable, Sendable {
  package var name: String
  /// As in `table` or `keyedTable`.
  package var kind: String
  package var rowCount: Int
  package var columns: [(name: String, type: String)]
  /// The super table of a child table.
  package var parent: String?

  package init(
    name: String, kind: String, rowCount: Int, columns: [(name: String, type: String)], parent: String? = nil
  ) {
    self.name = name
    self.kind = kind
    self.rowCount = rowCount
    self.columns = columns
    self.parent = parent
  }

  package static func == (left: TableEntry, right: TableEntry) -> Bool {
    left.name == right.name && left.kind == right.kind && left.rowCount == right.rowCount && left.parent == right.parent
      && left.columns.elementsEqual(right.columns, by: ==)
  }
}
