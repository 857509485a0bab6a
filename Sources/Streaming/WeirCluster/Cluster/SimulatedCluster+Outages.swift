import WeirHost
import WeirRaft
import WeirRuntime
import WeirStreams
import WeirTables

// Nodes that a real disk has stopped. They start again by themselves, from what their disks have.
extension SimulatedCluster {
  /// After a full disk, a node stays down until it can write so many bytes. Otherwise it would only stop again.
  private static let probeBytes: Int = 128 << 10
  private static let recoveryPollNanoseconds: Int64 = 20_000_000

  /// Stops a node after a failed write.
  /// - Parameter error: that of a real disk; nil for an injected fault, after which the node stays down.
  /// - Precondition: called by an event.
  func stop(_ node: ClusterNode, afterDiskError error: KernelError?) {
    guard let error, damage(of: node) == nil else {
      end(node, .power)
      return announceDamage(of: node)
    }
    if let site = node.life?.site {
      site.incomingCalls.end(because: error.text)
      // The node has no other copy of the queued rows of its own tables.
      node.endingRetries = service?.home == nil ? nil : RetryScheduler.of(site)
      node.endingRetries?.outlastsOutages.store(true, ordering: .relaxed)
    }
    halt(node, .power, staysDown: false)
    node.diskError = error
    retries.noteFailure(of: part(of: node), "the node \(node.alias) has stopped: \(error.text)") { [weak self] in
      self?.restart(node)
    }
  }

  private func part(of node: ClusterNode) -> RetryScheduler.Part { RetryScheduler.Part(.node, node.alias, of: node) }

  /// Keeps a node down that a script, a fault or the end of the cluster stops.
  /// - Precondition: called under the monitor of the event loop.
  func cancelRestart(of node: ClusterNode) {
    guard node.diskError.take() != nil else { return }
    retries.cancel(part(of: node))
    node.endingRetries?.outlastsOutages.store(false, ordering: .relaxed)
    node.endingRetries.take()?.hurry()
  }

  private func restart(_ node: ClusterNode) {
    guard let error = loop.perform({ node.life == nil && !node.isEnding ? node.diskError : nil }),
      error.cause != .diskFull || hasRoom(for: node)
    else { return }
    loop.perform {
      guard node.diskError != nil, node.life == nil, !node.isEnding else { return }
      guard damage(of: node) == nil else { return cancelRestart(of: node) }
      // Another process may have taken the port. The next attempt tries again.
      do { try service?.ports.bind(node.alias) } catch { return }
      start(node)
    }
  }

  private func hasRoom(for node: ClusterNode) -> Bool {
    guard let folder = groups.lazy.compactMap({ $0.logFolder(of: node.id) }).first else { return true }
    // Backups and checks skip a name with this ending.
    let path: String = FilePath.join(FilePath.parent(of: folder), "\(node.alias).probe.lock")
    defer { try? host.disk.remove(path) }
    do { try host.disk.write([UInt8](repeating: 1, count: Self.probeBytes), to: path) } catch {
      return error.cause != .diskFull
    }
    return true
  }

  /// Ends the outage of a node that has started, once it has caught up, or has run for ten election timeouts.
  /// - Precondition: called under the monitor of the event loop.
  func watchRecovery(of node: ClusterNode, since start: Int64) {
    guard node.diskError != nil, let site = node.life?.site else { return }
    loop.add(after: Self.recoveryPollNanoseconds) { [unowned self, weak site] in
      guard let site, node.life?.site === site, node.diskError != nil else { return }
      let hasCaughtUp: Bool = groups.allSatisfy { group in
        guard group.membership.members.contains(node.id) else { return true }
        guard let leader = group.activeLeader else { return false }
        return group.servers[node.id].disk.durable.log.lastIndex >= group.appliedIndex(of: leader)
      }
      guard hasCaughtUp || loop.time - start > configuration.raft.electionTimeout * 10 else {
        return watchRecovery(of: node, since: start)
      }
      node.diskError = nil
      node.endingRetries = nil
      retries.noteSuccess(of: part(of: node))
    }
  }
}

/// The state of the cluster of a server, for its metrics. All figures are 0 without a cluster.
package struct ClusterFigures {
  package private(set) var stoppedNodeCount: Int = 0
  package private(set) var leaderlessGroupCount: Int = 0
  /// The parts that wait at the site itself, and on its running nodes.
  package private(set) var waitingParts: [RetryScheduler.Part]

  package init(at site: Site) {
    waitingParts = RetryScheduler.of(site).waitingParts
    guard let cluster = try? (site.network as? ClusterLink)?.cluster() else { return }
    let sites: [Site] = cluster.nodes.compactMap { $0.life?.site }
    stoppedNodeCount = cluster.nodes.count - sites.count
    leaderlessGroupCount = cluster.loop.perform { cluster.groups.count { $0.activeLeader == nil } }
    for other in sites where other !== site {
      let retries: RetryScheduler? = other.services.existing()
      waitingParts += retries?.waitingParts ?? []
    }
  }
}
