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
///
/// Most keys have one listener. It stands in the list itself, which saves an event two reads of distant memory.
struct ListenerList: RandomAccessCollection {
  private var head: Listener?
  private var tail: [Listener] = []
  private var endedCount = 0

  var startIndex: Int { 0 }
  var endIndex: Int { head == nil ? 0 : 1 + tail.count }

  subscript(index: Int) -> Listener {
    if index == 0, let head { return head }
    return tail[index - 1]
  }

  fileprivate mutating func append(_ listener: Listener) {
    if head == nil { head = listener } else { tail.append(listener) }
  }

  fileprivate mutating func noteEnd() {
    endedCount += 1
    if endedCount * 2 > count { replace(with: filter(\.isActive)) }
  }

  fileprivate mutating func merge(_ other: ListenerList) {
    guard other.head != nil else { return }
    guard head != nil else { return self = other }
    replace(with: (Array(self) + other).sorted { $0.number < $1.number })
  }

  private mutating func replace(with listeners: [Listener]) {
    (head, tail, endedCount) = (listeners.first, Array(listeners.dropFirst()), 0)
  }
}

/// The listeners of a sub-engine by event type and by `field = constant`, so that an event meets only those that may
/// match it.
final class ListenerIndex {
  enum Place {
    case anyType
    case type(TypeLists)
    case key(FieldLists, FieldKey)
  }

  final class FieldLists {
    fileprivate let name: String
    fileprivate var lists: [FieldKey: ListenerList] = [:]

    fileprivate init(_ name: String) { self.name = name }
  }

  final class TypeLists {
    fileprivate var plain = ListenerList()
    fileprivate var fields: [FieldLists] = []
  }

  private var ofAnyType = ListenerList()
  /// By the numbers of the types.
  private var types: [TypeLists] = []
  private var addedCount = 0

  /// The number for the next listener.
  func nextNumber() -> Int {
    addedCount += 1
    return addedCount
  }

  /// - Parameter typeNumber: nil for events of any type.
  func add(_ listener: Listener, typeNumber: Int?, key: (field: String, value: FieldKey)?) {
    let place = typeNumber.map { self.place(ofType: $0, key) } ?? .anyType
    changeList(at: place) { $0.append(listener) }
    listener.place = place
  }

  private func place(ofType number: Int, _ key: (field: String, value: FieldKey)?) -> Place {
    while types.count <= number { types.append(TypeLists()) }
    let type = types[number]
    guard let key else { return .type(type) }
    let known = type.fields.first { $0.name == key.field }
    let field = known ?? FieldLists(key.field)
    if known == nil { type.fields.append(field) }
    return .key(field, key.value)
  }

  /// - Precondition: the listener has ended.
  func remove(_ listener: Listener) {
    precondition(!listener.isActive, "an active listener is removed")
    guard let place = listener.place else { return }
    listener.place = nil
    changeList(at: place) { $0.noteEnd() }
  }

  private func changeList(at place: Place, _ change: (inout ListenerList) -> Void) {
    switch place {
    case .anyType: change(&ofAnyType)
    case .type(let type): change(&type.plain)
    case .key(let field, let key):
      var list = field.lists.removeValue(forKey: key) ?? ListenerList()
      change(&list)
      if !list.isEmpty { field.lists[key] = list }
    }
  }

  /// The listeners whose type and key fit the event, in the order of their addition. Some may have ended.
  func candidates(for event: QueuedEvent) -> ListenerList {
    var found = ofAnyType
    guard event.typeNumber < types.count else { return found }
    let type = types[event.typeNumber]
    found.merge(type.plain)
    for field in type.fields {
      guard let index = event.instance.classObject.index(ofAttribute: field.name),
        let key = FieldKey(event.instance.field(at: index)), let list = field.lists[key]
      else { continue }
      found.merge(list)
    }
    return found
  }
}
