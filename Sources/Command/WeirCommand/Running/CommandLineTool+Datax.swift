import WeirHost
import WeirRuntime
import WeirServer
import WeirWide

extension CommandLineTool {
  /// Whether the word of a subcommand names a script instead: a regular file, unless it is one for the shell.
  func isScript(_ word: String) -> Bool {
    guard let status = try? host.disk.status(of: word), status.kind == .file else { return false }
    // A file that cannot be read is reported when it runs as a script.
    guard let file = try? host.disk.map(word) else { return true }
    return withExtendedLifetime(file) { !file.bytes.starts(with: "#!/bin/sh".utf8) }
  }

  /// Runs a DataX job. Standard output gets the lines of `streamwriter` and the summary, and nothing else.
  func runJob(_ request: DataxRequest) -> ExitCode {
    let engine = SessionEngine(EngineSettings(host: host, arguments: [], site: site))
    let session = engine.session
    let print = { [output = streams.output] (lines: [UInt8]) throws in
      output.writeLine(lines)
      // The job must not store its status when lines were lost.
      output.flush()
      if let failure = output.failure { throw KernelError(.io, "cannot write the output: \(failure)") }
    }
    let console = DataxConsole(blockBytes: 1 << 16) { try print(Array($0)) }
    var status = ExitCode.success
    do {
      let home = session.site.databases.home
      if !request.isRemote,
        let sent = try ServedJob.forServer(
          of: home, path: request.path, request.parameters, isStrict: request.isStrict)
      {
        return finish(engine, after: try runJob(sent, engine, print))
      }
      let outcome = try interrupts.whileCalling({ engine.interrupt() }) {
        Result {
          try session.asTask {
            let file = try JobFile(path: request.path, request.parameters, on: host.disk)
            return try DataxJob(
              file, in: session, console: console, isStrict: request.isStrict,
              transport: request.isRemote ? TablestoreConnector(on: host.disk) : nil
            ).run()
          }
        }
      }.get()
      for line in outcome.summary(in: host.clock.localZone) { streams.output.writeLine(line) }
    } catch let error as DataxError {
      streams.report(error.description)
      status = .scriptError
    } catch {
      let failure = ScriptError(error, at: .none)
      streams.report("weir: \(failure.text)")
      status = failure.kind == .interrupted ? .interrupted : failure.kind == .io ? .inputOutput : .scriptError
    }
    return finish(engine, after: status)
  }

  /// Runs a job in the server that has the home.
  private func runJob(
    _ request: ServedJob, _ engine: SessionEngine, _ print: ([UInt8]) throws -> Void
  ) throws -> ExitCode {
    var status = ExitCode.success
    func receive(_ message: ServedJob.Message, _ bytes: [UInt8]) throws {
      if message == .failure { status = .scriptError }
      if message == .output || message == .success { return try print(bytes) }
      streams.report(String(decoding: bytes, as: UTF8.self))
    }
    try interrupts.whileCalling({ engine.interrupt() }) {
      Result { try engine.session.asTask { try request.send(receive) } }
    }.get()
    return status
  }
}
