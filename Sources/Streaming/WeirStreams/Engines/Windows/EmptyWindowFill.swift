import WeirTables

/// What a metric is for a window without rows.
enum EmptyWindowFill {
  case null
  /// What it was for the last window of the group that had rows.
  case previous
  case value(EmbeddedFill)
}

/// A value that stands for results.
final class EmbeddedFill {
  let cell: Cell
  init(_ cell: consuming Cell) { self.cell = cell }
}

/// One column of results of windows, some of which have no rows.
final class FilledColumn {
  private let fill: EmptyWindowFill
  /// For each group the last value that it had; for `previous` alone.
  private var known: Vector
  /// A vector of the type of the results; VOID where it is unknown.
  let sample: Vector

  /// - Parameter sample: of the type of the results.
  init(_ fill: EmptyWindowFill, like sample: Vector) throws {
    (self.fill, self.sample) = (fill, sample)
    known = try sample.emptyLike(capacity: 0)
  }

  /// - Parameters:
  ///   - values: of the windows with rows.
  ///   - places: for each window the index of its value; -1 for one without rows.
  ///   - groups: the group of each window.
  func column(_ values: Vector, _ places: [Int], _ groups: [Int]) throws -> Vector {
    switch fill {
    case .null: return try values.gather(places)
    case .value(let value):
      let isTyped = sample.type != .void || !value.cell.isScalar
      let column = try (isTyped ? values : values.widened(for: .repeating(value.cell, count: 0))).gather(places)
      for (row, place) in places.enumerated() where place < 0 { try column.set(row, value.cell) }
      return column
    case .previous:
      if sample.type == .void { known = try known.widened(for: values) }
      let column = try (sample.type == .void ? known : values).emptyLike(capacity: places.count)
      for (row, place) in places.enumerated() {
        while known.count <= groups[row] { try known.append(.null(known.rowType)) }
        if place >= 0 { try known.set(groups[row], values.cell(at: place)) }
        try column.append(known.cell(at: groups[row]))
      }
      return column
    }
  }

  var savedColumn: Vector { known }

  func restore(_ column: Vector) { known = column }

  /// Forgets all groups but these, which get the numbers from 0 on.
  func keep(_ groups: [Int]) throws { known.become(try known.gather(groups)) }
}
