import WeirHost

/// The events to come, the earliest first; those of one moment in the order in which they were added.
package struct EventQueue<Kind> {
  package struct Event: MinHeapElement {
    package let time: Int64
    let order: Int
    package let kind: Kind

    package func precedes(_ other: Event) -> Bool { (time, order) < (other.time, other.order) }
  }

  private var heap = MinHeap<Event>()
  private var order = 0

  package init() {}

  package var nextTime: Int64? { heap.first?.time }

  package mutating func add(_ kind: Kind, at time: Int64) {
    order += 1
    heap.insert(Event(time: time, order: order, kind: kind))
  }

  package mutating func next() -> Event? { heap.popFirst() }
}
