import CLibrary

/// Another program that writes lines to this process. Its standard input stays open until `finish`, and also closes
/// when this process dies.
package final class ChildProcess {
  private let id: pid_t
  private let input: Int32
  private let output: StandardInput
  private var pending: [UInt8] = []
  private var status: Int?
  /// Whether the program has closed its standard output.
  package private(set) var hasClosedOutput = false

  /// The first executable file of this name in the folders of the PATH.
  package static func find(_ name: String) -> String? {
    (SystemProcess.environment("PATH") ?? "").split(separator: ":").map { FilePath.join(String($0), name) }
      .first(where: isExecutable)
  }

  package static func isExecutable(_ path: String) -> Bool { access(SystemName.bytes(path), X_OK) == 0 }

  /// - Parameter errorPath: the file that gets the standard error of the program.
  package init(_ words: [String], errorPath: String) throws(HostError) {
    guard let toChild = ClosingPipe.make() else { throw .last("start", words[0]) }
    defer { close(toChild.reading) }
    let fromChild = ClosingPipe.make()
    let line =
      "exec \(words.map(DetachedProcess.shellWord).joined(separator: " ")) 2>\(DetachedProcess.shellWord(errorPath))"
    guard let fromChild, let id = startShell(line, input: toChild.reading, output: fromChild.writing) else {
      let error = HostError.last("start", words[0])
      for descriptor in [toChild.writing] + (fromChild.map { [$0.reading, $0.writing] } ?? []) { close(descriptor) }
      throw error
    }
    close(fromChild.writing)
    (self.id, input, output) = (id, toChild.writing, StandardInput(descriptor: fromChild.reading))
  }

  deinit { finish() }

  /// The complete lines that have come; empty if there is none after `milliseconds`.
  package func lines(waiting milliseconds: Int) throws(HostError) -> [String] {
    guard !hasClosedOutput, output.waitForBytes(milliseconds: milliseconds) else { return [] }
    let chunk = try output.nextChunk()
    hasClosedOutput = chunk.isEmpty
    pending += chunk
    let end = hasClosedOutput ? pending.count : pending.lastIndex(of: 10).map { $0 + 1 } ?? 0
    defer { pending.removeFirst(end) }
    return pending[..<end].split(separator: 10).map { String(decoding: $0, as: UTF8.self) }
  }

  /// Closes the standard input of the program, and waits for its end. Kills it after eight seconds.
  /// - Returns: the exit status, or 128 plus the number of the signal that ended it.
  @discardableResult
  package func finish() -> Int {
    if let status { return status }
    close(input)
    var (word, waits): (Int32, Int) = (0, 0)
    while waitpid(id, &word, WNOHANG) == 0 {
      waits += 1
      if waits == 800 { kill(id, SIGKILL) }
      SystemClock().sleep(nanoseconds: 10_000_000)
    }
    close(output.descriptor)
    let result = Int(word & 0x7F == 0 ? word >> 8 & 0xFF : 128 + word & 0x7F)
    status = result
    return result
  }
}
