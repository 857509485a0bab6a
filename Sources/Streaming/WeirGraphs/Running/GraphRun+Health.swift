import Synchronization
import WeirHost
import WeirStreams

// The rows that a run has lost since its start, and the writes that it waits for.
extension GraphRun {
  /// Later parts come first, because their errors reach the parts before them.
  private var partHealths: [(name: String, health: PartHealth)] {
    guard let hub else { return [] }
    var all: [(name: String, health: PartHealth)] = writers.map { ($0.name, hub.health(of: $0)) }
    for engine in engines {
      if let health = hub.health(ofEngine: engine.value) { all.append((engine.name, health)) }
    }
    for reader in subscriptions {
      if let health = hub.health(ofTable: reader.table, action: reader.action) { all.append((reader.action, health)) }
    }
    return all
  }

  /// A part whose results or entries wait for a table.
  var blockedPart: String? { partHealths.first(where: \.health.isBlocked)?.name }

  /// `ok`, or a list of findings that begin with `lost rows` or `blocked writes`.
  var health: String {
    let parts: [(name: String, health: PartHealth)] = partHealths
    var findings: [String] = []
    if let failed = parts.first(where: \.health.hasLostRows) {
      findings.append("lost rows: a failure in \(failed.name)")
    }
    for part in parts where part.health.lateRowCount > 0 {
      findings.append("lost rows: \(part.health.lateRowCount) dropped in \(part.name)")
    }
    let lossCount: Int = findings.count
    for part in parts where part.health.isBlocked { findings.append("blocked writes: rows wait in \(part.name)") }
    for part in hub?.retries.waitingParts ?? [] where part.kind == .table && tables.contains(part.name) {
      let finding: String = "blocked writes: rows wait in \(part.name)"
      if !findings.contains(finding) { findings.append(finding) }
    }
    if let slow = parts.first(where: \.health.isSlow) {
      findings.append("blocked writes: a call of \(slow.name) has run for over \(PartHealth.slowSeconds) seconds")
    } else if let waiting = parts.first(where: \.health.isBehindSlowCall) {
      findings.append("blocked writes: \(waiting.name) waits for a slow call outside this graph")
    }
    if let owner, owner.waitingWriteCount.load(ordering: .relaxed) > 0 {
      findings.append("blocked writes: rows wait for the leader of a raft group")
    }
    if parts.contains(where: \.health.needsRestart) {
      findings.append("blocked writes: results are missing until the graph starts again")
    } else if !failedCheckpoints.isEmpty {
      findings.append("blocked writes: the last checkpoint has failed")
    }
    let isWaiting: Bool = parts.contains(where: \.health.hasWork) || findings.count > lossCount
    if isWaiting, let shortage = hub?.retries.shortage {
      findings.insert("blocked writes: \(shortage.rawValue)", at: lossCount)
    }
    return findings.isEmpty ? "ok" : findings.joined(separator: "; ")
  }
}
