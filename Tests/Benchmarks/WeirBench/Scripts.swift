import Weir
import WeirHost

/// `weir-bench scripts [CALLS]`: runs small queries as prepared scripts, by interpolation, and with a time limit.
/// Prints the microseconds of a call, the best of seven runs, and the ratios to the prepared script.
/// - Throws: when interpolation takes more than three times as long as the prepared script.
func benchmarkScripts(_ words: [String]) throws {
  let calls: Int = max(1, words.first.flatMap { Int($0) } ?? 20_000)
  let session: Session = Session()
  try session.execute("keyed = keyedTable(`id, 0..999 as id, 1000..1999 as qty)")
  let workloads: [(name: String, script: (Int) -> Script)] = [
    ("sum", { "\($0) + 1" }), ("row by key", { "select * from keyed where id = \($0)" }),
  ]
  func microseconds(_ call: (Int) throws -> Rows) throws -> Double {
    var best: Int64 = .max
    for _ in 0..<7 {
      let start: Int64 = host.clock.monotonicNanoseconds()
      for number in 0..<calls where try call(number % 1000).count != 1 {
        throw WeirBenchError(text: "a row is missing")
      }
      best = min(best, host.clock.monotonicNanoseconds() - start)
    }
    return Double(best / Int64(calls)) / 1000
  }
  var slow: [String] = []
  print("query\tprepared\tinterpolated\tratio\twith a limit\tratio")
  for (name, script) in workloads {
    let statement: PreparedScript = try session.prepare(script(0).text)
    let prepared: Double = try microseconds { try statement.query($0) }
    let interpolated: Double = try microseconds { try session.query(script($0)) }
    let limited: Double = try microseconds { try session.query(script($0), timeLimit: .seconds(10)) }
    let columns: [String] = [interpolated, limited].map { "\($0)\t\(($0 / prepared * 100).rounded() / 100)" }
    print("\(name)\t\(prepared)\t\(columns.joined(separator: "\t"))")
    if max(interpolated, limited) > 3 * prepared { slow.append(name) }
  }
  guard slow.isEmpty else { throw WeirBenchError(text: "over three times the prepared call: \(slow)") }
}
