import WeirHost
import WeirStorage

/// When rows that wait for the other input have waited long enough by the clock.
struct JoinTimeouts {
  private struct Entry {
    let deadline: Int64
    let place: Int
    let time: Int64
  }

  /// How long rows may wait, in nanoseconds.
  let nanoseconds: Int64
  private var entries: [Entry] = []
  private var first = 0
  /// No rows expire before this time.
  var suspendedUntil = Int64.min

  init(nanoseconds: Int64) { self.nanoseconds = nanoseconds }

  /// Rows up to `time` came into a queue.
  mutating func add(_ place: Int, through time: Int64, now: Int64) {
    entries.append(Entry(deadline: now.clampedSum(nanoseconds), place: place, time: time))
  }

  /// On the monotonic clock; nil for never.
  var next: Int64? { first < entries.count ? max(entries[first].deadline, suspendedUntil) : nil }

  /// For each queue with rows that have waited too long the time of the last of them.
  mutating func takeExpired(now: Int64, among queueCount: Int) -> [Int: Int64] {
    let pairs: [Int64] = WriteRound.noting(.timer) {
      var pairs: [Int64] = []
      while let next, next <= now {
        pairs += [Int64(entries[first].place), entries[first].time]
        removeFirst()
      }
      return pairs
    }
    var expired: [Int: Int64] = [:]
    // The timers of a graph that was edited may name queues which it lacks.
    for index in stride(from: 1, to: pairs.count, by: 2) where pairs[index - 1] < queueCount {
      expired[Int(pairs[index - 1])] = pairs[index]
    }
    return expired
  }

  /// Leaves each row only the time that it would still have to wait in a live feed that has reached `newest`.
  /// - Parameter unit: of the times, in nanoseconds.
  mutating func age(rowsOf side: JoinSide, newest: Int64, unit: Int64, now: Int64) {
    var places: [Int] = []
    var times: [Int64] = []
    for (place, queue) in side.queues.enumerated() {
      for index in queue.indices {
        places.append(place)
        times.append(queue.entries[index].time)
      }
    }
    self = JoinTimeouts(nanoseconds: nanoseconds)
    for index in InputOrder.positions(of: times) ?? Array(times.indices) {
      let age: Int64 = max(newest.clampedDifference(times[index]), 0).clampedProduct(unit)
      add(places[index], through: times[index], now: now.clampedDifference(age))
    }
  }

  /// Forgets rows that wait no longer.
  mutating func forget(where isSettled: (_ place: Int, _ time: Int64) -> Bool) {
    while first < entries.count, isSettled(entries[first].place, entries[first].time) { removeFirst() }
  }

  /// Forgets the rows that the queues no longer have, after their batch was undone.
  mutating func keep(rowsOf side: JoinSide) {
    entries = entries[first...].filter {
      $0.place < side.queues.count && $0.time <= side.queues[$0.place].lastTime ?? .min
    }
    first = 0
  }

  private mutating func removeFirst() {
    first += 1
    guard first >= 32, first * 2 >= entries.count else { return }
    entries.removeFirst(first)
    first = 0
  }
}
