import WeirHost
import WeirLog

/// The options and the report of `weir recover`. The stores repair a copy of the home, during a `HomeCheck` of it.
package final class HomeRescue {
  package let skipsBadRecords: Bool
  package let clock: any Clock
  package private(set) var lines: [String] = []
  /// The manifests that were replaced with a copy that may be older.
  var restoredPaths: Set<String> = []
  /// The files and folders of the objects that are lost.
  package internal(set) var lostPaths: [String] = []
  private let disk: any Disk
  private var logs: [LogRescue] = []
  /// The object that is being rescued, and the error of its check.
  private var owner: String?
  package private(set) var reason = ""

  package init(skipsBadRecords: Bool, on host: Host) {
    self.skipsBadRecords = skipsBadRecords
    clock = host.clock
    disk = host.disk
  }

  /// The folder in the new home that has the files until the rescue is complete.
  package static let draftName: String = "recovery.unfinished"

  /// - Throws: `.io` for the target of a rescue that was interrupted, which would look like a home with less data.
  package static func requireFinished(_ home: String, on disk: any Disk) throws {
    do { guard try disk.exists(FilePath.join(home, draftName)) else { return } } catch {
      // A script that stores nothing needs no access to its home. Any other gets this error again.
      return
    }
    throw KernelError(
      .io, "`weir recover` has not finished writing '\(home)': remove that directory, and run the command again")
  }

  func begin(_ owner: String?, reason: String) {
    self.owner = owner
    self.reason = reason
  }

  /// - Parameter other: an object other than the one whose check has failed.
  package func report(_ text: String, of other: String? = nil) {
    lines.append(((other ?? owner).map { $0 + ": " } ?? "") + text)
  }

  /// Removes the files of an object that cannot be read.
  package func leaveOut(_ paths: String..., consequence: String = "lost") throws {
    lostPaths += paths
    for path in paths { try disk.removeTree(path) }
    report("\(consequence), because \(reason)")
  }

  /// Reports that a manifest was replaced by its spare copy.
  /// - Parameters:
  ///   - remains: the bytes of the damaged file.
  ///   - doubt: the consequence of an older copy, for the case that the remains do not rule one out.
  func noteRestored(_ path: String, from spare: [UInt8], remains: [UInt8], ifBehind doubt: String) {
    // The header has the length and the checksum of the contents.
    let isCurrent: Bool =
      remains.prefix(16).dropFirst(8) == spare.prefix(16).dropFirst(8) || remains.dropFirst(16) == spare.dropFirst(16)
    if !isCurrent { restoredPaths.insert(path) }
    let note: String = isCurrent ? "" : "; a crash can leave that copy one write behind: \(doubt)"
    report("'\(path)' is restored from its spare copy\(note)")
  }

  /// Returns a reader for a damaged log, with the user's choice for its bad records.
  package func makeLogRescue() -> LogRescue {
    logs.append(LogRescue(skipsBadRecords: skipsBadRecords, on: disk))
    return logs[logs.count - 1]
  }

  /// Whether skipping the bad records would keep more.
  package var hasLeftOutRecords: Bool { logs.contains { $0.hasLeftOutRecords } }

  /// Corrects one wrong bit in a manifest.
  /// - Returns: false if it has other damage.
  package func correct(manifest path: String) throws -> Bool {
    guard try ManifestFile.correctBit(in: path, on: disk) else { return false }
    report("one wrong bit in '\(path)' is corrected")
    return true
  }
}
