import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

// Queries read a wide table as a partitioned table with one row for each stored version.
extension WideTable: HeapObject, SegmentedTable {
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }

  var typeName: String { "WIDE TABLE" }
  var kind: TableKind { .regular }

  func columnShape() throws -> TableSnapshot {
    try TableSnapshot(names: schema.columnNames, columns: try schema.columnTypes.map { try Vector.empty($0) })
  }

  func partitions() throws -> any PartitionView {
    let (shards, oldestVersion) = try onDisk { try rows() }
    return WideView(shape: try columnShape(), keyTypes: schema.keyTypes, shards: shards, oldestVersion: oldestVersion)
  }

  private static var unchangeable: KernelError {
    KernelError(
      .unsupported, "a wide table is not changed by `update`, `delete` or functions of other tables",
      hint: "use `putRow`, `updateRow` or `deleteRow`")
  }

  func check(_ operation: TableOperation) throws {
    guard case .insert = operation else { throw Self.unchangeable }
  }

  func update(
    _ operation: TableOperation, choosing choose: (any PartitionView) throws -> [Int],
    _ change: (inout TableSnapshot) throws -> [Int]?
  ) throws { throw Self.unchangeable }
}

/// The rows of a wide table at one moment, within some ranges of keys.
private struct WideView: PartitionView {
  let shape: TableSnapshot
  let keyTypes: [ElementType]
  let shards: [ShardRows]
  /// Older cells have expired; nil without a time to live.
  let oldestVersion: Int64?
  var keys = KeySelection()
  /// The selected entries of each partition; nil until they are counted.
  var selections: [SelectedEntries]?

  /// With more combinations of listed key values, the remaining conditions are left to the query.
  private static let rangesMax = 100_000
  /// Tells the planner that a partition which does not fit in memory is large.
  private static let storedRowsEstimate = 1_000_000

  var levels: [PartitionLevel] { [] }
  var count: Int { shards.count }
  var isExact: Bool { true }
  var takesBounds: Bool { true }
  func place(of partition: Int, at level: Int) -> Int { partition }
  func path(of partition: Int) -> String { WideSchema.shardName(partition) }
  func open(_ partition: Int) throws -> any PartitionRows { WideRows(try selection(of: partition), shape, keyTypes) }
  func expecting(_ partitions: [Int], columns: () -> [Int]) throws -> any PartitionView { try counted() }

  func rowCount(of partition: Int) -> Int {
    if let selections { return selections[partition].count }
    guard case .loaded(let cells) = shards[partition] else { return Self.storedRowsEstimate }
    return entries(in: cells).reduce(0) { $0 + $1.count }
  }

  func counted() throws -> any PartitionView {
    var view = self
    view.selections = try all.map(selection)
    return view
  }

  private func selection(of partition: Int) throws -> SelectedEntries {
    try selections?[partition] ?? SelectedEntries(of: shards[partition], keys) { entries(in: $0) }
  }

  private func entries(in cells: SortedCells) -> [ArraySlice<CellEntry>] {
    let stored = keys.ranges.flatMap { cells.entries(from: $0.low, through: $0.high) }
    guard let oldestVersion else { return stored }
    // A damaged entry is kept, so that the query reports it.
    return stored.map { $0.filter { (try? $0.layout(keyTypes).version) ?? .max >= oldestVersion }[...] }
  }

  /// Uses the listed values of leading key columns (and of `columnName` after them), then a range of the next column.
  func narrowed(to bounds: [ColumnBound]) -> any PartitionView {
    var prefixes: [[UInt8]] = [[]]
    var (low, high): ([UInt8], [UInt8]) = ([], [])
    for (column, type) in (keyTypes + [.string]).enumerated() {
      var listed: [[UInt8]]?
      for bound in bounds where bound.column == column {
        switch bound.values {
        case .among(let values): listed = listed ?? Self.encoded(values, as: type)
        case .between(let first, let last):
          low = Self.limit(first, as: type) ?? low
          high = Self.limit(last, as: type) ?? high
        }
      }
      guard let listed, listed.count * prefixes.count <= Self.rangesMax else { break }
      prefixes = prefixes.flatMap { prefix in listed.map { prefix + $0 } }
      (low, high) = ([], [])
    }
    var view = self
    view.selections = nil
    view.keys.ranges = prefixes.map { ($0 + low, $0 + high) }
    return view
  }

  /// The distinct values, encoded and ascending; nil when a comparison would convert them.
  private static func encoded(_ values: Vector, as type: ElementType) -> [[UInt8]]? {
    guard values.storage != .array, type == .long ? values.type.category == .integral : values.type.isLiteral else {
      return nil
    }
    let keys = (0..<values.count).map { index -> [UInt8] in
      var key: [UInt8] = []
      if type == .long {
        key.add(ordered: .integer(values.isNull(at: index) ? .min : values.cell(at: index).rawInteger))
      } else {
        values.text(at: index).withOriginalBytes { key.add(ordered: .text($0)) }
      }
      return key
    }
    return Set(keys).sorted { $0.lexicographicallyPrecedes($1) }
  }

  /// Queries compare the escaped form of strings. It has the order of the stored bytes only against an ASCII limit.
  private static func limit(_ value: Vector?, as type: ElementType) -> [UInt8]? {
    guard let key = value.flatMap({ encoded($0, as: type) })?.first else { return nil }
    return type == .long || key.allSatisfy { $0 < 0x80 } ? key : nil
  }
}

/// The selected entries of one partition. Each column is decoded at its first use.
private final class WideRows: PartitionRows {
  private let entries: SelectedEntries
  private let shape: TableSnapshot
  private let keyTypes: [ElementType]
  private let decoded = Mutex<[Int: Vector]>([:])
  let rowCount: Int

  init(_ entries: SelectedEntries, _ shape: TableSnapshot, _ keyTypes: [ElementType]) {
    (self.entries, self.shape, self.keyTypes) = (entries, shape, keyTypes)
    rowCount = entries.count
  }

  var keyed: KeyedRows? { nil }

  func column(_ index: Int) throws -> Vector {
    if let known = decoded.withLock({ $0[index] }) { return known }
    let column = try Vector.empty(shape.columns[index].type, capacity: rowCount)
    // The strings in a column of the type ANY do not come from the pool, which checks all other columns.
    let isPooled: Bool = column.type != .any
    var room = GrowthCheck()
    var bytes: Int = 0
    try entries.forEachChunk { chunk in
      for entry in chunk {
        try entry.withField(index, keyTypes: keyTypes) { try $0.append(to: column) }
        bytes += entry.count
        if !isPooled { try room.note(bytes: bytes) }
      }
      try Interruption.check()
    }
    decoded.withLock { $0[index] = column }
    return column
  }
}

extension WideTable: ReopenableObject {
  var openingCall: [String] { ["loadWideTable", schema.instance, schema.name] }
}
