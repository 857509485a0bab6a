import TestSamples
import Testing
import WeirHost

/// An append to a pipeline is stopped at each check in turn. The states and the results then both have its rows, or
/// both lack them, so that the later results are those of a run with that append, or of one without it.
@Suite struct StopInTheMiddleTests {
  struct Pipeline: CustomTestStringConvertible, Sendable {
    let testDescription: String
    let creation: String
    var append: String = "e.append!(rows(%))"
    var results: String = "out"
  }

  private static let start = """
    def rows(first) { return table(timestamp(first + 0..11) as time, take(1 2 3, 12) as k, long(first + 0..11) as v) }
    def twice(x) { y = x; for (i in 0:2) y += x; return y }
    out = table(1:0, `time`k`a, [TIMESTAMP, INT, DOUBLE])
    byKey = table(1:0, `k`a`b, [INT, DOUBLE, DOUBLE])

    """

  static let pipelines: [Pipeline] = [
    Pipeline(
      testDescription: "reactive",
      creation: "e = createReactiveStateEngine(`e, <[cumsum(v), mmed(v, 3)]>, rows(0), byKey, `k)", results: "byKey"),
    Pipeline(
      testDescription: "script function",
      creation: "e = createReactiveStateEngine(`e, <[cumsum(twice(v)), v]>, rows(0), byKey, `k)", results: "byKey"),
    Pipeline(
      testDescription: "windows",
      creation: "e = createTimeSeriesEngine(`e, 5, 5, <med(v)>, rows(0), out, `time, keyColumn=`k)"),
    Pipeline(
      testDescription: "chain",
      creation: """
        next = createReactiveStateEngine(`next, <[cumsum(a), a]>, out, byKey, `k)
        e = createTimeSeriesEngine(`e, 5, 5, <sum(v)>, rows(0), next, `time, keyColumn=`k)
        """, results: "byKey"),
    Pipeline(
      testDescription: "join into a keyed table",
      creation: """
        keyed = keyedTable(`time`k, out)
        e = createAsofJoinEngine(`e, rows(0), select time, k, v as w from rows(0), keyed, <[v + w]>, `k, `time)
        appendForJoin(e, true, select * from rows(0).append!(rows(20)).append!(rows(40)))
        """, append: "appendForJoin(e, false, rows(%))", results: "keyed"),
    Pipeline(
      testDescription: "graph",
      creation: """
        g = createStreamGraph("g")
        source = g.source("ticks", `time`k`v, [TIMESTAMP, INT, LONG])
        sunk = source.reactiveStateEngine(<[cumsum(v) as total]>, `k).sink("totals")
        g.submit()
        """, append: "appendOrcaStreamTable(`ticks, rows(%))", results: "orca_table.totals"),
  ]

  /// - Parameter middle: runs the second of three appends, or not.
  private func results(of pipeline: Pipeline, _ middle: (StoredLife, String) throws -> Void) throws -> [String] {
    let life = try StoredLife(MemoryDisk())
    try life.run(Self.start + pipeline.creation + "\n" + pipeline.append.replacing("%", with: "0"))
    try middle(life, pipeline.append.replacing("%", with: "20"))
    try life.run(pipeline.append.replacing("%", with: "40") + "\nflushStreaming()")
    return try life.run("print(toStdJson(select * from \(pipeline.results)))")
  }

  @Test(arguments: pipelines) func aStoppedAppendIsWholeOrAbsent(pipeline: Pipeline) throws {
    let absent = try results(of: pipeline) { _, _ in }
    let whole = try results(of: pipeline) { try $0.run($1) }
    try #require(absent != whole)
    var stopCount = 0
    for check in sequence(first: 1, next: { $0 + ($0 < 4 ? 1 : Scale.faultStride) }) {
      var (isReached, failure): (Bool, String?) = (false, nil)
      let found = try results(of: pipeline) { life, append in
        isReached = life.stopping(atCheck: check) { failure = life.failure(of: append) }
      }
      guard isReached else { break }
      stopCount += 1
      try #require(found == whole || failure != nil && found == absent, "check \(check): \(failure ?? "no error")")
    }
    #expect(stopCount > 1, "the fault reaches no check")
  }
}
