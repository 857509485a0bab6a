import CWeir
import WeirArrow
import WeirBuiltins
import WeirCommand
import WeirHost

// The functions of weir.h for the process. The header documents them.

private let version = ForeignText(WeirVersion.text)

@c @implementation
package func weir_version() -> UnsafePointer<CChar>? { version.start }

@c @implementation
package func weir_main(_ count: Int32, _ words: UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>?) -> Int32 {
  let words = (0..<max(0, Int(count))).compactMap { words?[$0].map { SystemProcess.text($0) } }
  if let program = words.first, program.hasPrefix("/") { DetachedProcess.setProgram(program) }
  CommandLineTool.runProcess(Array(words.dropFirst()))
  return 0
}

@c @implementation
package func weir_locate_duckdb(_ locate: (@convention(c) () -> UnsafePointer<CChar>?)?) {
  DuckDBLibrary.locator.withLock { locator in
    locator = Callback { locate?().map(SystemProcess.text) }
  }
}
