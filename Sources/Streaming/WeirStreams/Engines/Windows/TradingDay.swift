import WeirTables

/// The sessions of a trading day, from `sessionBegin` and `sessionEnd`.
struct TradingDay {
  /// In units from midnight: that of the first session when one of them goes on behind midnight, else 0.
  private(set) var start: Int64 = 0
  /// In units from `start`.
  private(set) var sessions: [Range<Int64>] = []
  let unitsPerDay: Int64

  /// - Parameters:
  ///   - begins: in units from midnight. A session that begins before the one before has ended is of the next day.
  ///   - ends: the same; 0 is the midnight behind the session.
  /// - Throws: `.value` for sessions that need more than a day.
  init(begins: [Int64], ends: [Int64], unitsPerDay: Int64) throws {
    self.unitsPerDay = unitsPerDay
    var shift: Int64 = 0
    for (begin, end) in zip(begins, ends) {
      if let last = sessions.last, begin + shift < last.upperBound { shift += unitsPerDay }
      let start = begin + shift
      if end == 0 || end < begin { shift += unitsPerDay }
      sessions.append(start..<max(start, end + shift))
    }
    joinAroundMidnight()
    if sessions[sessions.count - 1].upperBound > unitsPerDay { start = sessions[0].lowerBound }
    sessions = sessions.map { [start] in $0.lowerBound - start..<$0.upperBound - start }
    guard sessions[sessions.count - 1].upperBound <= unitsPerDay, sessions.allSatisfy({ !$0.isEmpty }) else {
      throw KernelError.value("the sessions must follow each other within one day")
    }
  }

  /// A session up to midnight and one from midnight on are one, the first of the trading day.
  private mutating func joinAroundMidnight() {
    guard sessions.count > 1, sessions[0].lowerBound == 0, sessions[sessions.count - 1].upperBound == unitsPerDay else {
      return
    }
    let (first, last) = (sessions.removeFirst(), sessions.removeLast())
    sessions =
      [last.lowerBound..<first.upperBound + unitsPerDay]
      + sessions.map { $0.lowerBound + unitsPerDay..<$0.upperBound + unitsPerDay }
  }

  /// - Parameter glued: for each session but the last whether steps go on into the next one.
  func chains(glued: [Bool]) -> [DailyGrid.Chain] {
    var chains: [DailyGrid.Chain] = []
    for (index, session) in sessions.enumerated() {
      if index > 0, glued.count >= index, glued[index - 1] {
        chains[chains.count - 1].parts.append(session)
      } else {
        chains.append(DailyGrid.Chain(parts: [session]))
      }
    }
    return chains
  }
}
