import WeirTables

/// The kinds of stream engines, by the names that `getStreamEngineStat` gives them.
enum EngineKind: String, CaseIterable {
  case timeSeries = "TimeSeriesEngine"
  case dailyTimeSeries = "DailyTimeSeriesEngine"
  case timeBucket = "TimeBucketEngine"
  case threshold = "ThresholdEngine"
  case sessionWindow = "SessionWindowEngine"
  case crossSectional = "CrossSectionalEngine"
  case anomalyDetection = "AnomalyDetectionEngine"
  case reactiveState = "ReactiveStreamEngine"
  case narrowReactiveState = "NarrowReactiveStateEngine"
  case sparseReactiveState = "SparseReactiveStateEngine"
  case dualOwnership = "DualOwnershipReactiveStateEngine"
  case reactiveStateless = "ReactiveStatelessEngine"
  case rule = "RuleEngine"
  case asofJoin = "AsofJoinEngine"
  case equalJoin = "EqualJoinEngine"
  case windowJoin = "WindowJoinEngine"
  case nearestJoin = "NearestJoinEngine"
  case lookupJoin = "LookupJoinEngine"
  case leftSemiJoin = "LeftSemiJoinEngine"
  case snapshotJoin = "SnapshotJoinEngine"
  case filter = "StreamFilter"
  case dispatch = "StreamDispatchEngine"
  case broadcast = "StreamBroadcastEngine"
  case function = "UdfEngine"

  /// The columns of its table in `getStreamEngineStat`, behind those that all kinds have.
  var statusColumns: [String] {
    let work = ["numMetrics", "metrics", "memoryUsed"]
    let groups = ["numGroups", "numRows"]
    let snapshots = ["snapshotDir", "snapshotInterval", "snapshotMsgId", "snapshotTimestamp"]
    let own = settings.map(\.column)
    return switch self {
    case .crossSectional: ["numRows", "numMetrics", "metrics"] + own + ["memoryUsed"]
    case .anomalyDetection: groups + ["numMetrics", "metrics"] + snapshots + own + ["memoryUsed"]
    case .reactiveState: groups + ["numMetrics", "memoryInUsed"] + snapshots
    case .timeBucket: groups + work
    case .filter: ["numRows"] + own
    case .dispatch, .broadcast, .function: ["numRows", "memoryUsed"]
    case .windowJoin, .nearestJoin: own + ["leftTableNumRows", "rightTableNumRows"] + work + ["numGroups"]
    case .asofJoin, .equalJoin, .lookupJoin, .leftSemiJoin, .snapshotJoin:
      own + ["leftTableNumRows", "rightTableNumRows"] + work
    default: own + groups + work + snapshots
    }
  }

  /// The arguments that its table in `getStreamEngineStat` shows.
  var settings: [EngineSetting] {
    let usesClock = EngineSetting("useSystemTime", .bool) { .bool(false) }
    let windows = [
      EngineSetting("windowTime", .long, of: "windowSize"), EngineSetting("step", .long), usesClock,
      EngineSetting("garbageSize", .long) { .long(50_000) },
    ]
    let garbage = EngineSetting("garbageSize", .long) { .long(5000) }
    switch self {
    case .timeSeries, .dailyTimeSeries: return windows
    case .sessionWindow: return [EngineSetting("sessionGap", .long), usesClock]
    case .crossSectional:
      return [
        EngineSetting("triggeringPattern", .string) { .string("perBatch") },
        EngineSetting("triggeringInterval", .string) { .string("1000") },
      ]
    case .anomalyDetection: return [EngineSetting("garbageSize", .long) { .long(2000) }]
    case .equalJoin, .windowJoin, .nearestJoin, .leftSemiJoin: return [garbage]
    case .asofJoin: return [usesClock, EngineSetting("delayedTime", .long), garbage]
    case .filter: return [EngineSetting("filters", .string, of: "filter")]
    default: return []
    }
  }

  /// Whether it has no parameter `snapshotDir`, and is saved when another engine of its pipeline has snapshots.
  var isSavedWithPipeline: Bool {
    [.windowJoin, .sparseReactiveState, .filter, .dispatch, .broadcast, .function].contains(self)
  }

  /// Whether it may drop a row that comes after a later one.
  var dropsLateRows: Bool {
    switch self {
    case .timeSeries, .dailyTimeSeries, .timeBucket, .threshold, .sessionWindow, .crossSectional, .anomalyDetection,
      .asofJoin, .windowJoin, .nearestJoin:
      true
    default: false
    }
  }

  /// Whether rows come by two inputs, a left and a right one.
  var isJoin: Bool {
    switch self {
    case .asofJoin, .equalJoin, .windowJoin, .nearestJoin, .lookupJoin, .leftSemiJoin, .snapshotJoin: true
    default: false
    }
  }
}

/// An argument of an engine that `getStreamEngineStat` shows as a column.
struct EngineSetting {
  let column: String
  let type: ElementType
  let parameter: String
  /// What stands for an argument that is left out.
  let fallback: () -> Cell

  /// - Parameter parameter: called as the column where it is left out.
  init(_ column: String, _ type: ElementType, of parameter: String? = nil, fallback: (() -> Cell)? = nil) {
    (self.column, self.type, self.parameter) = (column, type, parameter ?? column)
    self.fallback = fallback ?? { .null(type) }
  }
}
