import WeirRuntime
import WeirTables

// Metrics that need several engines one behind the other.
extension StreamCatalog {
  static let engineParser: [Builtin] = [
    Builtin(
      "streamEngineParser(name, metrics, dummyTable, outputTable, keyColumn, [timeColumn], [useSystemTime=false], [snapshotDir], "
        + "[snapshotIntervalInMsgCount], [raftGroup], [filter], [keepOrder], [keyPurgeFilter], [keyPurgeFreqInSecond], [triggeringPattern='perBatch'], "
        + "[triggeringInterval=1000], [lastBatchOnly=false], [contextByColumn], [updateTime], [useWindowStartTime=false], [roundTime=true], "
        + "[forceTriggerTime], [sessionBegin], [sessionEnd], [mergeSessionEnd=false], [closed='left'], [fill='none'], [garbageSize], "
        + "[forceTriggerSessionEndTime], [keyPurgeFreqInSec=-1], [alignToClock])"
    ) { call in
      let snapshots = try call.snapshots(of: try call.engineName() + "0")
      return try call.session.following(snapshots?.rules ?? call.session.legacy) {
        try call.aligned(like: snapshots) { call in
          try TrialRun.silently { try EnginePipeline(call) }.make(call, snapshots: snapshots)
        }
      }
    }
  ]
}
