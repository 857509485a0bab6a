import WeirHost
import WeirRuntime
import WeirTables

// The session and the machine.
extension StandardCatalog {
  static let system: [Builtin] = [
    Builtin("print(args...)") { call in
      for index in 0..<call.count where call.has(index) {
        try InstanceObject.show(call[index], by: "str", in: call.session) {
          // A string is printed as it is, so that a script can choose colours.
          let text = try ConsoleDisplay.text(call[index])
          let shown = call[index].stringValue == nil ? ControlCharacters.escaped(text) : text
          call.session.output.print(shown, value: call[index], in: call.session)
        }
      }
      return .missing
    },
    Builtin("args()") { call in .vector(try StringVector(call.session.scriptArguments)) },
    Builtin("sleep(milliseconds|X)") { call in
      // A loop that waits may never end its statement.
      call.session.warnOfLosses()
      let milliseconds = try call.double(0)
      guard milliseconds >= 0 else { throw call.invalid(0, "must not be negative") }
      let session = call.session
      try session.site.jobs.whileSleeping(session) {
        let nanoseconds = Int64(exactly: (milliseconds * 1e6).rounded()) ?? .max
        if try session.site.network?.sleep(nanoseconds: nanoseconds, in: session) != true {
          session.host.clock.sleep(nanoseconds: nanoseconds)
        }
        try session.checkCancellation()
      }
      return .missing
    },
    Builtin("exit([status=0])") { call in
      let status = try call.int(0, default: 0)
      guard (0...255).contains(status) else { throw call.invalid(0, "must be 0 to 255") }
      guard call.session.job == nil else { throw KernelError.unsupported("exit: a job cannot end the process") }
      // In the session of a client, `exit` ends the connection.
      if call.session.peer == nil, call.session.restriction == nil { try call.session.requireLocal("end the process") }
      call.session.cancellation.requestExit(Int32(status))
      throw Interruption.error
    },
    Builtin("errorTrace(error)") { call in
      guard let error = call.session.caughtErrors.error(for: call[0]) else {
        throw call.invalid(0, "must be one of the last \(CaughtErrors.countMax) errors that this session has caught")
      }
      return .string(DiagnosticRenderer.render(error, in: call.session.sources))
    },
    Builtin("matchedRowCount()") { call in .int(call.session.recordedMatchCount) },
    Builtin("version()") { call in
      .string(call.session.policy?.isRestricting == false ? WeirVersion.textForClients : WeirVersion.text)
    },
    Builtin("undef(obj, [objType])") { call in
      try undefine(try call.strings(0), kind: call.int(1, default: 0), in: call.session)
      return .missing
    },
    Builtin("defined(names, [type])") { call in
      let names = try call.strings(0)
      let kind = try call.int(1, default: 0)
      let session = call.session
      let known = names.map { isDefined($0, kind: kind, in: session) }
      guard call[0].vector != nil else { return .bool(known[0]) }
      let result = try FixedVector(.bool, count: known.count)
      for (index, flag) in known.enumerated() { result.pointer(Int8.self)[index] = flag ? 1 : 0 }
      return .vector(result)
    },
    Builtin("help(name)") { call in
      guard let name = call[0].function?.name ?? call[0].stringValue else {
        throw KernelError.type("help takes a function or its name, not \(ValueDescription.short(call[0]))")
      }
      let catalog = call.session.catalog
      if let unbuilt = catalog.unbuiltFunction(named: name) { return .string("\(name)\n\n(\(unbuilt.explanation))") }
      guard let function = catalog.function(name) else {
        throw KernelError(.name, "there is no built-in function `\(name)`")
      }
      return .string(catalog.helpText?(function.declaration) ?? function.declaration.signature)
    },
  ]

  private static func isDefined(_ name: String, kind: Int, in session: SessionContext) -> Bool {
    switch kind {
    case 1: session.shared.value(name) != nil
    case 2: session.function(named: name).map { !($0 is UnbuiltFunction) } ?? false
    default: session.globals.isDefined(name)
    }
  }

  private static func undefine(_ names: [String], kind: Int, in session: SessionContext) throws {
    for name in names {
      switch (kind, name) {
      case (0, "all"): session.globals.definedNames.forEach { session.globals.remove($0) }
      case (1, "all"): try session.shared.names.forEach { try session.removeShared($0) }
      case (2, "all"): session.undefineFunctions()
      case (1, _): _ = try session.removeShared(name)
      case (2, _):
        guard session.functions.removeValue(forKey: name) != nil else {
          throw KernelError(.name, "there is no function `\(name)` of a script")
        }
      default:
        guard session.globals.isDefined(name) else {
          if session.shared.value(name) != nil {
            session.notify(
              "weir: `\(name)` is a shared object, and stays defined; `undef(\"\(name)\", SHARED)` removes it")
          }
          continue
        }
        if session.globals.constants.contains(name) { throw KernelError.constant(name) }
        session.globals.remove(name)
      }
    }
  }
}

/// The version of the project, in one place.
package enum WeirVersion {
  package static let text = "0.11.0"
  /// Clients choose their way to subscribe by the first number, and refuse to with that of Weir.
  static let textForClients = "3.00.5 2026.02.01 LINUX x86_64 weir/\(text)"
}
