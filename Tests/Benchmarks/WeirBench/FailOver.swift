import Weir

/// `weir-bench failover [SEEDS]`: a leader crashes, in simulated time and with the usual settings. Prints how long
/// there was no leader, and how long a subscriber got no rows, over many seeds.
func benchmarkFailOver(_ words: [String]) throws {
  guard words.count <= 1, let count = Int(words.first ?? "200"), count > 0 else {
    throw WeirBenchError(text: "usage: weir-bench failover [SEEDS]")
  }
  var (withoutLeader, withoutRows) = ([Double](), [Double]())
  for seed in 1...count {
    let session = Session()
    session["seed"] = Value(seed)
    guard let times = try session.evaluate(failOverScript)?.column(of: Double.self), times.count == 2,
      let leaderTime = times[0], let rowTime = times[1]
    else { throw WeirBenchError(text: "seed \(seed) gives no times") }
    withoutLeader.append(leaderTime)
    withoutRows.append(rowTime)
  }
  print("seconds\tmedian\tp95\tmaximum")
  for (name, times) in [("without a leader", withoutLeader.sorted()), ("without rows", withoutRows.sorted())] {
    print("\(name)\t\(times[count / 2])\t\(times[count * 95 / 100])\t\(times[count - 1])")
  }
}

/// The moment of the crash depends on the seed, as the timeouts do.
private let failOverScript = """
  c = createSimCluster(4, dict(`clusterName`streamingHAMode`streamingRaftGroups, ["demo", "raft", "2:NODE1:NODE2:NODE3"]), seed)
  made = runScriptOnNode(`NODE1, "haStreamTable(2, table(1:0, [`id], [INT]), `trades, 100000)")
  runScriptOnNode(`NODE4, "share table(1:0, [`id], [INT]) as seen; subscribeTable(server=`NODE2, tableName=`trades, offset=0, handler=seen, reconnect=true)")
  haAppend(`trades, table(1 as id))
  advanceSimTime(duration(string(1000 + seed * 37 % 100) + "ms"))
  crashDataNode(getStreamingLeader(2))
  start = getSimTime()
  runSimUntil(<sum(getRaftStatus(2).role == "leader") == 1>)
  leaderTime = getSimTime()
  haAppend(`trades, table(2 as id))
  runSimUntil(<runScriptOnNode(`NODE4, "size(seen)") == 2>)
  times = [leaderTime - start, getSimTime() - start] \\ 1000.0
  dropSimCluster(c)
  times
  """
