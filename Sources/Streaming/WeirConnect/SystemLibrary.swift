import WeirHost

/// A shared library of the system that a plug-in needs.
package struct SystemLibrary {
  private let library: DynamicLibrary
  private let prefix: String

  /// - Parameters:
  ///   - files: the names to try, unless the environment variable `variable` has a path.
  ///   - prefix: the start of the names of its functions.
  /// - Throws: `.unsupported`, with the Debian package to install.
  package init(_ files: [String], variable: String?, package: String, prefix: String) throws {
    guard DynamicLibrary.isSupported else {
      throw KernelError(
        .unsupported, "this statically linked `weir` cannot load \(files[0])",
        hint: "use the `weir` of `scripts/install` or of the wheel, and install the package \(package)")
    }
    var reasons: [String] = []
    for file in variable.flatMap({ SystemProcess.environment($0) }).map({ [$0] }) ?? files {
      do {
        self.library = try DynamicLibrary(file)
        self.prefix = prefix
        BrokenPipe.ignoreForSockets()
        return
      } catch  where !error.isShortage { reasons.append("\(error)") }
    }
    throw KernelError(
      .unsupported, "a library cannot be loaded: \(reasons[0])",
      hint: "install the package \(package)" + (variable.map { ", or set \($0) to the path of \(files[0])" } ?? ""))
  }

  /// - Precondition: `Function` is the C type of the function.
  package func callAsFunction<Function>(_ name: String) throws -> Function {
    guard let address = library.symbol(prefix + name) else {
      throw KernelError.unsupported("the system's library is too old: it lacks \(prefix)\(name)")
    }
    return unsafeBitCast(address, to: Function.self)
  }
}
