/// A function that may be kept in a `Mutex` or another generic container.
///
///     let observer = Mutex<Callback<String, Void>?>(nil)
///     observer.withLock { $0 = Callback { name in print(name) } }
///     observer.withLock { $0 }?("ann")
///
/// A bare function must not be kept there. Swift converts it for each `inout` access and converts it back, so each
/// access wraps the stored function in two more thunks. Its calls become slower, until one overflows the stack.
package struct Callback<Argument, Value>: Sendable {
  private let body: @Sendable (Argument) -> Value

  package init(_ body: @escaping @Sendable (Argument) -> Value) { self.body = body }

  package func callAsFunction(_ argument: Argument) -> Value { body(argument) }
  package func callAsFunction() -> Value where Argument == Void { body(()) }
}
