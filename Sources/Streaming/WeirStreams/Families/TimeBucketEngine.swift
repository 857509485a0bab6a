import WeirRuntime
import WeirTables

// Windows between times of day that a script gives.
extension StreamCatalog {
  static let timeBucketEngine: [Builtin] = [
    Builtin(
      "createTimeBucketEngine(name, timeCutPoints, metrics, dummyTable, outputTable, timeColumn, [keyColumn], [useWindowStartTime=false], "
        + "[closed='left'], [fill='none'], [keyPurgeFreqInSec=-1], [outputElapsedMicroseconds=false], [parallelism=1], [outputHandler], "
        + "[msgAsTable=false], [snapshotDir], [snapshotIntervalInMsgCount])"
    ) { call in
      let shape = try call.shape("dummyTable")
      return try call.makeEngine(.timeBucket, [shape], timing: .elapsed) { call in
        var definition = WindowCore.Definition(
          times: try WindowTimes(try call.columns("timeColumn", of: shape), of: shape))
        definition.closesRight = try call.closesRight()
        definition.fills = try call.windowFills()
        if call.isGiven("keyPurgeFreqInSec"), try call.int(call.index(of: "keyPurgeFreqInSec")) > 0 {
          guard call.isGiven("keyColumn"), definition.fills.isEmpty else {
            throw KernelError.arguments("\(call.name): `keyPurgeFreqInSec` needs `keyColumn`, and no `fill`")
          }
          definition.purgeInterval = call.nanoseconds(try call.positive("keyPurgeFreqInSec"), each: 1_000_000_000)
        }
        let grid = try call.bucketGrid(definition.times?.type ?? .timestamp, closesRight: definition.closesRight)
        var rules = StepWindows.Rules { _ in grid }
        rules.isLastMoment = { grid.isLastMoment($0) }
        rules.fills = !definition.fills.isEmpty
        let metrics = try call.windowMetrics(lengths: 1, over: shape)
        try call.checkFills(definition.fills, metrics)
        return try WindowCore(
          metrics, over: shape, keyColumns: try call.columns("keyColumn", of: shape), definition
        ) { StepWindows(rules, canTakeBack: $0) }
      }
    }
  ]
}

extension Call {
  /// - Parameter type: that of the rows' times.
  fileprivate func bucketGrid(_ type: ElementType, closesRight: Bool) throws -> BucketGrid {
    let place = index(of: "timeCutPoints")
    let cutType = try vector(place).type
    guard cutType == .minute || cutType == .second else { throw expected(place, "a vector of MINUTE or SECOND") }
    let unit = type.nanosecondsPerUnit
    guard unit > 0, unit <= cutType.nanosecondsPerUnit else {
      throw KernelError.type("\(name): the times of rows must be as fine as `timeCutPoints`, got \(type.name)")
    }
    let cuts = try clockTimes("timeCutPoints", nanosecondsPerUnit: unit)
    guard cuts.count > 1, cuts.allSatisfy({ $0 >= 0 }), zip(cuts, cuts.dropFirst()).allSatisfy({ $0 < $1 }) else {
      throw invalid(place, "must have two times or more, which ascend, and no nulls")
    }
    return BucketGrid(
      cuts, unitsPerDay: 86_400_000_000_000 / unit, rest: closesRight ? 1 : cutType.nanosecondsPerUnit / unit,
      showsStart: try flag("useWindowStartTime"))
  }
}
