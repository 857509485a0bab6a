import WeirHost
import WeirTables

/// The result of a job that has succeeded.
package struct DataxOutcome {
  /// Microseconds since 1970 UTC.
  let startTime: Int64
  var endTime: Int64 = 0
  /// Nil unless the lines were kept.
  var lines: TableSnapshot?
  /// The records in the job's range.
  var sentCount = 0
  /// The records that were read and had not expired.
  var scannedCount = 0
  /// The lines that a transformer could not change.
  var dirtyCount = 0
  var isResumed = false
  var warnings: [String] = []
  private var lineCount = 0
  private var byteCount = 0

  init(startTime: Int64) { self.startTime = startTime }

  mutating func count(_ line: ChangeLine) {
    lineCount += 1
    for value in line { byteCount += value.size }
  }

  /// The seven lines with which DataX ends a job. Scripts parse them, so labels and widths are those of DataX.
  package func summary(in zone: TimeZone) -> [String] {
    let seconds = Int(max(0, endTime - startTime) / 1_000_000)
    let divisor = max(1, seconds)
    let values = [
      ("任务启动时刻", Self.text(startTime, zone)), ("任务结束时刻", Self.text(endTime, zone)), ("任务总计耗时", "\(seconds)s"),
      ("任务平均流量", Self.size(byteCount / divisor) + "/s"), ("记录写入速度", "\(lineCount / divisor)rec/s"),
      ("读出记录总数", "\(lineCount + dirtyCount)"), ("读写失败总数", "\(dirtyCount)"),
    ]
    let blanks = { (count: Int) in String(repeating: " ", count: max(0, count)) }
    return values.map { label, value in label + blanks(26 - label.count) + ": " + blanks(19 - value.count) + value }
  }

  private static func text(_ time: Int64, _ zone: TimeZone) -> String {
    let seconds = time.flooredDivision(by: 1_000_000)
    let local = TemporalText.format((seconds + Int64(zone.offsetSeconds(atUTC: seconds))) * 1000, .timestamp)
    return String(local.dropLast(".000".count).map { $0 == "." ? "-" : $0 == "T" ? " " : $0 })
  }

  private static func size(_ bytes: Int) -> String {
    for (shift, unit) in [(30, "GB"), (20, "MB"), (10, "KB")] where bytes >> shift > 0 {
      return NumberText.fixed(Double(bytes) / Double(1 << shift), digits: 2) + unit
    }
    return "\(bytes)B"
  }
}
