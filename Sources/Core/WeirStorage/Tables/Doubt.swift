import Synchronization
import WeirTables

/// An in-doubt transaction: a change of several tables whose commit record could be neither written nor removed.
///
/// It ends when the coordinating table has been written anew without the change. Until then the tables stay locked, so
/// that no process opens one of them and relies on the present contents of the disk.
final class Doubt: Sendable {
  let coordinator: TablePlace
  private let held: Mutex<[TableFiles]>
  private let over = Atomic(false)

  private init(_ coordinator: TablePlace, _ tables: [TableFiles]) {
    self.coordinator = coordinator
    held = Mutex(tables)
  }

  /// - Parameter participants: the tables that have prepared the change.
  static func begin(_ coordinator: TableFiles, _ participants: [TableFiles]) {
    let doubt = Doubt(coordinator.place, [coordinator] + participants)
    for files in [coordinator] + participants { files.doubt = doubt }
  }

  var isOver: Bool { over.load(ordering: .acquiring) }

  func isDecided(by files: TableFiles) -> Bool { files.place == coordinator }

  /// Called when a table has been written anew.
  func end(for files: TableFiles) {
    guard isDecided(by: files) else { return }
    files.doubt = nil
    over.store(true, ordering: .releasing)
    held.withLock { $0 = [] }
  }
}
