import WeirBuiltins
import WeirHost
import WeirRuntime
import WeirServer
import WeirTables

extension CommandLineTool {
  /// Runs the command as the whole process: sets up descriptors, Ctrl-C, the allocator and the stack, and exits.
  ///
  /// - Parameter words: the command line without the program's name.
  package static func runProcess(_ words: [String]) {
    SystemProcess.prepareDescriptors()
    InterruptSignal.handle()
    CrashReport.install(program: "weir " + WeirVersion.text) { SessionContext.addRunningStatement(to: &$0) }
    BufferPool.keepFreedMemory()
    allowSearchPorts()
    do {
      try SessionStack.run(on: Host.system.threads) {
        var tool = CommandLineTool(
          host: .system, streams: .process(), interrupts: InterruptSignal.interrupts, version: WeirVersion.text,
          makeEngine: WeirCommand.makeEngine)
        tool.buildNotice = Build.notice
        tool.site.connector = ClientSocket.connector
        return tool.run(words).rawValue
      }
    } catch {
      Streams.process().report("weir: \(error)")
      SystemProcess.end(ExitCode.inputOutput.rawValue)
    }
  }
}
