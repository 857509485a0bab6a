import WeirBuiltins
import WeirHost
import WeirTables

SystemProcess.prepareDescriptors()
InterruptSignal.handle()
BufferPool.keepFreedMemory()
do {
  try SessionStack.run(on: Host.system.threads) {
    let tool = CommandLineTool(
      host: .system, streams: .process(), interrupts: InterruptSignal.interrupts, version: WeirVersion.text,
      makeEngine: makeEngine)
    return tool.run(SystemProcess.arguments).rawValue
  }
} catch {
  Streams.process().report("weir: \(error)")
  SystemProcess.end(ExitCode.inputOutput.rawValue)
}
