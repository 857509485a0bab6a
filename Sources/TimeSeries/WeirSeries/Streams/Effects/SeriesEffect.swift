import WeirStorage
import WeirTables

/// One resolved change of the time-series databases. A statement checks its input, computes its effects and commits
/// them; the journal stores them. Applying an effect evaluates no expression.
enum SeriesEffect {
  case createDatabase(String, TimePrecision, syncDelay: Int64?)
  case setSyncDelay(database: String, Int64?)
  case setRetention(database: String, Retention)
  case dropDatabase(String)
  /// A super table where `tags` is not nil.
  case createTable(SeriesPath, columns: [SeriesColumn], tags: [SeriesColumn]?, hasSecondKey: Bool)
  case createChildren(SeriesPath, [InsertPart.NewChild])
  case dropTable(SeriesPath)
  case alter(SeriesPath, SchemaChange)
  /// The values of all tags of a child.
  case setTags(SeriesPath, [Scalar])
  /// All options of a table or super table.
  case setOptions(SeriesPath, TableOptions)
  case lifetimes(LifetimeChange)
  case insert(JournalRows)
  /// Segments with rows behind all others of their tables, and by ordinal the last time of each table in them.
  case addSegments(SeriesPath, [Segment.Summary], lastTimes: [Int64])
  /// The path names a normal table or a super table.
  case delete(SeriesPath, [KeyRange])
  /// A nil definition drops the view.
  case setView(SeriesPath, JournalStatement?)
  case addStream(StreamDefinition)
  /// The stream is named by `SeriesStream.number`.
  case stream(Int, StreamCommand)
  case addTopic(SeriesTopic)
  case dropTopic(String)
  /// The clock has reached the wake time of some streams.
  case wake
  /// The other effects of the same record are a change by a pipeline.
  case positions(WritePositions)

  /// The table whose rows or definition the effect changes.
  var table: SeriesPath? {
    switch self {
    case .insert(let rows): rows.path
    case .createChildren(let path, _), .dropTable(let path), .setTags(let path, _), .delete(let path, _),
      .alter(let path, _), .createTable(let path, _, _, _), .addSegments(let path, _, _), .setOptions(let path, _):
      path
    default: nil
    }
  }

  var setsOptions: Bool { if case .setOptions = self { true } else { false } }

  /// Whether the journal of an earlier release has to be converted before it takes the effect.
  var needsPresentFormat: Bool {
    switch self {
    case .lifetimes, .positions, .setOptions: true
    default: false
    }
  }

  /// Whether the effect drops a table or a database.
  var isDrop: Bool {
    switch self {
    case .dropDatabase, .dropTable: true
    default: false
    }
  }

  /// Whether it removes rows or an object, now or by retention. It may then use the reserve of a full disk.
  var isRemoval: Bool {
    switch self {
    case .delete, .dropTopic, .stream(_, .drop), .setRetention: true
    default: isDrop
    }
  }
}

/// A change of one column or tag of a normal table or a super table.
struct SchemaChange {
  enum Operation: UInt8 { case add = 1, drop, rename, changeType }

  let operation: Operation
  let isTag: Bool
  /// The index among the columns or tags.
  let index: Int
  /// The column after the change; the dropped one for `drop`.
  let column: SeriesColumn
}

/// A change of one stream.
enum StreamCommand {
  case drop, pause
  case resume(ignoresUntreated: Bool)
  case recalculate(ClosedRange<Int64>)
  /// The stream has written its output for all rows so far. The other effects of the same record are that output.
  case published
  /// The saved state of its core, which replaces all input so far.
  case checkpoint([UInt8], format: Int)
  /// The stream has dropped its state, for this reason. Its output is missing from a tick on.
  case suspend(String, unwrittenFrom: Int64)
  /// Since format 7: sets `StreamTarget.openTicks`.
  case openTicks([Int64: Int64])
  /// Partitions have taken children of the target: see `SubtableOwners.numbers`.
  case claim([String: Int64])
  /// Sets `StreamTarget.isOwned` and `StreamTarget.loss`.
  case target(isOwned: Bool, loss: String?)
  /// A step of output that was computed during a pause.
  case withhold([StreamOutput])
  /// The oldest withheld step has been written. The other effects of the same record are that output.
  case release
  /// Since format 9: later statements reach the stream under the present row rules. The words are `TableTicks.pairs`.
  case renewRowRules([Word])
}

extension SeriesChange {
  /// The effects that repeat this change.
  /// - Precondition: the store has not been compacted since.
  func effects(in path: SeriesPath) -> [SeriesEffect] {
    let isFamily = store.isFamily
    var effects: [SeriesEffect] = []
    if !deleted.isEmpty {
      let keys = deleted.map { row in
        KeyRange(table: isFamily ? Int(store.owners[row]) : 0, first: store.key(of: row), last: store.key(of: row))
      }
      effects.append(.delete(path, keys))
    }
    if !inserted.isEmpty {
      let rows = NewRows(columns: store.columns.map { $0.slice(inserted.lowerBound, inserted.count) })
      effects.append(.insert(JournalRows(path, rows, tables: isFamily ? Array(store.owners[inserted]) : [0])))
    }
    return effects
  }
}

extension SeriesDatabase {
  /// The effects that give the tables of an image their options.
  var optionEffects: [SeriesEffect] {
    members.flatMap { member -> [SeriesEffect] in
      guard member.options != TableOptions() else { return [] }
      let effect = SeriesEffect.setOptions(member.path, member.options)
      guard case .table(let table) = member, !table.options.ownTags.isEmpty else { return [effect] }
      return [effect, .setTags(member.path, table.tags)]
    }
  }
}

extension SeriesEffect {
  var createsTables: Bool {
    switch self {
    case .createTable, .createChildren: true
    case .insert(let rows): !rows.newChildren.isEmpty
    default: false
    }
  }

  /// Whether the source of a virtual table may be another one afterwards, or be missing.
  var changesSchema: Bool {
    switch self {
    case .dropDatabase, .dropTable, .alter: true
    default: false
    }
  }
}
