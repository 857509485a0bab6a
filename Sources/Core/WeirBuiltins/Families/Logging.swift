import WeirHost
import WeirRuntime
import WeirTables

// The log of the process, which handlers may write to for each row.
extension StandardCatalog {
  static let logging: [Builtin] = [
    Builtin("writeLog(lines...)") { call in try log(call, from: 0, .info) },
    Builtin("writeLogLevel(level, lines...)") { call in try log(call, from: 1, try logLevel(call)) },
    Builtin("setLogLevel(level|logLevel)") { call in
      call.session.site.log.drop(below: try logLevel(call))
      return .missing
    }.callable(by: .operators),
  ]

  private static func log(_ call: borrowing Call, from first: Int, _ level: ProcessLog.Level) throws -> Cell {
    guard call.count > first else { throw KernelError.arguments("\(call.name) needs a line to write") }
    let lines = try (first..<call.count).map { try call[$0].stringValue ?? ConsoleDisplay.text(call[$0]) }
    let session = call.session
    try naming(call.name) { try session.site.log.write(lines, level, on: session.site.host) }
    return .missing
  }

  package static func logLevel(_ call: borrowing Call) throws -> ProcessLog.Level {
    guard let level = ProcessLog.Level(rawValue: try call.int(0)) else {
      throw call.invalid(0, "must be DEBUG, INFO, WARNING or ERROR")
    }
    return level
  }
}
