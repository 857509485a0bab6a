/// An optional value on the heap. Its owner is then copied with one reference for it, and not field by field: for the
/// large statements, the compiler would spend much of its time on that code.
@propertyWrapper
package enum Indirect<Value: Sendable>: Sendable {
  case none
  indirect case some(Value)

  package init(wrappedValue: Value?) { self = wrappedValue.map(Self.some) ?? .none }

  package var wrappedValue: Value? {
    get { if case .some(let value) = self { value } else { nil } }
    set { self = Self(wrappedValue: newValue) }
  }
}
