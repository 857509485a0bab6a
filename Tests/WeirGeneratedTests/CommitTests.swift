import Testing
import WeirHost

/// Each statement that the article on storage lists as one commit meets a fault at each change of the disk in turn. The
/// stored data is then the old or the new.
@Suite struct CommitTests {
  enum Fault: CaseIterable, Sendable {
    /// One change fails, and the process goes on to its end.
    case error
    case errorAndPowerLoss
    case powerLoss
    /// The process is killed. The next one writes, and then the power fails.
    case kill
  }

  private static let article = FilePath.normalized(
    #filePath + "/../../../Sources/Core/WeirStorage/WeirStorage.docc/Storage.md")

  /// The statements in the first column of the first table below the heading `Commits`.
  private static func listedStatements() throws -> [String] {
    let lines = String(decoding: try LocalDisk().contents(of: article), as: UTF8.self).split(separator: "\n")
    let rows = lines.drop { $0 != "## Commits" }.drop { !$0.hasPrefix("|") }.prefix { $0.hasPrefix("|") }
    return rows.flatMap { row in
      row.split(separator: "|")[0].split(separator: "`").enumerated().filter { $0.offset % 2 == 1 }.map { "\($1)" }
    }
  }

  @Test func theArticleListsTheStatementsOfTheCases() throws {
    #expect(Set(try Self.listedStatements()).symmetricDifference(CommitCase.all.map(\.name)) == [])
  }

  @Test(arguments: try Set(listedStatements()).sorted()) func aStatementIsOneCommit(name: String) throws {
    for example in CommitCase.all where example.name == name {
      let trial = try Trial(example)
      try #require(trial.before != trial.after, "`\(example.script)` changes nothing that is looked at")
      for fault in Fault.allCases {
        var change = 1
        while trial.run(fault, at: change) { change += Scale.faultStride }
        #expect(change > 1, "`\(example.script)` does not write")
      }
    }
  }

  private struct Trial {
    let example: CommitCase
    let files: [String: [UInt8]]
    let before: [String]
    let after: [String]

    private struct Mismatch: Error { let text: String }

    init(_ example: CommitCase) throws {
      let disk = MemoryDisk()
      try StoredLife(disk).run(example.store.setup)
      try StoredLife(disk).run(example.store.opening + ";\n" + example.setup)
      self.example = example
      files = try disk.files()
      before = example.store.contents(in: try StoredLife(disk))
      try StoredLife(disk).run(example.store.opening + ";\n" + example.script)
      after = example.store.contents(in: try StoredLife(disk))
    }

    /// - Returns: false when the statement has fewer changes, or after a wrong result.
    func run(_ fault: Fault, at change: Int) -> Bool {
      var context = "\(fault) at change \(change) of `\(example.script)`"
      do {
        let disk = try MemoryDisk.holding(files)
        guard var allowed = try interrupt(by: fault, at: change, on: disk, &context) else { return false }
        if fault == .kill {
          context += ", in the process after the kill"
          allowed = [try goOn(from: allowed, on: disk)]
        }
        if example.isLazy { allowed.append(before) }
        context += ", in the last process"
        if fault != .error { disk.losePower(seed: fault == .kill ? nil : Scale.seed &* 1000 &+ UInt64(change)) }
        try require(example.store.contents(in: try StoredLife(disk)), among: allowed)
        return true
      } catch {
        Issue.record("\(context): \((error as? Mismatch)?.text ?? StoredLife.message(error))")
        return false
      }
    }

    /// - Returns: the contents that may be stored; nil when the fault was not reached.
    private func interrupt(
      by fault: Fault, at change: Int, on disk: MemoryDisk, _ context: inout String
    ) throws -> [[String]]? {
      let life = try StoredLife(UnreadableDisk(disk, holdsLocks: fault != .kill))
      try life.run(example.store.opening)
      let stops = fault == .powerLoss || fault == .kill
      disk.inject(stops ? DiskFaults(lastChange: change) : DiskFaults(failingChange: change))
      let failure = life.failure(of: example.script)
      guard disk.changeCount >= change else { return nil }
      context += " (\(failure ?? "no error"))"
      if stops { return failure == nil ? [after] : [before, after] }
      disk.inject(DiskFaults())
      let allowed = failure.map { $0.contains("the outcome is unknown") ? [before, after] : [before] } ?? [after]
      try require(example.store.contents(in: life), among: allowed)
      return allowed
    }

    /// Finishes the statement where it has not happened, adds data, and stops the machine.
    /// - Returns: the contents that were acknowledged.
    private func goOn(from allowed: [[String]], on disk: MemoryDisk) throws -> [String] {
      disk.inject(DiskFaults())
      let life = try StoredLife(disk)
      let found = example.store.contents(in: life)
      try require(found, among: allowed)
      if found == before { try life.run(example.store.opening + ";\n" + example.script) }
      try require(example.store.contents(in: life), among: [after])
      try life.run(example.addition ?? example.store.addition)
      let contents = example.store.contents(in: life)
      disk.inject(DiskFaults(lastChange: 1))
      return withExtendedLifetime(life) { contents }
    }

    private func require(_ found: [String], among allowed: [[String]]) throws {
      guard !allowed.contains(found) else { return }
      let texts = zip(found, allowed[0]).filter { $0 != $1 }.map { "\($0)\ninstead of\n\($1)" }
      throw Mismatch(text: texts.joined(separator: "\n"))
    }
  }
}
