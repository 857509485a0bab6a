import WeirStorage
import WeirTables

extension DatabaseHandle: TextRepresentable {
  /// `DB[dfs://stock]`; `DB[]` for a database in memory.
  package var displayText: String { "DB[\(database?.directory ?? "")]" }
}
