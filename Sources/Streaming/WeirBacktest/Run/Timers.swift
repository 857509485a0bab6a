import WeirHost
import WeirRuntime
import WeirTables

/// The callback `onTimer`: functions for times of each trading day, or on daily bars one function for some dates.
final class Timers {
  /// The milliseconds since midnight, ascending, one for each function; none on daily bars.
  private var times: [Int64] = []
  /// The last trading day on which each of them has fired.
  private var firedDays: [Int64] = []
  private var dates: [Int64] = []
  private(set) var functions: [Function] = []

  /// - Throws: `.type` for a dictionary that does not fit the kind of data.
  init(_ given: DictionaryObject?, isDaily: Bool) throws {
    guard let given else { return }
    if isDaily {
      guard given.keyType.isLiteral, let function = try given.value(.string("onTimeCallback"))?.function,
        let list = try given.value(.string("dateList")), list.isScalar || list.vector != nil, list.elementType.hasDate
      else {
        throw KernelError.type("on daily bars, `onTimer` has dates under `dateList`, and a function `onTimeCallback`")
      }
      let days: FixedVector = try (list.vector ?? Vector.repeating(list, count: 1)).cast(to: .date).longs()
      dates = (0..<days.count).map { days.pointer(Int64.self)[$0] }
      functions = [function]
      return
    }
    let problem = KernelError.type("`onTimer` must be a dictionary from times of the day to functions")
    guard [.second, .minute, .time].contains(given.keyType) else { throw problem }
    let (keys, values) = (try given.keys.cast(to: .time).longs(), try given.values)
    for row in 0..<keys.count {
      let time: Int64 = keys.pointer(Int64.self)[row]
      guard time >= 0, let function = values.cell(at: row).function else { throw problem }
      let index: Int = times.firstIndex { $0 > time } ?? times.count
      times.insert(time, at: index)
      functions.insert(function, at: index)
      firedDays.append(.null)
    }
  }

  func isDue(onDate day: Int64) -> Bool { dates.contains(day) }

  /// Takes the earliest timer that the quotes have passed. Each fires once on a trading day.
  /// - Parameters:
  ///   - end: the time of the next quote.
  ///   - now: the time of the last quote of the trading day `day`.
  func takeNext(before end: Int64, now: Int64, day: Int64) -> (index: Int, time: Int64)? {
    var next: (index: Int, time: Int64)?
    for index in times.indices where firedDays[index] != day {
      // A night session begins on the evening before its trading day, which has not passed the times of the day.
      let isEvening: Bool = now.date < day && min(now.timeOfDay, times[index]) >= 18 * 3_600_000
      let base: Int64 = isEvening || now.timeOfDay == times[index] ? now : end
      let time: Int64 = base &- base.timeOfDay &+ times[index]
      guard time < end, time >= now || time.date == day || isEvening, time < next?.time ?? .max else { continue }
      next = (index, time)
    }
    if let next { firedDays[next.index] = day }
    return next
  }
}
