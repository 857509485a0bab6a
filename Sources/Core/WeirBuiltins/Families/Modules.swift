import WeirHost
import WeirRuntime
import WeirTables

// Modules, and scripts that run scripts.
extension StandardCatalog {
  static let modules: [Builtin] = [
    Builtin("loadModule(name, [moduleDir])") { call in
      try call.session.modules.load(try call.string(0), from: call.has(1) ? try call.string(1) : nil, call.session)
      return .missing
    },
    Builtin("saveModule(name, [moduleDir], [overwrite=false])") { call in
      let directory = call.has(1) && !call[1].isVoid ? try call.string(1) : nil
      try call.session.modules.save(
        try call.string(0), from: directory, overwriting: try call.bool(2, default: false), on: call.session.host.disk)
      return .missing
    }.callable(by: .unrestricted),
    Builtin("loadModuleFromScript(moduleNamespace, moduleScript, [reload=false])") { call in
      let names = try call.strings(0)
      let texts = try call.strings(1)
      guard names.count == texts.count else {
        throw call.invalid(1, "has \(texts.count) texts for \(names.count) modules")
      }
      let modules = call.session.modules
      let isReloading = try call.bool(2, default: false)
      let fresh = zip(names, texts).filter { isReloading || modules.module($0.0) == nil }
      for (name, text) in fresh { modules.provide(text, as: name) }
      for (name, _) in fresh { try modules.load(name, from: nil, call.session) }
      return .missing
    },
    Builtin("uploadModule(script, [overwrite=false], [encrypt=false])") { call in
      guard try !call.bool(2, default: false) else { throw call.invalid(2, "must be false: modules are not encrypted") }
      let (text, overwrites) = (try call.string(0), try call.bool(1, default: false))
      let session = call.session
      return .string(try naming(call.name) { try session.modules.upload(text, overwriting: overwrites, session) })
    }.callable(by: .unrestricted),
    Builtin("clearCachedModules()") { call in
      call.session.modules.clear()
      return .missing
    },
    Builtin("getLoadedModules()") { call in
      let names = call.session.modules.all.map(\.name)
      let isFree = try Vector.repeating(.bool(true), count: names.count)
      return .table(
        try Table(
          names: ["moduleName", "moduleVersion", "isFree"],
          columns: [try StringVector(names), try StringVector(names.map { _ in "" }), isFree]))
    },
    Builtin("runScript(script)") { call in
      try call.session.runNested(try call.string(0), name: "runScript", calledAs: call.name)
      return .missing
    },
    Builtin("test(scriptFile, [outputFile], [testMemLeaking=false])") { call in
      try runTests(call)
      return .missing
    },
    Builtin("run(scriptFile, [newSession=false], [clean=false])") { call in
      let path = try call.string(0)
      let text = try naming(call.name) { try call.session.host.disk.text(of: path) }
      guard try call.bool(1, default: false) else {
        try call.session.runNested(text, name: path, calledAs: call.name)
        if try call.bool(2, default: false) { call.session.globals.forgetAll() }
        return .missing
      }
      try SessionFactory.isolatedHelper(of: call.session, output: call.session.output).run(text, name: path)
      return .missing
    },
  ]

  private static func runTests(_ call: borrowing Call) throws {
    let session = call.session
    let disk = session.host.disk
    let path = try call.string(0)
    var results: [TestCaseResult] = []
    try naming(call.name) {
      let isDirectory = { (path: String) in try disk.status(of: path)?.kind == .directory }
      let names = try isDirectory(path) ? disk.list(path).sorted().filter { !$0.hasPrefix(".") } : nil
      let entries = names?.map { FilePath.join(path, $0) }
      for file in entries?.filter(isScript) ?? [path] where try !isDirectory(file) {
        let helper = SessionFactory.isolatedHelper(of: session, output: session.output)
        try helper.test(try disk.text(of: file), name: file) {
          if $0.isCase || !$0.failures.isEmpty { results.append($0) }
        }
      }
      // An entry that cannot be examined has no tests to mention.
      let folders = entries?.filter { (try? isDirectory($0)) == true } ?? []
      warn(of: results, in: path, skipping: folders, session)
    }
    let failed = results.filter { !$0.failures.isEmpty }
    let failures = failed.flatMap(\.failures)
    var names: [String] = []
    for failure in failures where names.last != failure.name { names.append(failure.name) }
    // Scripts of build servers look for this line.
    let summary = "#Fail/#Total Testing Cases: \(failed.count)/\(results.count)"
    let messages = failures.map { DiagnosticRenderer.render($0.error, in: session.sources) }
    let text = (messages + [([summary] + names).joined(separator: "\n  ")]).joined(separator: "\n")
    if call.has(1), !call[1].isVoid {
      try naming(call.name) { try disk.write(Array(text.utf8) + [UInt8(ascii: "\n")], to: try call.string(1)) }
    } else {
      session.output.print(text, value: .string(text), in: session)
    }
    guard failed.isEmpty else {
      throw KernelError(.assertion, "\(failed.count) of \(results.count) test cases failed in \(path)")
    }
  }

  /// Tells what `test` has not checked. Its result does not depend on that.
  private static func warn(
    of results: [TestCaseResult], in path: String, skipping folders: [String], _ session: SessionContext
  ) {
    let notify = session.site.settings.notify
    for warning in results.flatMap(\.warnings) {
      session.showNotice(DiagnosticRenderer.render(warning.onOneLine, in: session.sources, severity: "warning"))
    }
    if !folders.isEmpty {
      notify("weir: `test` leaves out subfolders, which `weir test` runs: \(folders.joined(separator: ", "))")
    }
    if results.isEmpty { notify("weir: there is no test case in \(path)") }
  }

  /// Whether a file of a directory with tests is a script.
  private static func isScript(_ name: String) -> Bool {
    name.hasSuffix(".dos") || name.hasSuffix(".txt")
  }
}
