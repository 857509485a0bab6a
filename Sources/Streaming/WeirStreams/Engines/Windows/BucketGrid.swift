import WeirTables

/// Windows between given times of each day, which need not be as long as each other.
///
/// Windows have odd numbers. Even ones are the times between them: before the first window of a day, behind the last
/// one, and behind the last moment of each.
struct BucketGrid: WindowGrid {
  private let cuts: [Int64]
  private let unitsPerDay: Int64
  /// How far before the next cut a window has its last moment.
  private let rest: Int64
  private let showsStart: Bool

  /// - Parameters:
  ///   - cuts: where windows begin and end, in units from midnight, ascending.
  ///   - rest: times of a window so close to its end belong to none. At least 1.
  init(_ cuts: [Int64], unitsPerDay: Int64, rest: Int64, showsStart: Bool) {
    (self.cuts, self.unitsPerDay, self.rest, self.showsStart) = (cuts, unitsPerDay, rest, showsStart)
  }

  private var stepsPerDay: Int64 { Int64(cuts.count) * 2 - 1 }

  func step(at time: Int64) -> Int64 {
    let day = TemporalConversion.floorDivide(time, unitsPerDay)
    let clock = time - day * unitsPerDay
    let next = cuts.firstIndex { $0 > clock } ?? cuts.count
    let isInWindow = next > 0 && next < cuts.count && clock <= cuts[next] - rest
    return day * stepsPerDay + Int64(next < cuts.count ? next * 2 : cuts.count * 2 - 2) - (isInWindow ? 1 : 0)
  }

  /// The day of a step, and the index of the cut behind it.
  private func place(of step: Int64) -> (day: Int64, next: Int) {
    let day = TemporalConversion.floorDivide(step, stepsPerDay)
    return (day, Int(step - day * stepsPerDay + 1) / 2)
  }

  func start(of step: Int64) -> Int64 {
    let (day, next) = place(of: step)
    return day * unitsPerDay + (next == 0 ? 0 : cuts[next - 1])
  }

  func end(of step: Int64) -> Int64 {
    let (day, next) = place(of: step)
    return day * unitsPerDay + cuts[next] - (hasRows(step) ? rest - 1 : 0)
  }

  /// Whether a time is the last one of a window.
  func isLastMoment(_ time: Int64) -> Bool {
    let step = step(at: time)
    return hasRows(step) && time == end(of: step) - 1
  }

  func hasRows(_ step: Int64) -> Bool { TemporalConversion.floorModulo(step, stepsPerDay) % 2 == 1 }

  func window(from number: Int64) -> Int64 {
    if hasRows(number) { return number }
    let next = number + 1
    return hasRows(next) ? next : next + 1
  }

  func shownEnd(of window: Int64) -> Int64 {
    let (day, next) = place(of: window)
    return day * unitsPerDay + cuts[showsStart ? next - 1 : next]
  }
}
