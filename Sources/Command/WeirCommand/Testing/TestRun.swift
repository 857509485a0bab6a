import WeirHost
import WeirRuntime
import WeirTables

/// One run of `weir test`: finds the files, runs them one after the other, and writes the reports.
struct TestRun {
  private let tool: CommandLineTool
  private let request: TestRequest

  init(tool: CommandLineTool, request: TestRequest) throws(UsageError) {
    var tool = tool
    tool.site.home = request.settings.home ?? tool.settings.home ?? HomeDirectory.named ?? HomeDirectory.memory
    if request.coveragePath != nil {
      guard tool.site.probes == nil else {
        throw UsageError(description: "'--coverage' cannot be combined with '--profile'")
      }
      tool.site.probes = ScriptProbes(.counting)
    }
    self.tool = tool
    self.request = request
  }

  func run() -> ExitCode {
    let scripts: [(path: String, root: String)]
    do throws(HostError) { scripts = try findScripts() } catch {
      tool.streams.report("weir: \(error)")
      return .inputOutput
    }
    let report = TestReportWriter(output: tool.streams.output, format: request.format)
    var (files, withoutCases, status) = ([TestedFile](), [String](), ExitCode.success)
    for (path, root) in scripts where status == .success {
      guard let file = test(path, root: root, &withoutCases, &status) else { continue }
      report.write(file)
      files.append(file)
    }
    report.writeSummary(files, withoutCases: withoutCases, isComplete: status == .success)
    if status == .success, files.isEmpty {
      let filter = request.filters.isEmpty ? "" : " whose name has '\(request.filters.joined(separator: "' or '"))'"
      tool.streams.report("weir: found no test case\(filter) in \(request.paths.joined(separator: ", "))")
    }
    if status == .success, files.isEmpty || files.contains(where: { $0.failedCount > 0 }) { status = .scriptError }
    return writeReports(files) || status == .interrupted ? status : .inputOutput
  }

  /// Each file once, with the argument that it was found under.
  private func findScripts() throws(HostError) -> [(path: String, root: String)] {
    let disk = tool.host.disk
    var (scripts, seen) = ([(path: String, root: String)](), Set<String>())
    for root in request.paths {
      // Fails for a path that does not exist, before any test runs.
      _ = try disk.canonical(root)
      for path in try ScriptFolder.files(in: root, endings: TestRequest.endings, on: disk)
      where seen.insert(FilePath.normalized(path)).inserted {
        scripts.append((path, root))
      }
    }
    return scripts
  }

  /// - Returns: nil for a file without selected cases, of which nothing runs.
  private func test(
    _ path: String, root: String, _ withoutCases: inout [String], _ status: inout ExitCode
  ) -> TestedFile? {
    // A `.txt` file in a folder may be data of the tests.
    let mayBeData = path != root && path.hasSuffix(".txt")
    let unit: SourceUnit
    do throws(ScriptReadError) { unit = try tool.reader.read(.file(path)) } catch {
      if case .notText = error, mayBeData { return nil }
      let problem = TestRecord.Problem(
        code: "SYSTEM_Io", message: "\(error)", rendered: ControlCharacters.escaped("weir: \(error)"))
      return TestedFile(path: path, records: [TestRecord(name: "(reading the file)", failures: [problem])])
    }
    let names = SessionContext.testCaseNames(in: unit.text)
    if names.isEmpty, !mayBeData { withoutCases.append(path) }
    guard names.contains(where: request.selects) else { return nil }
    var settings = settings(for: unit, root: root)
    guard request.isolates else { return test(unit, names, settings, &status) }
    var file: TestedFile?
    do {
      let home = try SystemProcess.makeTemporaryDirectory(prefix: "weir-test-")
      settings.site.home = home
      settings.site.isHomeTemporary = true
      file = test(unit, names, settings, &status)
      try tool.host.disk.removeTree(home)
    } catch {
      tool.streams.report("weir: \(error)")
      status = .inputOutput
    }
    return file
  }

  /// - Parameter names: of all cases of the file.
  private func test(
    _ unit: SourceUnit, _ names: [String?], _ settings: EngineSettings, _ status: inout ExitCode
  ) -> TestedFile? {
    let engine = SessionEngine(settings)
    if let failure = tool.startCluster(on: engine) {
      status = failure
      return nil
    }
    let run = TestFileRun(tool: tool, engine: engine, unit: unit, request: request)
    if !run.run(names) || tool.interrupts.isEnding { status = .interrupted }
    return run.file
  }

  /// Each file gets a new site, and in simulated time a new clock, so it does not depend on the files before it.
  private func settings(for unit: SourceUnit, root: String) -> EngineSettings {
    let (before, after) = (tool.settings, request.settings)
    let seed = after.simulationSeed ?? before.simulationSeed
    var host = seed.map(tool.simulatedHost) ?? tool.inTime(of: unit).host
    // `--simulate-at` without a seed.
    if host.isSimulated, host.threads as AnyObject === tool.host.threads as AnyObject {
      host = tool.simulatedHost(seed: RunSettings.usualSeed)
    }
    var site = tool.site
    if after.isPortable { site.configuration.isPortable = true }
    var directories = before.moduleDirectories + after.moduleDirectories
    if directories.isEmpty {
      let folders = [FilePath.parent(of: unit.name)] + (root == unit.name ? [] : [root]) + ["."]
      for folder in folders.map({ FilePath.normalized(FilePath.join($0, "modules")) })
      where !directories.contains(folder) {
        directories.append(folder)
      }
    }
    return EngineSettings(host: host, arguments: [], moduleDirectories: directories, site: site)
  }

  /// - Returns: false if a report cannot be written.
  private func writeReports(_ files: [TestedFile]) -> Bool {
    do throws(HostError) {
      if let path = request.junitPath { try tool.write(report: JUnitReport.text(files), to: path) }
      if let path = request.coveragePath, let probes = tool.site.probes {
        let coverage = try CoverageReport(probes, on: tool.host.disk)
        if request.format == .console {
          tool.streams.output.writeLine("\n" + ControlCharacters.escaped(coverage.summary))
        }
        try tool.write(report: coverage.lcov, to: path)
      }
      return true
    } catch {
      tool.streams.report("weir: \(error)")
      return false
    }
  }
}
