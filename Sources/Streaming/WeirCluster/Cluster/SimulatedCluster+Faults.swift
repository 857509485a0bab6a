import WeirHost
import WeirRaft
import WeirRuntime

// What can go wrong in a cluster.
extension SimulatedCluster {
  /// How a node ends.
  enum Ending {
    /// In order: every write succeeds.
    case stop
    /// The memory is lost.
    case process
    /// The memory, and what the disk has not synced.
    case power
  }

  /// Stops a node until something starts it. Called by scripts for an orderly end, else also by events.
  func end(_ node: ClusterNode, _ ending: Ending) {
    if ending == .stop { node.life?.gate?.drain() }
    halt(node, ending, staysDown: true)
  }

  func halt(_ node: ClusterNode, _ ending: Ending, staysDown: Bool) {
    loop.perform {
      if staysDown { cancelRestart(of: node) }
      if let service { endLife(of: node, isWanted: ending == .stop, service) }
      loop.note("\(node.alias) \(ending == .stop ? "stops" : "crashes")")
      for group in groups { group.stopServer(node.id, losesPower: ending == .power) }
      // The tasks of the node end only later, and a checkpoint among them must not commit after the crash.
      if ending == .power { node.disk.beginPowerLoss(seed: entropy.nextSeed(for: "power")) }
    }
    guard service == nil else { return }
    node.stop(isWanted: ending == .stop)
    loop.perform { node.disk.endPowerLoss(injecting: node.diskFaults) }
  }

  func pause(_ node: ClusterNode) {
    loop.perform {
      guard node.isReachable else { return }
      loop.note("\(node.alias) stands still")
      node.isPaused = true
      for group in groups { group.pauseServer(node.id) }
    }
  }

  func resume(_ node: ClusterNode) {
    loop.perform {
      guard node.isPaused else { return }
      loop.note("\(node.alias) goes on")
      node.isPaused = false
      for group in groups { group.resumeServer(node.id) }
    }
  }

  /// Changes the links between nodes, those of the groups and the others.
  func changeNetwork(_ text: String, _ change: (inout SimulatedNetwork) -> Void) {
    loop.perform {
      loop.note(text)
      change(&network)
      for group in groups { change(&group.network) }
      loop.timeline.noteNetwork(text, hasCuts: network.hasCuts, at: loop.time)
    }
  }

  /// Lets messages go on that are held.
  func release(_ node: NodeID?) {
    loop.perform {
      loop.note("held messages go on")
      for group in groups {
        var group = group
        group.release(node)
      }
    }
  }

  /// Changes how the disk of a node is from now on, for the logs of its groups and for its files.
  func setDisk(of node: ClusterNode, _ trouble: DiskTrouble) {
    loop.perform {
      loop.note("the disk of \(node.alias) changes")
      node.diskFaults = DiskFaults(capacityBytes: trouble.freeBytes.map { node.disk.usedBytes + min($0, .max / 2) })
      node.diskFaults.errors = trouble.errors(entropy.makeRandom(for: "disk " + node.alias))
      node.disk.inject(node.diskFaults)
      for group in groups {
        group.servers[node.id].disk.syncDelay = trouble.syncDelay
        group.servers[node.id].disk.freeBytes = trouble.freeBytes
        group.servers[node.id].disk.errors = trouble.errors(entropy.makeRandom(for: "log \(group.id) " + node.alias))
        if trouble.damageRate > 0 { group.damageLog(of: node.id, chance: trouble.damageRate) }
      }
    }
  }

  func setClock(of node: ClusterNode, wallOffset: Int64?, driftMillionths: Int64?) {
    loop.perform {
      node.clock.set(wallOffset: wallOffset, driftMillionths: driftMillionths)
      guard let driftMillionths else { return }
      for group in groups { group.servers[node.id].clock.setDrift(driftMillionths, at: loop.time) }
    }
  }

  /// - Returns: the first promise of Raft that was broken.
  var violation: String? {
    loop.perform {
      for group in groups {
        if let text = group.violation ?? group.checkInvariants() { return "group \(group.id): \(text)" }
      }
      return nil
    }
  }
}

/// The injected faults of a disk.
struct DiskTrouble {
  /// How long each write of a Raft log takes, in nanoseconds; nil for a usual disk.
  var syncDelay: Int64?
  // Chances from 0 to 1.
  var writeErrorRate = 0.0
  var syncErrorRate = 0.0
  var damageRate = 0.0
  /// Bytes that can still be written; nil for a disk that is never full.
  var freeBytes: Int?

  fileprivate func errors(_ random: SeededRandom) -> DiskErrors? {
    guard writeErrorRate > 0 || syncErrorRate > 0 else { return nil }
    return DiskErrors(writeRate: writeErrorRate, syncRate: syncErrorRate, random)
  }
}
