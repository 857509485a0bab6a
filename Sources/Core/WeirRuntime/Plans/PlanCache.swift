import WeirHost
import WeirSyntax
import WeirTables

/// The plans of the statements that a session has run lately. Every interface gets its plans here.
///
///     try session.plans.withPlan(of: source, as: .script, in: session) { plan in … }
///
/// A text gets a plan when its shape comes for the second time. The shape is the text without the values of its
/// `TextLiteral`s. A plan leaves the cache while it runs, and returns only after a run without an error or a warning.
final class PlanCache {
  /// How a text is read.
  enum Form {
    case script
    case withParameters(maySpill: Bool)
    /// The argument of `runSQL`, with the names of its variables.
    case code(variables: [String])
  }

  /// A form and a text, in which some literals are replaced by their shapes.
  private struct Key: Hashable {
    private(set) var bytes: [UInt8] = []

    /// - Parameter lifted: for each literal, whether it is replaced; nil for all.
    init(_ source: SourceText, _ form: Form, _ literals: [TextLiteral] = [], lifted: [Bool]? = nil) {
      bytes.reserveCapacity(source.bytes.count + 16)
      bytes += source.reading.rawValue.utf8
      switch form {
      case .script: bytes.append(0)
      case .withParameters(let maySpill): bytes.append(maySpill ? 1 : 2)
      case .code(let variables):
        bytes.append(3)
        for name in variables { bytes += Array(name.utf8) + [0xFE] }
        bytes.append(0xFD)
      }
      var start: Int = 0
      for index in literals.indices where lifted?[index] != false {
        bytes += source.bytes[start..<Int(literals[index].span.start)]
        // No UTF-8 has this byte.
        bytes.append(0xFF)
        bytes.append(literals[index].shape)
        start = Int(literals[index].span.end)
      }
      bytes += source.bytes[start...]
    }

    func hash(into hasher: inout Hasher) { bytes.withUnsafeBytes { hasher.combine(bytes: $0) } }
  }

  private final class Entry {
    var plan: CachedPlan?
    /// For the key of a shape: which literals were variables in its last plan.
    var lifted: [Bool]?
  }

  /// When `recent` is full, it takes the place of `older`.
  private var recent: [Key: Entry] = [:]
  private var older: [Key: Entry] = [:]
  private var recentBytes: Int = 0

  private static let recentMax: Int = 256
  /// The memory of a plan follows the length of its text.
  private static let recentBytesMax: Int = 32 << 10
  private static let textBytesMax: Int = 8 << 10

  func removeAll() {
    recent = [:]
    older = [:]
    recentBytes = 0
  }

  /// Calls `body` with the plan of a text, which `body` fills if it is new; with nil if the text gets none.
  func withPlan(
    of source: SourceText, as form: Form, in session: SessionContext, _ body: (CachedPlan?) throws -> Void
  ) throws {
    guard Shortcut.cachedPlans.isOn, source.bytes.count <= Self.textBytesMax, session.reusesPlans else {
      return try body(nil)
    }
    var entry: Entry? = find(Key(source, form))
    var known: CachedPlan? = entry?.plan.take()
    var literals: [TextLiteral] = []
    var shape: Entry?
    if known?.isCurrent(in: session) != true {
      // Other readings are those of time-series statements, whose literals have types of their own.
      if source.reading == .script { literals = TextLiteral.all(in: source) }
      let key: Key = Key(source, form, literals)
      shape = find(key)
      if shape == nil {
        shape = add(key)
        guard ExecutionMode.current == .eager else { return try body(nil) }
      }
      entry = shape?.lifted.flatMap { $0.contains(false) ? find(Key(source, form, literals, lifted: $0)) : shape }
      known = entry?.plan.take().flatMap { $0.isCurrent(in: session) ? $0 : nil }
    }
    let plan: CachedPlan = known ?? CachedPlan(of: source, in: session)
    let warningCount: Int = session.givenWarnings.settledCount
    plan.begin(source, literals, in: session)
    defer { plan.end(in: session) }
    try body(plan)
    // A warning is given once for each location, and some only while a plan is made.
    guard plan.isRepeatable, warningCount == session.givenWarnings.settledCount else { return }
    if known == nil {
      shape?.lifted = plan.lifted
      let key: Key = Key(source, form, literals, lifted: plan.lifted)
      entry = find(key) ?? add(key)
    }
    entry?.plan = plan
  }

  /// The plan that `withPlan` would try for a script, without a change of the cache. It may be out of date.
  func peek(at text: String, as form: Form) -> CachedPlan? {
    guard text.utf8.count <= Self.textBytesMax else { return nil }
    let source: SourceText = SourceText(name: "", text: text, file: SourceLibrary.noFile, reading: .script)
    if let plan = recent[Key(source, form)]?.plan { return plan }
    let literals: [TextLiteral] = TextLiteral.all(in: source)
    return recent[Key(source, form, literals)]?.lifted.flatMap { recent[Key(source, form, literals, lifted: $0)]?.plan }
  }

  private func find(_ key: Key) -> Entry? { recent[key] ?? older.removeValue(forKey: key).map { add(key, $0) } }

  private func add(_ key: Key, _ entry: Entry = Entry()) -> Entry {
    if recent.count >= Self.recentMax || recentBytes >= Self.recentBytesMax {
      older = exchange(&recent, with: [:])
      recentBytes = 0
    }
    recent[key] = entry
    recentBytes += key.bytes.count
    return entry
  }
}

extension SessionContext {
  /// False where lowering checks or records each text, and where a report shows it.
  fileprivate var reusesPlans: Bool {
    probes == nil && profile == nil && access == nil && unreadOption == nil && modules.analysis == nil
      && legacy == .current && !isPortable
  }
}
