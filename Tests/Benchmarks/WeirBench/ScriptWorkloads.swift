import Synchronization
import Weir
import WeirHost
import WeirTables

// Workloads that are single statements of a script. Each prints its name and the best of seven runs in milliseconds.

/// `weir-bench algebra [SIZE]`: decompositions of a random square matrix.
func benchmarkDecompositions(_ words: [String]) throws {
  let size = words.first.flatMap { Int($0) } ?? 300
  let session = Session()
  try session.evaluate("setRandomSeed(1); m = rand(1.0, \(size * size))$\(size):\(size); s = m + transpose(m)")
  for call in ["qr(m)", "qr(m, pivoting=true)", "eig(s)", "svd(m)", "svd(m, computeUV=false)"] {
    try time(call) { try session.evaluate("x = " + call) }
  }
}

/// `weir-bench json [DIRECTORY]`: `fromStdJson` of texts of about 4 MB, which it also writes to `DIRECTORY/NAME.json`.
func benchmarkJSON(_ words: [String]) throws {
  let nested = """
    '"k' + string(1..n) + '": {"at": {"x": ' + string(rand(100.0, n)) + ', "y": ' + string(rand(100, n)) + \
    '}, "tags": ["a", "b' + string(1..n) + '"], "owner": {"name": "n' + string(rand(999, n)) + '", "age": null}}'
    """
  let texts = [
    (
      "records", 45_000,
      "toStdJson(table(1..n as id, 'n' + string(rand(9999, n)) as name, rand(1.0, n) as v, rand(2, n) > 0 as ok, "
        + "rand(`buy`sell, n) as side))"
    ),
    (
      "dated", 55_000,
      "toStdJson(table(2024.01.02T09:30:00.000 + 1..n as time, rand(`A`B, n) as sym, rand(9999, n) \\ 100 as price))"
    ),
    ("doubles", 200_000, "toStdJson(rand(1.0, n))"),
    ("integers", 500_000, "toStdJson(rand(1000000, n))"),
    ("nested", 38_000, "'{' + concat(\(nested), ', ') + '}'"),
  ]
  // The command sets up `malloc` in this way.
  BufferPool.keepFreedMemory()
  let session = Session()
  for (name, count, text) in texts {
    try session.evaluate("setRandomSeed(1); n = \(count); text = \(text)")
    if let directory = words.first {
      session["path"] = Value("\(directory)/\(name).json")
      try session.evaluate("f = file(path, 'w'); f.writeLine(text); f.close()")
    }
    try time(name) { try session.evaluate("x = fromStdJson(text)") }
  }
}

/// `weir-bench views [COUNT]`: defines a chain of views, each on the one before, and reads the last. The second chain
/// is ten times as long as the first.
func benchmarkViews(_ words: [String]) throws {
  let longest = max(words.first.flatMap { Int($0) } ?? 1000, 10)
  for count in [longest / 10, longest] {
    let table = "create database d; use d; create table v0 (ts timestamp, v int); insert into v0 values (now, 1);"
    let views = (1...count).map { "create view v\($0) as select * from v\($0 - 1);" }
    let script = ([table] + views + ["select * from v\(count);"]).joined(separator: "\n")
    // Reading a view takes stack for each view below it.
    let failure = Mutex<(any Error)?>(nil)
    try host.threads.start(name: "views", stackBytes: 256 << 20) {
      do { try time("\(count) views") { try Session().evaluate(script) } } catch { failure.withLock { $0 = error } }
    }.join()
    if let error = failure.withLock({ $0 }) { throw error }
  }
}
