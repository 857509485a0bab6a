import WeirTables

/// Steps of the sessions of each trading day. They begin anew with every session; a step that a session's end cuts is
/// shorter, or belongs to the one before.
///
/// What comes before a session belongs to its first step, what comes behind the last one of a day to none.
struct DailyGrid: WindowGrid {
  /// Sessions that follow each other without a cut: steps go on over the pause between two of them.
  struct Chain {
    /// Beginnings and ends in units from the beginning of the trading day, ascending.
    var parts: [Range<Int64>]
  }

  struct Rules {
    var length: Int64
    /// What the beginning of the first step of a session is a multiple of.
    var alignment: Int64
    /// Whether a row at the end of a session belongs to its last step.
    var mergesEnd = false
    /// Whether a last step that is cut belongs to the one before.
    var mergesLast = false
    /// Whether a step that is cut shows the end that it would have had, from which results count back to its start.
    var showsUncutEnds = false
  }

  /// The steps of one chain.
  private struct Session {
    let parts: [Range<Int64>]
    /// Time within the session at which the first step begins: 0, or less when it is aligned.
    let start: Int64
    let stepCount: Int64
    /// The number of the first step within the day.
    let first: Int64
    let duration: Int64
  }

  private let rules: Rules
  private let unitsPerDay: Int64
  /// When a trading day begins, from midnight.
  private let dayStart: Int64
  private let sessions: [Session]
  private let stepsPerDay: Int64

  /// - Parameters:
  ///   - dayStart: in units from midnight. Sessions count from there.
  ///   - span: how many steps the longest window has. So many numbers are left out between two sessions, so that no
  ///     window reaches from one into the other.
  init(_ chains: [Chain], dayStart: Int64, unitsPerDay: Int64, span: Int64, _ rules: Rules) {
    (self.rules, self.dayStart, self.unitsPerDay) = (rules, dayStart, unitsPerDay)
    var next: Int64 = 0
    sessions = chains.map { chain in
      let begin = chain.parts[0].lowerBound
      let duration = chain.parts.reduce(0) { $0 + $1.upperBound - $1.lowerBound }
      let aligned =
        TemporalConversion.floorDivide(begin + dayStart, rules.alignment) * rules.alignment - dayStart - begin
      // Steps that would end before the session has begun do not exist.
      let start = aligned + -aligned / rules.length * rules.length
      var count = (duration - start + rules.length - 1) / rules.length
      if rules.mergesLast, (duration - start) % rules.length != 0 { count = max(1, count - 1) }
      defer { next += count + span }
      return Session(parts: chain.parts, start: start, stepCount: count, first: next, duration: duration)
    }
    stepsPerDay = next
  }

  // MARK: Times

  func day(at time: Int64) -> Int64 { TemporalConversion.floorDivide(time - dayStart, unitsPerDay) }

  func step(at time: Int64) -> Int64 {
    let day = day(at: time)
    let clock = time - dayStart - day * unitsPerDay
    for session in sessions {
      let end = session.parts[session.parts.count - 1].upperBound
      guard clock < end || rules.mergesEnd && clock == end else { continue }
      let step = (DailyGrid.elapsed(clock, session) - session.start) / rules.length
      return day * stepsPerDay + session.first + min(step, session.stepCount - 1)
    }
    // Behind the last session: a number behind its steps that no rows have.
    guard let last = sessions.last else { return day * stepsPerDay }
    return day * stepsPerDay + last.first + last.stepCount
  }

  /// Time of a session that has gone by, without its pauses.
  private static func elapsed(_ clock: Int64, _ session: Session) -> Int64 {
    session.parts.reduce(0) { $0 + max(0, min(clock, $1.upperBound) - $1.lowerBound) }
  }

  /// Whether a session ends with a time.
  func isSessionEnd(_ time: Int64) -> Bool {
    let clock = time - dayStart - day(at: time) * unitsPerDay
    return sessions.contains { $0.parts[$0.parts.count - 1].upperBound == clock }
  }

  // MARK: Steps

  private func place(of step: Int64) -> (day: Int64, session: Int, index: Int64) {
    let day = TemporalConversion.floorDivide(step, stepsPerDay)
    let number = step - day * stepsPerDay
    let session = sessions.lastIndex { $0.first <= number } ?? 0
    return (day, session, number - sessions[session].first)
  }

  func hasRows(_ step: Int64) -> Bool {
    let place = place(of: step)
    return place.index < sessions[place.session].stepCount
  }

  func window(from number: Int64) -> Int64 {
    let place = place(of: number)
    if place.index < sessions[place.session].stepCount { return number }
    let next = place.session + 1
    return next < sessions.count
      ? place.day * stepsPerDay + sessions[next].first : (place.day + 1) * stepsPerDay + sessions[0].first
  }

  func start(of step: Int64) -> Int64 {
    let place = place(of: step)
    let session = sessions[place.session]
    return place.day * unitsPerDay + dayStart
      + DailyGrid.clock(max(0, session.start + place.index * rules.length), session)
  }

  func end(of step: Int64) -> Int64 {
    let place = place(of: step)
    let session = sessions[place.session]
    let dayBegin = place.day * unitsPerDay + dayStart
    // What lies between the sessions belongs to the step behind it.
    guard place.index < session.stepCount else { return dayBegin + unitsPerDay }
    let last = session.parts[session.parts.count - 1].upperBound
    if place.index == session.stepCount - 1 { return dayBegin + last + (rules.mergesEnd ? 1 : 0) }
    return dayBegin + DailyGrid.clock(session.start + (place.index + 1) * rules.length, session)
  }

  func shownEnd(of window: Int64) -> Int64 {
    let place = place(of: window)
    let session = sessions[place.session]
    let elapsed: Int64 = session.start + (place.index + 1) * rules.length
    let cut: Int64 = rules.showsUncutEnds ? max(elapsed - session.duration, 0) : 0
    return place.day * unitsPerDay + dayStart + DailyGrid.clock(elapsed, session) + cut
  }

  /// The time of day at which so much of a session has gone by.
  private static func clock(_ elapsed: Int64, _ session: Session) -> Int64 {
    var left = elapsed
    for part in session.parts {
      if left <= part.upperBound - part.lowerBound { return part.lowerBound + left }
      left -= part.upperBound - part.lowerBound
    }
    return session.parts[session.parts.count - 1].upperBound
  }
}
