import Weir
import WeirHost

/// `weir-bench wide put HOME COUNT [KEYS]`: a script makes the table `bench.t` in HOME, and calls `putRow` COUNT times
/// with one cell, for KEYS different keys (100,000). Prints writes a second, including the last sync.
///
/// `weir-bench wide jobs HOME`: writes two job files for that table into HOME, to be timed with `weir datax`.
/// `export.json` exports all changes to a text file. `resume.json` goes on at a stored position, before 1,000 changes.
func benchmarkWideTables(_ words: [String]) throws {
  let numbers = words.dropFirst(2).compactMap { Int($0) }.filter { $0 > 0 }
  guard words.count == numbers.count + 2, words[0] == (numbers.isEmpty ? "jobs" : "put") else {
    throw WeirBenchError(text: "usage: weir-bench wide put HOME COUNT [KEYS] | weir-bench wide jobs HOME")
  }
  let home = words[1]
  guard let count = numbers.first else { return try writeJobs(in: home) }
  let start = try timeWrites(count, keys: numbers.count > 1 ? numbers[1] : 100_000, in: home)
  let seconds = Double(host.clock.monotonicNanoseconds() - start) / 1e9
  print("putRow\t\(Int(Double(count) / seconds)) writes/s")
}

/// Returns when the workspace has synced and closed its files.
/// - Returns: the monotonic time before the first write.
private func timeWrites(_ count: Int, keys: Int, in home: String) throws -> Int64 {
  let session = Session(in: try Workspace(home: home))
  try session.evaluate("t = createWideTable(`bench, `t, `id, LONG, logHours=168)")
  let start = host.clock.monotonicNanoseconds()
  try session.evaluate("for (i in 0:\(count)) putRow(t, i * 7919l % \(keys), {v: i})")
  return start
}

private func writeJobs(in home: String) throws {
  func write(_ name: String, from start: Int64, before end: Int64, _ writer: String) throws {
    let job = """
      {"job": {"setting": {"speed": {"channel": 1}}, "content": [{"writer": \(writer),
        "reader": {"name": "otsstreamreader", "parameter": {"endpoint": "e", "accessId": "i", "accessKey": "k",
          "instanceName": "bench", "dataTable": "t", "statusTable": "status",
          "startTimestampMillis": \(start), "endTimestampMillis": \(end)}}}]}}

      """
    try host.disk.write(Array(job.utf8), to: FilePath.join(home, name))
  }
  let path = FilePath.join(home, "out").debugDescription
  let files = #"{"name": "txtfilewriter", "parameter": {"path": \#(path), "fileName": "t", "writeMode": "truncate"}}"#
  let silent = #"{"name": "streamwriter", "parameter": {"print": false}}"#
  // Above a million writes a second, the times of the records run ahead of the clock.
  let hour: Int64 = 3_600_000
  let border = host.clock.wallNanoseconds() / 1_000_000 + hour
  try write("export.json", from: 0, before: border + 1, files)
  try write("first.json", from: border - 1, before: border, silent)
  try write("resume.json", from: border, before: border + hour, silent)
  let session = Session(in: try Workspace(home: home, messages: { _ in }))
  session["first"] = Value(FilePath.join(home, "first.json"))
  try session.evaluate("runDataxJob(first)\nt = loadWideTable(`bench, `t)\nfor (i in 0:1000) putRow(t, i, {v: i})")
}
