import Glibc
import Testing
import WeirHost

/// What the join engines give for rows in random batches is what the join of SQL gives for all rows at once.
///
/// Keys, times, nulls and equal moments are random, and so is the order in which batches of the two sides come.
@Suite struct JoinEngineTests {
  private static let trialCount = 40

  /// Every left row that has a later right row of its key is given with the row that `aj` finds.
  @Test func asofJoin() throws {
    try check { trial in
      trial.hasNullKeys = true
      return """
        engine = createAsofJoinEngine("joined", l, r, result, <[i, y, r.time]>, `sym, `time, garbageSize=\(trial.garbageSize))
        \(trial.feed)
        due = exec i from l where time < \(trial.latest)
        expected = select time, sym, i, y, r_time from aj(l, r, `sym`time) where i in due
        result = select * from result where isValid(sym)
        """
    } result: {
      "`time`sym`i`y`other, [TIMESTAMP, SYMBOL, INT, DOUBLE, TIMESTAMP]"
    }
  }

  /// Sorted by time over all keys, a left row is given when any later right row has come.
  @Test func sortedAsofJoin() throws {
    try check { trial in
      trial.comesInOrder = true
      return """
        engine = createAsofJoinEngine("joined", l, r, result, <[i, y]>, `sym, `time, sortByTime=true, garbageSize=\(trial.garbageSize))
        \(trial.feed)
        if (!eqObj(result.time, sort(result.time))) { throw "not in the order of time" }
        end = max(r[`time])
        expected = select time, sym, i, y from aj(l, r, `sym`time) where time < end
        """
    } result: {
      "`time`sym`i`y, [TIMESTAMP, SYMBOL, INT, DOUBLE]"
    }
  }

  /// Keys and times that occur once on each side.
  @Test func equiJoin() throws {
    try check { trial in
      trial.hasNullKeys = true
      trial.hasEqualTimes = false
      return """
        engine = createEquiJoinEngine("joined", l, r, result, <[i, y]>, `sym, `time, 1000000)
        \(trial.feed)
        expected = select time, sym, i, y from ej(l, r, `sym`time)
        """
    } result: {
      "`time`sym`i`y, [TIMESTAMP, SYMBOL, INT, DOUBLE]"
    }
  }

  /// With all right rows there first, a look-up is a left join.
  @Test func lookupJoin() throws {
    try check { trial in
      trial.hasNullKeys = true
      trial.rightComesFirst = true
      return """
        engine = createLookupJoinEngine("joined", l, r, result, <[i, y]>, `sym)
        \(trial.feed)
        expected = select sym, i, y from lj(l, (select last(y) as y from r group by sym), `sym)
        """
    } result: {
      "`sym`i`y, [SYMBOL, INT, DOUBLE]"
    }
  }

  @Test func lookupJoinOfAllRows() throws {
    try check { trial in
      trial.hasNullKeys = true
      trial.rightComesFirst = true
      return """
        engine = createLookupJoinEngine("joined", l, r, result, <[i, y]>, `sym, keepDuplicates=true)
        \(trial.feed)
        expected = select sym, i, y from ej(l, r, `sym)
        """
    } result: {
      "`sym`i`y, [SYMBOL, INT, DOUBLE]"
    }
  }

  /// Each left row meets the first right row of its key, whichever comes first.
  @Test func leftSemiJoin() throws {
    try check { trial in
      trial.hasNullKeys = true
      return """
        engine = createLeftSemiJoinEngine("joined", l, r, result, <[i, y]>, `sym`k, \(trial.garbageSize))
        \(trial.feed)
        expected = select sym, k, i, y from ej(l, (select first(y) as y from r group by sym, k), `sym`k)
        """
    } result: {
      "`sym`k`i`y, [SYMBOL, INT, INT, DOUBLE]"
    }
  }

  /// With all rows of both sides kept, every pair is given once.
  @Test func snapshotJoin() throws {
    try check { trial in
      trial.hasNullKeys = true
      return """
        engine = createSnapshotJoinEngine("joined", l, r, result, <[i, y]>, `sym, `time, keepLeftDuplicates=true, keepRightDuplicates=true)
        \(trial.feed)
        expected = select sym, time, r_time, i, y from ej(l, r, `sym)
        """
    } result: {
      "`sym`time`other`i`y, [SYMBOL, TIMESTAMP, TIMESTAMP, INT, DOUBLE]"
    }
  }

  /// A left row is given when a right row of its key has come behind the window.
  @Test func windowJoin() throws {
    try check { trial in
      let (from, to) = trial.window()
      return """
        engine = createWindowJoinEngine("joined", l, r, result, \(from):\(to), <[i, sum(y), count(y), max(y) * x]>, `sym, `time, garbageSize=\(trial.garbageSize), maxDelayedTime=1000000)
        \(trial.feed)
        due = exec i from l where time + \(to) < \(trial.latest)
        expected = select time, sym, i, s, n, m * x as m from wj(l, r, \(from):\(to), <[sum(y) as s, count(y) as n, max(y) as m]>, `sym`time) where i in due
        """
    } result: {
      "`time`sym`i`s`n`m, [TIMESTAMP, SYMBOL, INT, DOUBLE, INT, DOUBLE]"
    }
  }

  /// The window between two left rows.
  @Test func windowJoinSincePrevious() throws {
    try check { trial in
      """
      engine = createWindowJoinEngine("joined", l, r, result, 0:0, <[i, sum(y), count(y)]>, `sym, `time, garbageSize=\(trial.garbageSize))
      \(trial.feed)
      due = exec i from l where time <= \(trial.latest)
      expected = select time, sym, i, s, n from wj(l, r, 0:0, <[sum(y) as s, count(y) as n]>, `sym`time) where i in due
      """
    } result: {
      "`time`sym`i`s`n, [TIMESTAMP, SYMBOL, INT, DOUBLE, INT]"
    }
  }

  // MARK: Trials

  /// Runs scripts that set `expected`, and compares it with `result`, without regard to the order of rows.
  private func check(_ script: (inout JoinTrial) -> String, result: () -> String) throws {
    let snippets = (0..<Scale.rounds(Self.trialCount)).map { round in
      var trial = JoinTrial(seed: Scale.seed &* 1_000_003 &+ UInt64(round))
      let body = script(&trial)
      return """
        \(trial.tables)
        result = table(1:0, \(result()))
        \(body)
        dropStreamEngine("joined")
        names = columnNames(result)
        expected = rename!(expected, names)
        given = sortBy!((select * from result), names)
        expected = sortBy!(expected, names)
        eq = size(given) == size(expected) && all(each(eqObj, given.values(), expected.values()))
        print(iif(eq, "same", "different"))
        if (!eq) { print(given); print(expected) }
        """
    }
    let directory = "/tmp/weir-joins-\(getpid())-\(Test.current?.name.prefix { $0 != "(" } ?? "")"
    defer { try? LocalDisk().removeTree(directory) }
    let answers = try SnippetRunner(process: ScriptProcess(directory: directory)).run(snippets, fill: 0x55)
    for (round, answer) in answers.enumerated() {
      guard case .lines(let lines) = answer, lines.count == 1, lines[0].contains("\"same\"") else {
        Issue.record("WEIR_TEST_SEED=\(Scale.seed), round \(round): \(answer)\n\(snippets[round])")
        return
      }
    }
  }
}

/// Two random tables, and the order in which their rows go into an engine.
private struct JoinTrial {
  private var random: SeededRandom
  var hasNullKeys = false
  var hasEqualTimes = true
  /// All right rows go in before the left ones.
  var rightComesFirst = false
  /// Rows of both sides go in by their times.
  var comesInOrder = false
  /// So small that rows are removed in between.
  let garbageSize: Int
  private let counts: [Int]
  private let keyCount: Int

  init(seed: UInt64) {
    random = SeededRandom(seed: seed)
    garbageSize = random.below(20) + 1
    counts = [random.below(60) + 1, random.below(60) + 1]
    keyCount = random.below(4) + 1
  }

  /// The tables `l` and `r`. Times ascend; `i` numbers the rows of `l`.
  var tables: String {
    var random = random
    return ["l", "r"].enumerated().map { side, name in
      var time = 0
      let rows = (0..<counts[side]).map { _ in
        time += hasEqualTimes ? random.below(4) : random.below(3) + 1
        let key = hasNullKeys && random.below(8) == 0 ? "\"\"" : "\"k\(random.below(keyCount))\""
        return (time: time, key: key, k: random.below(3), value: random.below(5) == 0 ? "NULL" : "\(random.below(100))")
      }
      let column = { (values: [String]) in "[\(values.joined(separator: ","))]" }
      let (index, value) = side == 0 ? ("i", "x") : ("j", "y")
      return """
        \(name) = table(2024.01.01T00:00:00.000 + \(column(rows.map { "\($0.time)" })) as time, \
        symbol(\(column(rows.map(\.key)))) as sym, int(\(column(rows.map { "\($0.k)" }))) as k, \
        int(0..\(rows.count - 1)) as \(index), double(\(column(rows.map(\.value)))) as \(value))
        """
    }.joined(separator: "\n")
  }

  /// Puts all rows of `l` and `r` into `engine`, in batches.
  var feed: String {
    var random = random
    var next = [0, 0]
    var lines: [String] = []
    guard !comesInOrder else {
      return """
        for (t in distinct(sort(l.time join r.time))) {
          appendForJoin(engine, true, (select * from l where time = t))
          appendForJoin(engine, false, (select * from r where time = t))
        }
        """
    }
    while next != counts {
      var side = rightComesFirst ? 1 : random.below(2)
      if next[side] == counts[side] { side = 1 - side }
      let end = min(next[side] + random.below(12) + 1, counts[side])
      lines.append("appendForJoin(engine, \(side == 0), \(side == 0 ? "l" : "r")[\(next[side]):\(end)])")
      next[side] = end
    }
    return lines.joined(separator: "\n")
  }

  /// For each row of `l` the time of the last row of `r` with its key.
  var latest: String { "lj(l, (select max(time) as latest from r group by sym), `sym).latest" }

  mutating func window() -> (from: Int, to: Int) {
    let from = random.below(12) - 6
    return from == 0 ? (0, 3) : (from, from + random.below(8))
  }
}
