import WeirRuntime
import WeirTables

extension Session {
  /// A variable of the session, or an object that a session of the workspace has shared; nil when there is none.
  /// Setting it to nil removes the variable.
  ///
  /// Values are copied, also what tuples and dictionaries hold: columns are shared until one side writes (copy on
  /// write). Of a shared table Swift reads the rows of the moment; handed to a script, it is the shared table itself.
  /// Swift may also replace what a script has made a `const`.
  public subscript(variable: String) -> Value? {
    get {
      guard let value = context.globals.value(variable) ?? context.shared.value(variable) else { return nil }
      return Value(value.deepCopyIfPossible(), from: context)
    }
    set {
      guard let newValue else { return context.globals.remove(variable) }
      do {
        guard !newValue.hasNullInteger else { throw Value.nullInteger }
        context.globals.set(variable, try newValue.local(in: context).cell.deepCopyIfPossible())
      } catch {
        // A setter cannot throw. Without the variable, a script cannot use a wrong value.
        context.globals.remove(variable)
        context.notify("weir: `\(variable)` is not set: \(ScriptError(error, at: .none).text)")
      }
    }
  }

  /// The names of the variables with values, in the order of their first use.
  public var variables: [String] { context.globals.definedNames }
}
