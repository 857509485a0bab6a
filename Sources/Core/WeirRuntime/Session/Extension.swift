import WeirHost
import WeirStorage
import WeirSyntax
import WeirTables

/// An extension of the core: the functions, table sources, statement checks and subcommands of one module.
///
/// The library lists its extensions in `LanguageCatalog.extensions`, and the command lists its own in
/// `Subcommand.extensions`. The library links no code of the command, so its extensions have no subcommands.
package struct Extension<Subcommand: Sendable>: Sendable {
  package let topics: [FunctionTopic]
  package let hooks: [ExtensionHook]
  package let subcommands: [Subcommand]

  package init(topics: [FunctionTopic] = [], hooks: [ExtensionHook] = [], subcommands: [Subcommand] = []) {
    self.topics = topics
    self.hooks = hooks
    self.subcommands = subcommands
  }
}

package typealias LanguageExtension = Extension<Never>

/// A place where the core calls an extension. At most one extension takes each place, except `plugIns`.
package enum ExtensionHook: Sendable {
  /// Opens the files that a string after `from` names, as a table.
  case files(@Sendable (String, SessionContext) throws -> Cell)
  /// Returns the disk and the path for the URL of a data file.
  case urls(@Sendable (String, SessionContext) throws -> DataFile)
  /// Returns the time-series tables of a session's site.
  case timeSeries(@Sendable (SessionContext) -> any TimeSeriesStatements)
  /// Finds the stream table with the changes of a wide table, by its `publishedName`.
  case wideFeed(@Sendable (String, SessionContext) throws -> Table?)
  /// Opens the change log of that wide table.
  case wideChanges(@Sendable (String, SessionContext) throws -> (any NumberedChanges)?)
  /// Returns the limits of TDengine that a statement exceeds. With `readsTables`, the task holds the lock of the
  /// time-series tables; otherwise only the text is checked.
  case refusals(@Sendable (Statement, SessionContext, _ readsTables: Bool) -> [ScriptError])
  /// Checks the new copy of a home, before it replaces the earlier one.
  case copyCheck(@Sendable (HomeCheck) throws -> Void)
  /// The tables and the methods of stream graphs.
  case graphs(GraphHooks)
  /// The limits of DolphinDB.
  case serverRules(any ServerRules)
  /// The plug-ins that the extension has built in, with their secrets.
  case plugIns([PlugIn])
}

/// Families of functions under one heading of the reference.
package struct FunctionTopic: Sendable {
  package let title: String
  package let functions: [Builtin]

  package init(_ title: String, _ families: [Builtin]...) {
    self.title = title
    functions = families.flatMap { $0 }
  }
}
