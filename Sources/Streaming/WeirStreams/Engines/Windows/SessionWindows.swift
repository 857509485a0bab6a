/// Windows that end when a group has had no rows for a while. The number of a window is the time that results show.
final class SessionWindows: GroupWindows {
  private let gap: Int64
  private let showsStart: Bool
  private let endsByClock: Bool

  /// - Parameters:
  ///   - gap: so long behind its last row a window ends.
  ///   - showsStart: whether results show the time of a window's first row, and not its end.
  ///   - endsByClock: whether windows end without another row.
  init(gap: Int64, showsStart: Bool, endsByClock: Bool, updates: WindowUpdates?, canTakeBack: Bool) {
    (self.gap, self.showsStart, self.endsByClock) = (gap, showsStart, endsByClock)
    super.init(updates: updates, canTakeBack: canTakeBack)
  }

  override func slot(for time: Int64, of id: Int) -> Int32 {
    guard time != .min, time >= groups[id].lastTime else { return drop() }
    note(id)
    measure(time, of: id)
    if time >= dueTime { closeDue(at: time) }
    if groups[id].newest != 0, time >= groups[id].lastTime + gap { close(id) }
    if groups[id].newest == 0 {
      groups[id].nextWindow = time
      _ = addSlot(time, id, after: 0, before: 0)
    }
    if let updateRule { update(id, time, since: groups[id].nextWindow, updateRule) }
    groups[id].lastTime = time
    // Other rows may follow before the gap: the limit moves on when one comes behind it.
    groups[id].limit = watchesEachRow ? .min : time + gap
    if endsByClock {
      ending.add(id, at: time + gap)
      dueTime = min(dueTime, time + gap)
    }
    return groups[id].newest
  }

  private func close(_ id: Int) {
    if !isUpToDate(id, groups[id].nextWindow) { output(id, groups[id].nextWindow) }
    if updateRule != nil { updates[id].waitingSince = .max }
    retireOldest(of: id)
    groups[id].limit = .min
  }

  override func openWindow(of id: Int) -> Int64? { groups[id].newest == 0 ? nil : groups[id].nextWindow }

  override func output(_ id: Int, _ window: Int64) {
    closed.add(id, showsStart ? window : groups[id].lastTime + gap, slot: groups[id].newest)
  }

  override func shownTime(of window: Int64) -> Int64 { window }

  override func closeDue(at time: Int64) {
    for id in ending.take(before: time + 1, groupCount: groups.count) where groups[id].newest != 0 {
      if groups[id].lastTime + gap <= time {
        note(id)
        close(id)
      } else {
        ending.add(id, at: groups[id].lastTime + gap)
      }
    }
    dueTime = ending.firstTime ?? .max
  }

  override func closeAll() {
    dueTime = .max
    for id in 0..<groups.count where groups[id].newest != 0 {
      note(id)
      close(id)
    }
  }
}
