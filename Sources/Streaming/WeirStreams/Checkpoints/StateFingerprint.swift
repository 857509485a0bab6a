import WeirRunning
import WeirRuntime
import WeirTables

/// The identity of an engine's state: its layout, and the arguments of the engine by value.
///
///     let changed: [String] = fingerprint.differences(from: stored)  // ["sessionBegin"]
///
/// An argument with its default value has no entry, so a new parameter changes no stored fingerprint.
package struct StateFingerprint: Sendable {
  /// The kind, the metrics, the columns and eight arguments, as text. Snapshots of release 0.7.0 have nothing else.
  var signature: [String] = []
  /// Empty for such a snapshot.
  private(set) var values: [String: String] = [:]
  /// The `values` of stored metacode as snapshots before format 10 have them, with variables for embedded values.
  private var formerValues: [String: String] = [:]
  /// The functions and arguments whose change lets a state resume with a warning. Empty before format 10.
  private var advisories: [String: String] = [:]

  /// The exemptions that decide the times or the keys of results.
  private static let keyArguments: Set<String> = [
    "useWindowStartTime", "useSessionStartTime", "metricNames", "useSystemTime",
  ]

  /// The arguments that affect only later rows, or that are no part of a computation. A kind of engine may qualify one.
  private static let exemptions: Set<String> = [
    // Inputs and outputs.
    "name", "dummyTable", "leftTable", "rightTable", "outputTable", "outputTables", "outputHandler", "msgAsTable",
    "outputElapsedMicroseconds", "outputElapsedTime", "outputThreshold", "outputLock", "outputColumns", "extraColumn",
    "metricNames", "anomalyDescription", "useWindowStartTime", "useSessionStartTime", "keepOrder", "fill", "nullFill",
    "isInnerJoin", "callback", "snapshotDir", "snapshotIntervalInMsgCount", "raftGroup", "AsofJoinEngine.sortByTime",
    // Sizes and purging.
    "garbageSize", "keyCapacity", "cachedTableCapacity", "queueDepth", "mode", "parallelism", "keyPurgeFilter",
    "keyPurgeFilter1", "keyPurgeFilter2", "keyPurgeFreqInSec", "keyPurgeFreqInSecond", "keyPurgeDaily",
    // Delays and triggers.
    "acceptedDelay", "delayedTime", "maxDelayedTime", "forceTriggerTime", "forceTriggerSessionEndTime", "updateTime",
    "timeoutTrigger", "checkTimes", "sessionGap", "triggeringPattern", "triggeringInterval", "lastBatchOnly",
    "updatedContextGroupsOnly", "keyFilter", "CrossSectionalEngine.useSystemTime",
    // Rules. A sparse engine saves the formula of each rule with its states.
    "ruleSets", "ruleSetColumn", "policy", "StreamFilter.filter", "StreamFilter.msgSchema",
    "SparseReactiveStateEngine.metrics",
  ]

  /// Precedes each value in the header of a snapshot.
  private static let mark: String = "weirarg1:"
  private static let advisoryMark: String = "weiradv1:"
  private static let inputNames: [String] = ["input columns", "right input columns"]

  init() {}

  /// - Parameter stages: the kinds and metrics of the engines after the first one that the state includes.
  init(
    of call: borrowing Call, _ kind: EngineKind, _ inputs: [TableSnapshot], signature: [String], stages: [String] = []
  ) throws {
    self.signature = signature
    values["kind"] = (["\(kind.rawValue), layout \(StateWriter.layout)"] + stages).joined(separator: "; ")
    for (name, input) in zip(Self.inputNames, inputs) {
      let columns: [String] = zip(input.names, input.columns).map { name, column in
        let scale: String = column.type.isDecimal ? "(\(column.scale))" : ""
        return "\(name) \(Table.typeName(column))\(scale),"
      }
      // A stateless engine reads its last column, whatever its name is.
      values[name] = columns.joined() + (kind == .reactiveStateless ? "." : "")
    }
    let declaration: String = call.session.catalog.function(call.name)?.declaration.signature ?? ""
    for name in Self.keyArguments where call.hasParameter(name) {
      let isGiven: Bool = call.isGiven(name) && !call[call.index(of: name)].isVoid
      advisories["`\(name)`"] =
        isGiven ? try Self.text(of: call[call.index(of: name)]) : Self.defaultText(of: name, in: declaration)
    }
    for index in 0..<call.count where call.has(index) && !call[index].isVoid {
      let name: String = call.parameterName(index)
      guard !Self.exemptions.contains(name), !Self.exemptions.contains("\(kind.rawValue).\(name)") else { continue }
      advisories["`\(name)`"] = nil
      if name.hasPrefix("metrics") || name == "filter" {
        let data: MetricValues = try MetricValues(inCallsOf: call[index], of: kind, over: inputs, in: call.session)
        let suffix: String = name == "filter" ? "" : " with \(data.checksum)"
        values[name] = try call.writtenText(call[index]) + suffix
        formerValues[name] = call.codeText(call[index]) + suffix
        for (function, checksum) in data.functionChecksums {
          advisories["definition of `\(function)`"] = String(checksum)
        }
      } else {
        let value: String = try Self.text(of: call[index])
        if value != Self.defaultText(of: name, in: declaration) { values[name] = value }
      }
    }
  }

  /// Reads the header of a snapshot, without its other marks.
  /// - Throws: `.io` for the fingerprint of a later release.
  init(header: [String]) throws {
    for entry in header {
      let start: Substring = entry.prefix(Self.mark.count)
      guard [Self.mark, Self.advisoryMark].contains(where: { $0.dropLast(2) == start.dropLast(2) }), start.last == ":"
      else {
        signature.append(entry)
        continue
      }
      guard start == Self.mark || start == Self.advisoryMark else {
        throw KernelError(.io, "the snapshot was written by a newer Weir")
      }
      let name: Substring = entry.dropFirst(start.count).prefix { $0 != "=" }
      let value: String = String(entry[name.endIndex...].dropFirst())
      if start == Self.mark { values[String(name)] = value } else { advisories[String(name)] = value }
    }
  }

  var header: [String] {
    signature + values.keys.sorted().map { "\(Self.mark)\($0)=\(values[$0] ?? "")" }
      + advisories.keys.sorted().map { "\(Self.advisoryMark)\($0)=\(advisories[$0] ?? "")" }
  }

  /// The functions and arguments that were different for a stored state, which still fits.
  func edits(since stored: StateFingerprint) -> [String] {
    advisories.keys.sorted().filter { name in stored.advisories[name].map { $0 != advisories[name] } ?? false }
  }

  /// The names of all that keeps a stored state from belonging to this engine. An input may have gained columns.
  func differences(from stored: StateFingerprint) -> [String] {
    guard !stored.values.isEmpty else { return signature == stored.signature ? [] : ["metrics, columns or keys"] }
    guard values["kind"] == stored.values["kind"] else { return ["kind"] }
    return Set(values.keys).union(stored.values.keys).sorted().filter { name in
      guard Self.inputNames.contains(name), let own = values[name], let old = stored.values[name] else {
        return values[name] != stored.values[name] && (formerValues[name] ?? values[name]) != stored.values[name]
      }
      return !Self.columns(own, beginWith: old)
    }
  }

  /// Before format 10, a graph could name a column after the variable of an embedded value. Only its type counts.
  private static func columns(_ own: String, beginWith stored: String) -> Bool {
    if own.hasPrefix(stored) { return true }
    let columns: [Substring] = own.split(separator: ",")
    let formerColumns: [Substring] = stored.split(separator: ",")
    guard formerColumns.count <= columns.count else { return false }
    for (column, former) in zip(columns, formerColumns) where column != former {
      let name: Substring = former.prefix { $0 != " " }
      guard name.split(separator: "_").contains(where: { CodeObject.namesValue(String($0)) }),
        column.hasSuffix(former[name.endIndex...])
      else { return false }
    }
    return true
  }

  /// Equal values have equal texts: a scalar and a vector of one, times of any unit, and names in either case.
  @inline(never)
  private static func text(of value: borrowing Cell) throws -> String {
    try ValueWalk.check()
    if let elements = value.vector ?? value.pair?.elements {
      var parts: [String] = []
      for index in 0..<elements.count { parts.append(try text(of: elements.cell(at: index))) }
      return parts.joined(separator: elements.storage == .any ? ";" : ",")
    }
    guard value.isScalar, !value.isNull, value.elementType.nanosecondsPerUnit > 0 else {
      return value.isScalar && value.elementType == .bool ? String(value.rawInteger) : value.text.lowercased()
    }
    return "\(value.rawInteger &* value.elementType.nanosecondsPerUnit)ns"
  }

  /// The default in the signature of a built-in, as `text` writes it. A flag without one is false.
  private static func defaultText(of parameter: String, in declaration: String) -> String {
    let start: String = parameter + "="
    let entry: Substring? = declaration.split { $0 == "[" || $0 == "]" }.first { $0.hasPrefix(start) }
    let given: String = entry.map { String($0.dropFirst(start.count)).filter { $0 != "'" }.lowercased() } ?? "false"
    return ["false": "0", "true": "1"][given] ?? given
  }
}
