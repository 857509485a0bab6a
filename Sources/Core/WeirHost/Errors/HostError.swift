import CLibrary

/// An error of the operating system: the failed operation, the path and `errno`.
package struct HostError: CausedError, Equatable, CustomStringConvertible {
  /// The operation as an infinitive: `open`, `write`, `rename`.
  package var operation: String
  /// The file or directory; empty when the operation has none, such as starting a thread.
  package var path: String
  /// The value of `errno`.
  package var code: Int32
  /// The reason of a failed transfer or a refusal, which no `errno` tells.
  private var detail: String?

  /// The code of a path that `FileRules` refuse. No `errno` is negative.
  package static let notAllowed: Int32 = -1

  package init(_ operation: String, path: String, code: Int32, detail: String? = nil) {
    self.detail = detail
    self.operation = operation
    self.path = path
    self.code = code
  }

  /// The error of a `URLDisk`.
  package init(_ operation: String, url: String, _ error: any Error) {
    let failure = KernelError(converting: error)
    let code: Int32 = failure.kind == .interrupted ? ECANCELED : failure.cause == .noPrivilege ? EACCES : EPROTO
    self.init(operation, path: url, code: code, detail: failure.text)
  }

  /// Whether a transfer, or a wait for a descriptor, has ended because its task was asked to stop.
  var isInterruption: Bool { code == ECANCELED }

  /// The error of the call that has just failed.
  ///
  /// Takes the code before anything else can overwrite `errno`.
  static func last(_ operation: String, _ path: String) -> HostError {
    HostError(operation, path: path, code: errno)
  }

  package static func missing(_ operation: String, _ path: String) -> HostError {
    HostError(operation, path: path, code: ENOENT)
  }

  package static func readOnly(_ path: String) -> HostError { HostError("write", path: path, code: EROFS) }

  package static func deviceFailure(_ operation: String, _ path: String, detail: String? = nil) -> HostError {
    HostError(operation, path: path, code: EIO, detail: detail)
  }

  /// The system's message for the code, such as `No such file or directory`.
  package var reason: String {
    if let detail { return detail }
    if code == HostError.notAllowed { return "this session may use files only below a directory of --allow-files" }
    if code == ENOENT, URLPath.matches(path) { return URLPath.explanation }
    var text = [CChar](repeating: 0, count: 256)
    guard strerror_r(code, &text, text.count) == 0 else { return "error \(code)" }
    return String(decoding: text.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
  }

  package var description: String {
    path.isEmpty ? "cannot \(operation): \(reason)" : "cannot \(operation) '\(path)': \(reason)"
  }

  /// The same for the file that a temporary one was to become, which nobody else knows.
  package func naming(_ path: String, for temporary: String) -> HostError {
    self.path == temporary ? HostError(operation, path: path, code: code, detail: detail) : self
  }

  /// Whether the device has failed, as at a bad sector.
  package var isDeviceFailure: Bool { cause == .deviceFailure }

  package var isMissingFile: Bool { code == ENOENT }

  package var cause: ErrorCause? {
    switch code {
    case ENOSPC, EDQUOT: .diskFull
    case EACCES where detail != nil: .noPrivilege
    case EMFILE, ENFILE: .shortage(.descriptors)
    case ENOMEM, ENOBUFS: .shortage(.memory)
    case ENOLCK, EAGAIN, EFBIG, EACCES, EPERM, EROFS: .systemLimit
    case EIO, EBADMSG: .deviceFailure
    case HostError.notAllowed: .forbiddenPath
    default: nil
    }
  }
}
