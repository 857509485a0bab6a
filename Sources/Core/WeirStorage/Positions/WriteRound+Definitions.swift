import WeirHost
import WeirTables

extension WriteRound {
  /// Changes the columns of a table or the scheme of a database. A replay gets the outcome of the earlier run, because
  /// the recorded reads lead it to a change that it cannot make twice.
  ///
  /// The journal has `state` before the change, and the outcome before any later write.
  /// - Parameters:
  ///   - subject: names the object and the change.
  ///   - state: a number that the change alters; constant for a change that may be repeated.
  ///   - change: returns the growth of `state`, if the caller needs that.
  @discardableResult
  package static func changingDefinition(_ subject: String, state: Int, _ change: () throws -> Int) throws -> Int {
    guard let round = ofTask, let stateKey = round.nextKey(ofRead: WriteMark.key(subject)) else { return try change() }
    let outcomeKey: UInt64 = stateKey &+ 1
    func noted(_ key: UInt64) -> String? { round.note(key).map { String(decoding: $0, as: UTF8.self) } }
    func add(_ text: String, as key: UInt64) { round.add(note: Array(text.utf8), as: key) }

    let before: Int = noted(stateKey).flatMap { Int($0) } ?? state
    // An outcome is a number, or the kind and the text of an error.
    if let outcome = noted(outcomeKey) {
      guard let growth = Int(outcome) else {
        let kind: String = String(outcome.prefix { $0 != " " })
        throw KernelError(KernelError.Kind(rawValue: kind) ?? .runtime, String(outcome.dropFirst(kind.count + 1)))
      }
      // A database that was dropped and created again needs the change once more.
      if before == state { _ = try change() }
      return growth
    }
    add(String(before), as: stateKey)
    try round.awaitNote()
    // With another state, a refusal shows that the crash came between the change and its outcome.
    var growth: Int = state &- before
    do { growth = try change() } catch let error as KernelError where [.name, .type, .value].contains(error.kind) {
      if before == state {
        add("\(error.kind.rawValue) \(error.text)", as: outcomeKey)
        throw error
      }
    }
    // Any other error, such as a full disk, leaves no outcome, so a replay tries again.
    add(String(growth), as: outcomeKey)
    return growth
  }

  /// Whether a replay omits the creation of a database, or the creation, renaming or drop of a table: the names allowed
  /// it in the earlier run, and no longer do. Otherwise it notes that they allow it.
  /// - Parameter subject: names the object and the change.
  package static func omits(_ subject: @autoclosure () -> String, isPossible: Bool) throws -> Bool {
    guard let round = ofTask, let key = round.nextKey(ofRead: WriteMark.key(subject())) else { return false }
    guard round.note(key) == nil else { return !isPossible }
    guard isPossible else { return false }
    round.add(note: [1], as: key)
    try round.awaitNote()
    return false
  }

  private func awaitNote() throws {
    do { try awaitJournal() } catch  where ErrorCause.of(error) == .diskFull {
      // A drop may be what frees the disk. The note stays queued, and the next write of rows waits for it.
    }
  }
}

extension DatabaseTable {
  /// The key of the note that a round changes its columns.
  var alterationKey: UInt64 { WriteMark.key("columns of \(database.directory) \(number)") }

  /// Whether it has the write of a statement that has just failed, in a replay that finds the columns changed by later
  /// statements. Any other failure is noted, so that a replay fails there too.
  /// - Parameter columns: those that the statement names.
  /// - Throws: `.io`, `.interrupted`
  package func hasFailedWrite(of columns: [String], isAppend: Bool) throws -> Bool {
    guard let round = WriteRound.ofTask,
      let key = round.nextKey(ofRead: alterationKey &+ WriteMark.key("\(isAppend) \(columns)")), round.note(key) == nil
    else { return false }
    let rows: [Vector]? = isAppend ? [] : nil
    if round.note(alterationKey) != nil {
      try Interruption.check()
      if round.repeats(try round.mark(for: self, adding: rows, isCounted: false), in: try durablePositions()) {
        _ = try round.mark(for: self, adding: rows)
        return true
      }
    }
    round.add(note: [1], as: key)
    return false
  }
}
