import CEditLine
import Synchronization
import WeirAnalytics
import WeirEditor
import WeirHost
import WeirRuntime
import WeirTables

/// The script that an editor has launched.
struct AdapterLaunch: Sendable {
  private var tool: CommandLineTool
  private let unit: SourceUnit
  private let arguments: [String]
  private let stopsAtEntry: Bool
  private let isDebugged: Bool

  /// - Parameter request: the arguments of the request `launch`.
  /// - Throws: for invalid arguments, and when the script cannot be read.
  init(_ request: JSONValue, tool: CommandLineTool) throws {
    func strings(_ name: String) throws -> [String] {
      guard request.member(name) != nil else { return [] }
      return try request.required(name) { list in
        list.elements.flatMap { $0.allSatisfy { $0.text != nil } ? $0.compactMap(\.text) : nil }
      }
    }
    var tool = tool
    var directory = request.member("cwd")?.text ?? ""
    if !directory.isEmpty {
      // The paths of the command line keep their meaning.
      let start = try tool.host.disk.canonical(".")
      directory = FilePath.join(start, EditorURI.path(of: directory) ?? directory)
      tool.settings.moduleDirectories = tool.settings.moduleDirectories.map { FilePath.join(start, $0) }
      tool.settings.clusterPath = tool.settings.clusterPath.map { FilePath.join(start, $0) }
      tool.site.anchorHome(at: start)
    }
    let program = try request.required("program", \.text)
    unit = try tool.reader.read(.file(FilePath.join(directory, EditorURI.path(of: program) ?? program)))
    arguments = try strings("args")
    stopsAtEntry = request.member("stopOnEntry")?.isTrue == true
    isDebugged = request.member("noDebug")?.isTrue != true
    self.tool = tool
    self.tool.settings.moduleDirectories += try strings("moduleDirectories")
    self.tool.site.home = request.member("home")?.text ?? tool.site.home
    switch request.member("simulate") {
    case nil, .null?, .bool(false)?: self.tool = self.tool.inTime(of: unit)
    case .bool(true)?: self.tool.host = tool.simulatedHost(seed: RunSettings.usualSeed)
    default:
      self.tool.host = tool.simulatedHost(seed: try request.required("simulate") { $0.number.flatMap { UInt64($0) } })
    }
    // This comes last, so that a launch that fails changes nothing.
    if !directory.isEmpty, let reason = weir_edit_change_directory(try tool.host.disk.canonical(directory)) {
      throw KernelError.value("cannot enter '\(directory)': \(String(cString: reason))")
    }
  }

  /// Runs the script with its jobs and handlers. All that they show becomes events.
  func run(for adapter: DebugAdapter) -> ExitCode {
    adapter.debugger.probes.isOn.store(isDebugged, ordering: .relaxed)
    if !isDebugged { adapter.debugger.stopsAtFailures.store(false, ordering: .relaxed) }
    if isDebugged, stopsAtEntry { adapter.debugger.stopAtEntry() }
    var tool = tool
    tool.site.notify = { adapter.output($0, category: "stderr") }
    return tool.debugging(with: adapter.debugger) { tool in
      let engine = tool.engine(of: .file(unit.name), arguments: arguments)
      if let failure = tool.startCluster(on: engine) { return failure }
      let outcome = engine.run(unit, into: AdapterOutput(adapter))
      for failure in outcome.failures { adapter.output(failure.rendered, category: "stderr") }
      return tool.finish(engine, after: outcome.exitCode) { adapter.output($0.rendered, category: "stderr") }
    }
  }
}

/// Sends the values of a script to the editor.
private final class AdapterOutput: UnitOutput {
  let format = OutputFormat.console
  private let adapter: DebugAdapter

  init(_ adapter: DebugAdapter) { self.adapter = adapter }

  func show(_ text: String) { adapter.output(text, category: "stdout") }
  func print(_ text: String, jsonValue: @autoclosure () -> String) { show(text) }
  func noteOmittedRows(_ size: String) { adapter.output("weir: \(size)", category: "stderr") }
}
