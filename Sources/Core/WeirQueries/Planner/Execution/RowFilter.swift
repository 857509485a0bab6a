import WeirRuntime
import WeirTables

/// Applies predicates to rows, the cheap and selective ones first.
struct RowFilter {
  private let frame: Frame
  private var rows: RowSet
  private var mask: RowMask

  private enum Rank: Comparable {
    /// Keys that admit few rows, by the number of sampled rows that they admit.
    case rareKeys(Int)
    case numbers
    case commonKeys(Int)
    case strings
    case subquery
  }

  /// The number of rows on which a key filter is tried.
  private static let sampleRows = 512

  /// A predicate that throws is skipped, and its `failure` is raised.
  static func apply(_ predicates: [Predicate], to rows: RowSet, _ frame: Frame) throws -> RowSet {
    guard !predicates.isEmpty else { return rows }
    var filter = RowFilter(frame: frame, rows: rows, mask: RowMask(rowCount: rows.rowCount, rows.threads))
    let ranked = try predicates.compactMap { predicate in try filter.rank(predicate).map { (predicate, $0) } }
    for (predicate, rank) in ranked.sorted(by: { $0.1 < $1.1 }) {
      try frame.session.step(predicate.keys == nil ? "where \(predicate.text)" : predicate.text) {
        try filter.narrow(by: predicate, rank)
      }
    }
    return try filter.rows.rows(at: filter.mask.positions)
  }

  /// Applies a predicate where it was written, so that its error counts.
  static func applyAsWritten(_ predicate: Predicate, to rows: RowSet, _ frame: Frame) throws -> RowSet {
    do {
      var mask = RowMask(rowCount: rows.rowCount, rows.threads)
      try mask.narrow(by: try rows.value(predicate.value, frame))
      return try rows.rows(at: mask.positions)
    } catch { throw ScriptError(error, at: predicate.span) }
  }

  /// Nil for a predicate that is not worth applying.
  private func rank(_ predicate: Predicate) throws -> Rank? {
    guard predicate.role != .pruning, !predicate.failure.isRaised else { return nil }
    guard let keys = predicate.keys else {
      if predicate.isCorrelated { return .subquery }
      return predicate.columns.contains { rows.type(of: $0).storage == .string } ? .strings : .numbers
    }
    guard keys.count * 2 <= rows.rowCount else { return nil }
    let sample = try rows.sample(RowFilter.sampleRows)
    guard let flags = try frame.tolerating({ try keys.admits(try sample.vector(predicate.value, frame)) }) ?? nil
    else { return nil }
    var admitted = RowMask(rowCount: sample.rowCount, rows.threads)
    try admitted.narrow(by: .vector(flags))
    guard admitted.count * 2 <= sample.rowCount else { return nil }
    let isRare = admitted.count * QueryExecution.fewShare < sample.rowCount
    return isRare ? .rareKeys(admitted.count) : .commonKeys(admitted.count)
  }

  private mutating func narrow(by predicate: Predicate, _ rank: Rank) throws {
    if mask.count < rows.rowCount, rank >= .strings || mask.count * QueryExecution.fewShare < rows.rowCount {
      rows = try rows.rows(at: mask.positions)
      mask = RowMask(rowCount: rows.rowCount, rows.threads)
    }
    let (rows, frame) = (rows, frame)
    var narrowed = mask
    try predicate.failure.catching(at: predicate.span, frame) {
      guard let keys = predicate.keys else { return try narrowed.narrow(by: try rows.value(predicate.value, frame)) }
      if let flags = try keys.admits(try rows.vector(predicate.value, frame)) {
        try narrowed.narrow(by: .vector(flags))
      }
    }
    guard !predicate.failure.isRaised else {
      frame.session.profile?.note("fails here, and stays where it is written")
      return
    }
    mask = narrowed
    frame.session.profile?.add(rows: mask.count)
  }
}
