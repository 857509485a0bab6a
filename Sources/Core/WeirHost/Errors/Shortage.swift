/// A resource that the process lacks for now. It says nothing about the rows or the files of the work that has met it.
package enum Shortage: String, Sendable {
  case memory = "out of memory"
  case descriptors = "out of file descriptors (Too many open files)"

  /// The shortage that has caused an error; nil for any other error.
  package static func of(_ error: any Error) -> Shortage? {
    if case .shortage(let shortage)? = ErrorCause.of(error) { shortage } else { nil }
  }
}

extension Error {
  /// Whether the same work may succeed when other work has freed memory or descriptors.
  package var isShortage: Bool { Shortage.of(self) != nil }
}

extension KernelError {
  /// Whether a file cannot be read, for another reason than a shortage. Only such an error may count as damage.
  package var isOfUnreadableFile: Bool { kind == .io && !isShortage }
}
