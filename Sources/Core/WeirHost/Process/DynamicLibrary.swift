import CLibrary

/// A shared library that is loaded while the process runs. It is never unloaded.
package struct DynamicLibrary: @unchecked Sendable {
  // Unchecked: the handle is constant, and the loader is thread-safe.
  private let handle: UnsafeMutableRawPointer

  /// False in a statically linked program, where a loaded library would crash with its second C library.
  package static var isSupported: Bool { dlsym(nil, "dlopen") != nil }

  /// - Parameter name: a path, or a file name for the loader's search path.
  /// - Throws: `.io` with the loader's message.
  /// - Precondition: `isSupported`.
  package init(_ name: String) throws {
    try DescriptorQuota.check(toOpen: name)
    guard let handle = dlopen(SystemName.bytes(name), RTLD_LAZY | RTLD_LOCAL) else {
      // The loader gives no code, only its message.
      let reason = dlerror().map { SystemName.text($0) } ?? "cannot load \(name)"
      throw KernelError(.io, reason, cause: reason.hasPrefix(name + ": cannot open") ? .missingLibrary : nil)
    }
    self.handle = handle
  }

  /// The address of a function; nil when the library does not export it.
  package func symbol(_ name: String) -> UnsafeMutableRawPointer? { dlsym(handle, name) }
}

extension OpenFile {
  /// A path by which a library of this process opens this very file while it is open. Nil for a simulated file.
  package var systemPath: String? { (self as? LocalFile).map { "/proc/self/fd/\($0.descriptor)" } }
}
