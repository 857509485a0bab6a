/// A method that adds a step to a graph. Stored graphs have its name.
final class StepMethod: Sendable {
  enum Role: Equatable {
    case source, sourceByName, buffer, sink
    /// An engine, with the built-in that creates it.
    case engine(String)
    case map, udf, timer, parallelize, sync
    /// A shared variable, with the built-in that creates it.
    case variable(String)
    case graphSettings, localSettings
    /// The name of the table for failed and late rows.
    case deadLetters
    /// A call of `updateRule` or `deleteRule`, which each start repeats.
    case ruleChange
  }

  let name: String
  /// The signature, without the name and the receiver.
  let parameters: String
  let role: Role

  private init(_ name: String, _ parameters: String, _ role: Role) {
    self.name = name
    self.parameters = parameters
    self.role = role
  }

  /// Whether it is a method of the graph, and not of a stream.
  var isOfGraph: Bool {
    switch role {
    case .source, .sourceByName, .variable, .graphSettings, .ruleChange, .deadLetters: true
    default: false
    }
  }

  /// Whether its steps are drawn and numbered.
  var isNode: Bool {
    switch role {
    case .sync, .variable, .graphSettings, .localSettings, .ruleChange, .deadLetters: false
    default: true
    }
  }

  /// Whether its steps may have an engine name.
  var isEngine: Bool { if case .engine = role { true } else { [.map, .udf, .timer].contains(role) } }

  var isBuiltinEngine: Bool { if case .engine = role { true } else { false } }
  var isVariable: Bool { if case .variable = role { true } else { false } }
  /// Whether its results may wait for later rows.
  var holdsRows: Bool { isBuiltinEngine && (parameters.contains("timeColumn") || name == "leftSemiJoinEngine") }
  var isReplicated: Bool { name.hasPrefix("ha") }

  static let all: [String: StepMethod] = Dictionary(
    uniqueKeysWithValues: (tables + engines + others).map { ($0.name, $0) })

  /// The methods of DolphinDB for tables and engines that Weir lacks.
  static let unbuilt: Set<String> = [
    "changelogSource", "changelogSink", "cryptoOrderBookEngine", "orderBookSnapshotEngine", "pricingEngine",
  ]

  private static var tables: [StepMethod] {
    let persisted: String =
      "[asyncWrite=true], [compress=true], [cacheSize], [retentionMinutes=1440], [flushMode=0], [preCache], "
      + "[cachePurgeTimeColumn], [cachePurgeInterval], [cacheRetentionTime]"
    let replicated: String = "raftGroup, cacheLimit, [retentionMinutes=1440]"
    let kinds: [(prefix: String, keys: String, options: String)] = [
      ("", "", persisted), ("keyed", "keyColumn, ", persisted), ("latestKeyed", "keyColumn, timeColumn, ", persisted),
      ("ha", "", replicated), ("haKeyed", "keyColumn, ", replicated),
    ]
    var methods: [StepMethod] = []
    for (prefix, keys, options) in kinds {
      for (word, role) in [("Source", Role.source), ("Buffer", .buffer), ("Sink", .sink)] {
        let name: String = prefix.isEmpty ? word.lowercased() : prefix + word
        let columns: String = role == .source ? "colNames, colTypes, " : ""
        methods.append(StepMethod(name, "\(name == "sink" ? "name|dest" : "name"), \(keys)\(columns)\(options)", role))
      }
    }
    return methods
  }

  private static var engines: [StepMethod] {
    let purge: String = "[keepOrder], [keyPurgeFilter], [keyPurgeFreqInSecond=0], [keyCapacity=1024], [parallelism=1]"
    let signatures: [(name: String, parameters: String)] = [
      (
        "anomalyDetection",
        "metrics, timeColumn, [keyColumn], [windowSize], [step], [garbageSize], [roundTime=true], [anomalyDescription], [alignToClock]"
      ),
      (
        "crossSectional",
        "metrics, keyColumn, [triggeringPattern='perBatch'], [triggeringInterval=1000], [useSystemTime=true], [timeColumn], [lastBatchOnly=false], [contextByColumn], [roundTime=true], [keyFilter], [alignToClock]"
      ),
      (
        "dailyTimeSeries",
        "windowSize, step, metrics, sessionBegin, [sessionEnd], [timeColumn], [useSystemTime=false], [keyColumn], [updateTime], [useWindowStartTime], [roundTime=true], [fill='none'], [mergeSessionEnd=false], [forceTriggerTime], [forceTriggerSessionEndTime], [keyPurgeFreqInSecond], [closed='left'], [subWindow], [parallelism=1], [acceptedDelay=0], [keyPurgeDaily=true], [alignToClock]"
      ),
      (
        "dualOwnershipReactiveState",
        "metrics1, metrics2, keyColumn1, keyColumn2, [keyPurgeFilter1], [keyPurgeFilter2], [keyPurgeFreqInSecond=0]"
      ),
      ("narrowReactiveState", "metrics, metricNames, keyColumn, [filter], " + purge),
      ("reactiveState", "metrics, [keyColumn], [filter], " + purge),
      ("reactiveStateless", "metrics, [filter], [keyColumn], [timeColumn]"),
      ("rule", "ruleSets, outputColumns, [policy], [ruleSetColumn], [callback]"),
      (
        "sessionWindow",
        "sessionGap, metrics, [timeColumn], [useSystemTime=false], [keyColumn], [updateTime], [useSessionStartTime=true], [forceTriggerTime]"
      ),
      ("sparseReactiveState", "metrics, keyColumn, [extraColumn]"),
      (
        "timeBucket",
        "timeCutPoints, metrics, timeColumn, [keyColumn], [useWindowStartTime], [closed='left'], [fill='none'], [keyPurgeFreqInSecond=-1], [parallelism=1]"
      ),
      (
        "timeSeries",
        "windowSize, step, metrics, [timeColumn], [useSystemTime=false], [keyColumn], [updateTime], [useWindowStartTime], [roundTime=true], [fill='none'], [forceTriggerTime], [keyPurgeFreqInSecond=-1], [closed='left'], [subWindow], [parallelism=1], [acceptedDelay=0], [alignToClock]"
      ),
      (
        "asofJoin",
        "rightStream, metrics, matchingColumn, [timeColumn], [useSystemTime=false], [delayedTime], [garbageSize], [sortByTime]"
      ),
      ("equalJoin", "rightStream, metrics, matchingColumn, timeColumn, [garbageSize=5000], [maxDelayedTime]"),
      ("leftSemiJoin", "rightStream, metrics, matchingColumn, [garbageSize=5000], [updateRightTable=false]"),
      ("lookupJoin", "rightStream, metrics, matchingColumn, [rightTimeColumn], [checkTimes], [keepDuplicates=false]"),
      (
        "nearestJoin",
        "rightStream, kNearest, metrics, matchingColumn, [timeColumn], [useSystemTime=false], [garbageSize=5000], [maxDelayedTime], [nullFill], [cachedTableCapacity=1024]"
      ),
      (
        "snapshotJoin",
        "rightStream, metrics, matchingColumn, [timeColumn], [keepLeftDuplicates=false], [keepRightDuplicates=false], [isInnerJoin=true]"
      ),
      (
        "windowJoin",
        "rightStream, window, metrics, matchingColumn, [timeColumn], [useSystemTime=false], [garbageSize], [maxDelayedTime], [nullFill], [sortByTime], [closed]"
      ),
    ]
    return signatures.map { name, parameters in
      let function: String = "create" + name.prefix(1).uppercased() + name.dropFirst() + "Engine"
      return StepMethod(name + "Engine", parameters, .engine(function))
    }
  }

  private static var others: [StepMethod] {
    [
      StepMethod("sourceByName", "name", .sourceByName),
      StepMethod("map", "func", .map),
      StepMethod("udfEngine", "func, [outputColumns], [variableNames], [initialValues]", .udf),
      StepMethod("timerEngine", "interval, func, args...", .timer),
      StepMethod("parallelize", "columnName, count", .parallelize),
      StepMethod("sync", "", .sync),
      StepMethod("sharedDict", "name, keyObj|keyType, valueObj|valueType, [ordered=false]", .variable("dict")),
      StepMethod("sharedTable", "name, X, args...", .variable("table")),
      StepMethod("sharedKeyedTable", "name, keyColumns, X, args...", .variable("keyedTable")),
      StepMethod("setConfigMap", "dict", .graphSettings),
      StepMethod("setLocalConfigOnce", "dict", .localSettings),
      StepMethod("setDeadLetterTable", "name, [retentionMinutes=10080]", .deadLetters),
      StepMethod("updateRule", "engineName, key, rules", .ruleChange),
      StepMethod("deleteRule", "engineName, key", .ruleChange),
    ]
  }
}
