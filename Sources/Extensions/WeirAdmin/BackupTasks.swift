import Synchronization
import WeirBuiltins
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// The latest backups and restores of a process, with one task for each table: `getBackupStatus`.
///
///     try BackupTasks.recording("BACKUP", backup, byQuery: false, in: path, session) { try $0.save(…) }
final class BackupTasks: SiteService, Sendable {
  private struct TableTask {
    let call: Int
    let user: String
    let type: String
    let database: String
    let table: String
    /// Local milliseconds.
    let start: Int64
    var end: Int64?
    var doneCount: Int = 0
    var totalCount: Int = 0
    var isComplete: Bool = false
  }

  private let tasks: Mutex<[TableTask]> = Mutex([])
  private let callCount: Atomic<Int> = Atomic(0)

  private static let tasksMax: Int = 10_000

  private static func of(_ session: SessionContext) -> BackupTasks { session.site.services.service { BackupTasks() } }
  func checkRemoval(of name: String) {}
  func settle() {}
  func finish(isWanted: Bool) -> [ScriptError] { [] }

  /// Runs `body` with a backup that reports its progress. Its tasks are complete when `body` has returned.
  static func recording(
    _ action: String, _ backup: DatabaseBackup, byQuery: Bool, in database: String, _ session: SessionContext,
    _ body: (DatabaseBackup) throws -> Void
  ) throws {
    let board: BackupTasks = of(session)
    let call: Int = board.callCount.add(1, ordering: .relaxed).newValue
    let user: String = session.user
    let type: String = action + (byQuery ? "_BY_SQL" : "_BY_COPY_FILE")
    let clock: any Clock = session.host.clock
    let start: Int64 = clock.localNanoseconds() / 1_000_000
    var watched: DatabaseBackup = backup
    watched.progress = { table, done, total in
      var task: TableTask = TableTask(
        call: call, user: user, type: type, database: database, table: table, start: start)
      task.doneCount = done
      task.totalCount = total
      board.put(task)
    }
    var isComplete: Bool = false
    defer { board.end(call, at: clock.localNanoseconds() / 1_000_000, isComplete: isComplete) }
    try body(watched)
    isComplete = true
  }

  private func put(_ task: TableTask) {
    tasks.withLock { tasks in
      if let index = tasks.lastIndex(where: { $0.call == task.call && $0.table == task.table }) {
        return tasks[index] = task
      }
      if tasks.count == Self.tasksMax { tasks.removeFirst() }
      tasks.append(task)
    }
  }

  private func end(_ call: Int, at time: Int64, isComplete: Bool) {
    tasks.withLock { tasks in
      for index in tasks.indices where tasks[index].call == call {
        tasks[index].end = time
        tasks[index].isComplete = isComplete
      }
    }
  }

  /// The newest tasks come first. Only an administrator sees those of other users.
  static func report(_ call: borrowing Call) throws -> Table {
    let session: SessionContext = call.session
    let named: String? = call.isGiven(0) ? try call.string(0) : nil
    let user: String? = session.isAdministrator ? named : session.user
    let all: [TableTask] = of(session).tasks.withLock { $0 }
    let report: ReportTable<TableTask> = ReportTable(all.reversed().filter { user == nil || $0.user == user })
    try report.add("userName", .string) { .string($0.user) }
    try report.add("type", .string) { .string($0.type) }
    try report.add("startTime", .timestamp) { .integer($0.start, .timestamp) }
    try report.add("dbName", .string) { .string($0.database) }
    try report.add("tableName", .string) { .string($0.table) }
    try report.add("totalPartitions", .int) { .int($0.totalCount) }
    try report.add("completedPartitions", .int) { .int($0.doneCount) }
    try report.add("percentComplete", .double) {
      .double($0.totalCount == 0 ? 100 : Double(100 * $0.doneCount) / Double($0.totalCount))
    }
    try report.add("endTime", .timestamp) { $0.end.map { .integer($0, .timestamp) } ?? .null(.timestamp) }
    try report.add("completed", .int) { .int($0.isComplete ? 1 : 0) }
    return try report.table()
  }
}
