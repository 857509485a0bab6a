import WeirHost
import WeirTables

/// The prepared units of the texts that a session has run lately, so that a repeated text is parsed and planned once.
///
///     try cache.withUnit(for: "select * from t where id = ?", in: session) { try $0.run(in: session, value) }
///
/// A unit is reused only while a new parse would read the text in the same way, and never after an error.
package final class UnitCache {
  private final class Entry {
    let text: String
    let unit: PreparedUnit
    private let meanings: NameMeanings
    private let database: String?
    private let catalog: String
    private let series: (any TimeSeriesStatements)?
    private let databaseChanges: Int?
    /// The functions of a text keep the policy under which it was read.
    private let policy: SessionPolicy?

    init(_ text: String, in session: SessionContext) throws {
      self.text = text
      policy = session.policy
      series = session.timeSeries
      databaseChanges = series?.databaseChanges
      unit = try PreparedUnit(text, name: "script", in: session)
      meanings = NameMeanings(unit.words, Scope(enclosing: nil, isTopLevel: true), session)
      database = session.timeSeriesDatabase
      catalog = session.schemaCatalog
    }

    /// Equal strings of Swift may have different bytes, which a literal would keep.
    func holds(for other: String, in session: SessionContext) -> Bool {
      meanings.hold(in: session) && databaseChanges == series?.databaseChanges
        && database == session.timeSeriesDatabase && catalog == session.schemaCatalog && policy === session.policy
        && text.utf8.elementsEqual(other.utf8)
    }
  }

  /// When `recent` is full, it takes the place of `older`.
  private var recent: [String: Entry] = [:]
  private var older: [String: Entry] = [:]

  private static let recentMax: Int = 128
  /// A longer text has its values in literals, and hardly comes again.
  private static let textBytesMax: Int = 8192

  package init() {}

  /// Calls `body` with the unit of a text.
  /// - Throws: what `body` throws, and the syntax errors of the text.
  package func withUnit(for text: String, in session: SessionContext, _ body: (PreparedUnit) throws -> Void) throws {
    guard Shortcut.cachedPlans.isOn, text.utf8.count <= Self.textBytesMax else {
      return try body(try PreparedUnit(text, name: "script", in: session))
    }
    let unit: PreparedUnit = try unit(for: text, in: session)
    do { try body(unit) } catch {
      recent[text] = nil
      older[text] = nil
      throw error
    }
  }

  private func unit(for text: String, in session: SessionContext) throws -> PreparedUnit {
    if let known = recent[text], known.holds(for: text, in: session) { return known.unit }
    let kept: Entry? = older.removeValue(forKey: text).flatMap { $0.holds(for: text, in: session) ? $0 : nil }
    let entry: Entry = try kept ?? Entry(text, in: session)
    guard entry.unit.isRepeatable else { return entry.unit }
    if recent.count >= Self.recentMax { older = exchange(&recent, with: [:]) }
    recent[text] = entry
    return entry.unit
  }
}
