import WeirQueries
import WeirRunning
import WeirRuntime
import WeirTables

// Engines that join two streams.
extension StreamCatalog {
  static let joinEngines: [Builtin] = [
    Builtin(
      "createAsofJoinEngine(name, leftTable, rightTable, outputTable, metrics, matchingColumn, [timeColumn], [useSystemTime=false], "
        + "[delayedTime], [garbageSize=5000], [sortByTime=false], [outputElapsedMicroseconds=false], [snapshotDir], "
        + "[snapshotIntervalInMsgCount])",
      wantsArgumentNames: true
    ) { call in
      var tables = try call.joinTables()
      let metrics = try call.metacode("metrics")
      guard try !call.flag("useSystemTime") else {
        return try call.makeEngine(.asofJoin, tables.shapes, timing: .elapsedAndRowsLast) { call in
          try LookupJoinCore(metrics, of: tables, .init(showsArrival: true), in: call.session)
        }
      }
      try call.addTimes(to: &tables)
      var options = AsofJoinCore.Options(garbageSize: try call.positiveIfGiven("garbageSize") ?? 5000)
      options.sortsByTime = try call.flag("sortByTime")
      if options.sortsByTime { try call.requireNot("delayedTime", with: "sortByTime") }
      options.delayedTime = try call.delay("delayedTime", tables)
      return try call.makeEngine(.asofJoin, tables.shapes, timing: .elapsedAndRowsLast) { call in
        try AsofJoinCore(metrics, of: tables, options, in: call.session)
      }
    },
    Builtin(
      "createLookupJoinEngine(name, leftTable, rightTable, outputTable, metrics, matchingColumn, [rightTimeColumn], [checkTimes], "
        + "[outputElapsedMicroseconds=false], [keepDuplicates=false], [isInnerJoin=false], [snapshotDir], [snapshotIntervalInMsgCount])",
      wantsArgumentNames: true
    ) { call in
      var options = LookupJoinCore.Options(keepsDuplicates: try call.flag("keepDuplicates"))
      options.isInner = try options.keepsDuplicates || call.flag("isInnerJoin")
      let query = try call.lookupQuery()
      let source = try call.lookupTimes().map { LookupSource(query, at: $0) }
      var tables = try call.joinTables(
        right: try call[call.index(of: "rightTable")].code.map { _ in try query.shape() })
      if call.isGiven("rightTimeColumn") {
        tables.sides[1].time = try call.columns("rightTimeColumn", of: tables.sides[1].shape).first
      }
      return try call.makeEngine(.lookupJoin, tables.shapes, timing: .elapsedAndRowsLast) { call in
        try LookupJoinCore(try call.metacode("metrics"), of: tables, options, source: source, in: call.session)
      }
    },
    Builtin(
      "createEquiJoinEngine(name, leftTable, rightTable, outputTable, metrics, matchingColumn, timeColumn, [garbageSize=5000], "
        + "[maxDelayedTime], [snapshotDir], [snapshotIntervalInMsgCount])",
      aliases: ["createEqualJoinEngine"], wantsArgumentNames: true
    ) { call in
      var tables = try call.joinTables()
      try call.addTimes(to: &tables)
      let options = EquiJoinCore.Options(
        garbageSize: try call.positiveIfGiven("garbageSize") ?? 5000, maxDelayedTime: try call.maxDelayedTime(tables))
      return try call.makeEngine(.equalJoin, tables.shapes) { call in
        try EquiJoinCore(try call.metacode("metrics"), of: tables, options, in: call.session)
      }
    },
    Builtin(
      "createLeftSemiJoinEngine(name, leftTable, rightTable, outputTable, metrics, matchingColumn, [garbageSize=5000], "
        + "[updateRightTable=false], [snapshotDir], [snapshotIntervalInMsgCount])",
      wantsArgumentNames: true
    ) { call in
      let tables = try call.joinTables()
      return try call.makeEngine(.leftSemiJoin, tables.shapes) { call in
        try LeftSemiJoinCore(
          try call.metacode("metrics"), of: tables, takesLatest: try call.flag("updateRightTable"),
          garbageSize: try call.positiveIfGiven("garbageSize") ?? 5000, in: call.session)
      }
    },
    Builtin(
      "createSnapshotJoinEngine(name, leftTable, rightTable, outputTable, metrics, matchingColumn, [timeColumn], "
        + "[outputElapsedMicroseconds=false], [keepLeftDuplicates=false], [keepRightDuplicates=false], [isInnerJoin=true], [snapshotDir], "
        + "[snapshotIntervalInMsgCount])",
      wantsArgumentNames: true
    ) { call in
      var tables = try call.joinTables()
      if call.isGiven("timeColumn") { try call.addTimes(to: &tables) }
      let options = SnapshotJoinCore.Options(
        keepsDuplicates: [try call.flag("keepLeftDuplicates"), try call.flag("keepRightDuplicates")],
        isInner: try call.flag("isInnerJoin", default: true))
      return try call.makeEngine(.snapshotJoin, tables.shapes, timing: .elapsedAndRowsLast) { call in
        try SnapshotJoinCore(try call.metacode("metrics"), of: tables, options, in: call.session)
      }
    },
    Builtin(
      "createWindowJoinEngine(name, leftTable, rightTable, outputTable, window, metrics, matchingColumn, [timeColumn], "
        + "[useSystemTime=false], [garbageSize=5000], [maxDelayedTime], [nullFill], [outputElapsedMicroseconds=false], [sortByTime=false], "
        + "[closed='left'], [cachedTableCapacity=1024], [keyPurgeFreqInSec], [timeoutTrigger=false])",
      wantsArgumentNames: true
    ) { call in
      var tables = try call.joinTables()
      let options = try call.windowJoinOptions(&tables)
      return try call.makeEngine(.windowJoin, tables.shapes, timing: .elapsedAndRowsLast) { call in
        try call.windowJoinCore(tables, options)
      }
    },
    Builtin(
      "createNearestJoinEngine(name, leftTable, rightTable, outputTable, kNearest, metrics, matchingColumn, [timeColumn], "
        + "[useSystemTime=false], [garbageSize=5000], [maxDelayedTime], [nullFill], [cachedTableCapacity=1024], [snapshotDir], "
        + "[snapshotIntervalInMsgCount])",
      wantsArgumentNames: true
    ) { call in
      var tables = try call.joinTables()
      let options = try call.nearestJoinOptions(&tables)
      return try call.makeEngine(.nearestJoin, tables.shapes) { call in try call.windowJoinCore(tables, options) }
    },
    Builtin("appendForJoin(engine, isLeftTable, data)") { call in
      let input = try call.joinInput(try call.int(1) == 0 ? 1 : 0)
      if let tuple = call[2].tuple {
        _ = try input.appendValues(tuple)
      } else {
        let rows = try call.table(2).snapshotForQuery()
        try call.session.checkColumnOrder(rows.names, into: input, at: call.span)
        _ = try input.append(rows.columns)
      }
      return .missing
    },
    Builtin("getLeftStream(joinEngine)") { call in Cell(object: try call.joinInput(0), kind: .resource) },
    Builtin("getRightStream(joinEngine)") { call in Cell(object: try call.joinInput(1), kind: .resource) },
  ]
}

extension Call {
  /// - Throws: `.type` when the first argument is no join engine.
  fileprivate func joinInput(_ index: Int) throws -> EngineInput {
    guard let engine = self[0].engine, engine.engineKind.isJoin else { throw expected(0, "a join engine") }
    return EngineInput(engine, index)
  }

  /// The rows of `rightTable`, which may be metacode of a query.
  fileprivate func lookupQuery() throws -> RepeatedQuery {
    let place = index(of: "rightTable")
    if let code = self[place].code { return try RepeatedQuery(code, author: session) }
    guard self[place].isAnyTable else { throw expected(place, "a table, or metacode of a query") }
    return try RepeatedQuery(allRowsOf: self[place], author: session)
  }

  /// When `rightTable` is to be read; nil where that is never.
  fileprivate func lookupTimes() throws -> LookupSource.Times? {
    let place = index(of: "checkTimes")
    guard isGiven("checkTimes") else { return nil }
    if self[place].elementType == .duration, self[place].isScalar {
      let duration = Duration(packed: self[place].rawInteger)
      guard duration.count > 0, let length = duration.units(of: .nanotimestamp)?.count else {
        throw invalid(place, "must be a duration of a fixed length, got \(duration.description)")
      }
      return .every(min(length, 1 << 62))
    }
    let times = try vectorOrScalar(place)
    guard times.type.isTimeOfDay, times.count > 0, !times.hasNull else {
      throw expected(place, "a duration, or times of the day as SECOND, TIME or NANOTIME")
    }
    let numbers = try times.cast(to: .nanotime).longs()
    return .daily((0..<numbers.count).map { numbers.pointer(Int64.self)[$0] })
  }
}
