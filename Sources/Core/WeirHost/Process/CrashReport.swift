import CLibrary
import Synchronization

/// Writes one line to standard error when the process traps or faults, and then lets the signal end it.
///
///     CrashReport.install(program: "weir 1.0") { report in report.add(" in trades.dos") }
///
/// The line is built in a signal handler, so nothing here allocates memory or takes a lock.
package struct CrashReport {
  package typealias Detail = @Sendable (inout CrashReport) -> Void

  private let bytes: UnsafeMutableBufferPointer<UInt8>
  private var count = 0

  private static let signals = [SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE, SIGSEGV]
  private static let bytesMax = 1024
  private static let hasReported = Atomic(false)
  // Written once, before the handlers are installed.
  nonisolated(unsafe) private static var program = ""
  nonisolated(unsafe) private static var detail: Detail?
  /// The earlier action of each signal, by its number. A sanitizer or Swift's backtracer may have set one.
  nonisolated(unsafe) private static let inherited = UnsafeMutableBufferPointer<sigaction>.allocate(capacity: 32)

  /// - Parameter detail: adds what the crashed thread was doing.
  package static func install(program: String, detail: @escaping Detail) {
    Self.program = program
    Self.detail = detail
    inherited.initialize(repeating: sigaction())
    for number in signals {
      _ = handleFaults(of: number, &inherited[Int(number)]) { number, information, _ in
        CrashReport.handle(number, isFault: information?.pointee.si_code ?? 0 > 0)
      }
    }
  }

  private static func handle(_ number: Int32, isFault: Bool) {
    sigaction(number, &inherited[Int(number)], nil)
    if !hasReported.exchange(true, ordering: .relaxed) {
      withUnsafeTemporaryAllocation(of: UInt8.self, capacity: bytesMax) { bytes in
        var report = CrashReport(bytes: bytes)
        report.add(program)
        report.add(": internal error (signal ")
        report.add(Int(number))
        report.add(")")
        detail?(&report)
        bytes[report.count] = UInt8(ascii: "\n")
        _ = write(STDERR_FILENO, bytes.baseAddress, report.count + 1)
      }
    }
    // An instruction that has faulted runs again, and meets the earlier action. Some processors go on after a trap.
    if !isFault || number == SIGTRAP { raise(number) }
  }

  /// Adds a text, with control characters as blanks.
  package mutating func add(_ text: String) {
    for byte in text.utf8 { add(byte: max(byte, UInt8(ascii: " "))) }
  }

  /// - Precondition: the number is not negative.
  package mutating func add(_ number: Int) {
    if number > 9 { add(number / 10) }
    add(byte: UInt8(ascii: "0") + UInt8(number % 10))
  }

  private mutating func add(byte: UInt8) {
    guard count < bytes.count - 1 else { return }
    bytes[count] = byte
    count += 1
  }
}
