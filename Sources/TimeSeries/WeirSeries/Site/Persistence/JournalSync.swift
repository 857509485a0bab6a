import Synchronization
import WeirHost
import WeirLog

/// Syncs the present file of a `SeriesJournal`, and its name. It needs no lock, so it waits for no statement.
final class JournalSync: Sendable {
  private struct State {
    let file: FileSync
    var isNameDurable: Bool
  }

  private let disk: any Disk
  private let state: Mutex<State>

  init(_ log: SharedLog, on disk: any Disk) {
    self.disk = disk
    state = Mutex(State(file: log.fileSync, isNameDurable: true))
  }

  /// Whether the name of the file has reached the disk. Until then a power failure brings the file before it back.
  var isNameDurable: Bool { state.withLock { $0.isNameDurable } }

  /// Called when a file has been given the name of the journal.
  func follow(_ log: SharedLog) {
    state.withLock { $0 = State(file: log.fileSync, isNameDurable: false) }
  }

  func noteDurableName(of file: FileSync) { state.withLock { if $0.file === file { $0.isNameDurable = true } } }

  /// Returns when all records so far have reached the disk.
  func sync() throws {
    let present: State = state.withLock { $0 }
    try onDisk { try present.file.sync() }
    guard !present.isNameDurable else { return }
    try onDisk { try disk.syncDirectory(FilePath.parent(of: present.file.path)) }
    noteDurableName(of: present.file)
  }
}
