import Testing
import Weir

/// Clusters in simulated time, with load and random faults: no acknowledged row is lost, no row is there twice, and all
/// nodes have the same tables in the end.
@Suite struct ClusterTests {
  @Test func tablesOutliveFaults() throws {
    for number in 0..<Scale.rounds(10) {
      let session = Session()
      let seed = Int(Scale.seed) * 100_003 + number
      session["seed"] = Value(seed)
      let problems: String?
      do { problems = try session.evaluate(Self.script)?.text } catch { problems = "\(error)" }
      #expect(problems == "", "seed \(seed)")
      if problems != "" { return }
    }
  }

  /// Gives what is wrong.
  private static let script = """
    c = createSimCluster(4, dict(`clusterName`streamingHAMode`streamingRaftGroups`mvccTableRaftGroups, ["demo", "raft", "2:NODE1:NODE2:NODE3", "5:NODE1:NODE2:NODE3"]), seed)
    members = `NODE1`NODE2`NODE3
    made = runScriptOnNode(`NODE1, "haStreamTable(2, table(1:0, `id`amount, [INT, DOUBLE]), `trades, 100000, `id)")
    made = runSimUntil(<sum(getRaftStatus(5).role == "leader") == 1>)
    made = runScriptOnNode(getHaMvccLeader(5), "haMvccTable(1:0, table(1:0, `id`n, [INT, INT]), `counts, 5)")
    share table(1:0, `id`amount, [INT, DOUBLE]) as received
    topic = subscribeTable(server="NODE2", tableName=`trades, offset=0, handler=received, reconnect=true)

    // In a session, repeated until it is done.
    def append(session, number) {
      do {
        isDone = true
        try { haAppend(`trades, table(number as id, number * 0.5 as amount), session, number) } catch (ex) { isDone = false }
      } while (!isDone)
    }
    // Once, whatever comes of it.
    def change(number) {
      try {
        runScriptOnNode(getHaMvccLeader(5), "t = loadHaMvccTable(`counts); insert into t values(" + string(number) + ", 0); update t set n = n + 1 where id % 3 = " + string(number % 3))
        return true
      } catch (ex) { return false }
    }
    def contents(node) { return runScriptOnNode(node, "select * from loadHaMvccTable(`counts)") }
    go

    problems = ""
    session = openHaSession(2)
    startNemesis(dict(["crash", "powerFailure", "pause", "partition", "oneWay", "swizzle", "slowDisk", "badNetwork", "transfer"], take(0.05, 9)))
    acknowledged = array(INT, 0)
    for (number in 1..60) {
      append(session, number)
      if (change(number)) acknowledged.append!(number)
      if (number % 20 == 0) { checkpointStreamingRaft(2); checkpointHaMvcc(5) }
      advanceSimTime(200ms)
    }
    stopNemesis()
    advanceSimTime(30s)
    if (!eqObj(exec id from received, 1..60)) problems += "the subscriber got " + string(exec id from received) + "; "
    for (node in members) {
      if (!eqObj(runScriptOnNode(node, "exec id from trades"), 1..60)) problems += node + " has other trades" + "; "
      if (!eqObj(contents(node).values(), contents(`NODE1).values())) problems += node + " has other counts" + "; "
    }
    ids = exec id from contents(`NODE1)
    if (size(ids) != size(distinct(ids)) || !all(acknowledged in ids)) problems += "changes of counts are lost, or there twice" + "; "
    for (group in 2 5) if (size(distinct(getRaftStatus(group).digest)) != 1) problems += "group " + string(group) + " differs" + "; "
    checkSimInvariants()
    dropSimCluster(c)
    problems
    """
}
