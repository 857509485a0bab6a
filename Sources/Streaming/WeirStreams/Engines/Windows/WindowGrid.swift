import WeirTables

/// Cuts time into steps that are numbered in their order. A window is a step together with those before it that it
/// reaches back to, and has the number of its last step.
///
/// Times are whole numbers. A step begins at its first time and ends before that of the next: where windows have their
/// right bound and not their left one, the engine counts all times from one unit later.
protocol WindowGrid {
  func step(at time: Int64) -> Int64
  func start(of step: Int64) -> Int64
  /// The first time behind a step.
  func end(of step: Int64) -> Int64
  /// Whether rows of this step count.
  func hasRows(_ step: Int64) -> Bool
  /// The number of the first window from `number` on.
  func window(from number: Int64) -> Int64
  /// What results show for the end of a window.
  func shownEnd(of window: Int64) -> Int64
}

/// The grid of an engine. Nearly all are even. It cannot be copied: a copy would cost more than a look-up.
enum EngineGrid: ~Copyable {
  case even(EvenGrid)
  case other(any WindowGrid)

  init(_ grid: any WindowGrid) { if let even = grid as? EvenGrid { self = .even(even) } else { self = .other(grid) } }

  func step(at time: Int64) -> Int64 {
    switch self {
    case .even(let grid): grid.step(at: time)
    case .other(let grid): grid.step(at: time)
    }
  }

  func start(of step: Int64) -> Int64 {
    switch self {
    case .even(let grid): grid.start(of: step)
    case .other(let grid): grid.start(of: step)
    }
  }

  func end(of step: Int64) -> Int64 {
    switch self {
    case .even(let grid): grid.end(of: step)
    case .other(let grid): grid.end(of: step)
    }
  }

  func hasRows(_ step: Int64) -> Bool {
    switch self {
    case .even(let grid): grid.hasRows(step)
    case .other(let grid): grid.hasRows(step)
    }
  }

  func window(from number: Int64) -> Int64 {
    switch self {
    case .even(let grid): grid.window(from: number)
    case .other(let grid): grid.window(from: number)
    }
  }

  func shownEnd(of window: Int64) -> Int64 {
    switch self {
    case .even(let grid): grid.shownEnd(of: window)
    case .other(let grid): grid.shownEnd(of: window)
    }
  }
}

/// Steps of one length without gaps.
struct EvenGrid: WindowGrid {
  private let grid: TimeGrid

  /// - Parameters:
  ///   - time: the first one that the engine sees. The steps begin at a multiple of `alignment` at or before it.
  init(from time: Int64, step: Int64, alignment: Int64) {
    grid = TimeGrid(origin: TimeGrid(step: alignment).start(before: time), step: step)
  }

  /// Months from January of the year of the first one.
  init(fromMonth month: Int64, step: Int64) { self.init(from: month, step: step, alignment: 12) }

  func step(at time: Int64) -> Int64 { grid.number(of: time) }
  func start(of step: Int64) -> Int64 { grid.start(of: step) }
  func end(of step: Int64) -> Int64 { grid.end(of: step) }
  func hasRows(_ step: Int64) -> Bool { true }
  func window(from number: Int64) -> Int64 { number }
  func shownEnd(of window: Int64) -> Int64 { end(of: window) }
}
