import WeirRuntime
import WeirTables

/// A value that a field is compared with. Only types whose `==` is exact have keys.
enum FieldKey: Hashable {
  case integer(Int64)
  case text(ByteKey)

  init?(_ value: borrowing Cell) {
    if let text = value.stringValue {
      self = .text(ByteKey(text))
    } else if !value.isHeap, value.elementType.category == .integral || value.elementType.isTemporal {
      self = .integer(value.rawInteger)
    } else {
      return nil
    }
  }
}

/// Listeners in the order of their addition. Ended ones are removed when they are half of the list.
final class ListenerList {
  @exclusivity(unchecked) fileprivate(set) var listeners: [Listener] = []
  @exclusivity(unchecked) fileprivate var endedCount = 0
  /// The entry of the index that has this list; nil for a list of listeners without a key.
  fileprivate let entry: (field: ListenerIndex.FieldLists, key: FieldKey)?

  fileprivate init(entry: (field: ListenerIndex.FieldLists, key: FieldKey)? = nil) { self.entry = entry }
}

/// The listeners of a sub-engine by event type and by `field = constant`, so that an event meets only those that may
/// match it.
final class ListenerIndex {
  fileprivate final class FieldLists {
    let name: String
    @exclusivity(unchecked) var lists: [FieldKey: ListenerList] = [:]

    init(_ name: String) { self.name = name }
  }

  private final class TypeLists {
    let plain = ListenerList()
    @exclusivity(unchecked) var fields: [FieldLists] = []
  }

  private let ofAnyType = ListenerList()
  /// By the numbers of the types.
  @exclusivity(unchecked) private var types: [TypeLists] = []
  @exclusivity(unchecked) private var addedCount = 0

  /// The number for the next listener.
  func nextNumber() -> Int {
    addedCount += 1
    return addedCount
  }

  /// - Parameter typeNumber: nil for events of any type.
  func add(_ listener: Listener, typeNumber: Int?, key: (field: String, value: FieldKey)?) {
    let list = typeNumber.map { self.list(ofType: $0, key) } ?? ofAnyType
    list.listeners.append(listener)
    listener.list = list
  }

  private func list(ofType number: Int, _ key: (field: String, value: FieldKey)?) -> ListenerList {
    while types.count <= number { types.append(TypeLists()) }
    let type = types[number]
    guard let key else { return type.plain }
    let known = type.fields.first { $0.name == key.field }
    let field = known ?? FieldLists(key.field)
    if known == nil { type.fields.append(field) }
    if let list = field.lists[key.value] { return list }
    let list = ListenerList(entry: (field, key.value))
    field.lists[key.value] = list
    return list
  }

  /// - Precondition: the listener has ended.
  func remove(_ listener: Listener) {
    precondition(!listener.isActive, "an active listener is removed")
    guard let list = listener.list else { return }
    listener.list = nil
    list.endedCount += 1
    guard list.endedCount * 2 > list.listeners.count else { return }
    list.listeners.removeAll { !$0.isActive }
    list.endedCount = 0
    if list.listeners.isEmpty, let entry = list.entry { entry.field.lists[entry.key] = nil }
  }

  /// The listeners whose type and key fit the event, in the order of their addition. Some may have ended.
  func candidates(for event: QueuedEvent) -> [Listener] {
    var found = ofAnyType.listeners
    guard event.typeNumber < types.count else { return found }
    let type = types[event.typeNumber]
    ListenerIndex.merge(type.plain.listeners, into: &found)
    for field in type.fields {
      guard let index = event.instance.classObject.index(ofAttribute: field.name),
        let key = FieldKey(event.instance.field(at: index)), let list = field.lists[key]
      else { continue }
      ListenerIndex.merge(list.listeners, into: &found)
    }
    return found
  }

  private static func merge(_ listeners: [Listener], into found: inout [Listener]) {
    guard !listeners.isEmpty else { return }
    guard !found.isEmpty else { return found = listeners }
    found += listeners
    found.sort { $0.number < $1.number }
  }
}
