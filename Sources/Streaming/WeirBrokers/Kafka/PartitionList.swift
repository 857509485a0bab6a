struct TopicPartition: Hashable, Sendable, CustomStringConvertible {
  let topic: String
  let partition: Int32

  var description: String { "partition \(partition) of '\(topic)'" }
}

/// A partition with an offset, which is a place in its log or one of the negative constants.
struct PartitionOffset: Sendable {
  static let end: Int64 = -1
  static let beginning: Int64 = -2
  /// The committed offset of the group.
  static let stored: Int64 = -1000
  static let invalid: Int64 = -1001

  let key: TopicPartition
  var offset: Int64 = PartitionOffset.invalid
  /// The text that a commit stores with the offset.
  var metadata: String = ""

  /// Whether the offset holds, whatever the group has committed.
  var isChosen: Bool { offset != Self.invalid && offset != Self.stored }
}

// The lists of the type `rd_kafka_topic_partition_list_t`.
extension KafkaLibrary {
  /// `rd_kafka_topic_partition_t`
  private struct Element {
    let topic: Text
    let partition: Int32
    var offset: Int64
    var metadata: (bytes: UnsafeMutableRawPointer?, count: Int, opaque: Raw?)
    let error: Int32
    let reserved: Raw?
  }

  private struct List {
    let count: Int32
    let capacity: Int32
    let elements: UnsafePointer<Element>?
  }

  private func elements(of list: Handle) -> UnsafeBufferPointer<Element> {
    let list: List? = UnsafePointer<List>(list)?.pointee
    return UnsafeBufferPointer(start: list?.elements, count: Int(list?.count ?? 0))
  }

  func entries(of list: Handle) -> [PartitionOffset] {
    elements(of: list).map { element in
      let bytes = UnsafeRawBufferPointer(
        start: element.metadata.bytes, count: element.metadata.bytes == nil ? 0 : element.metadata.count)
      return PartitionOffset(
        key: TopicPartition(topic: String(cString: element.topic), partition: element.partition),
        offset: element.offset, metadata: String(decoding: bytes, as: UTF8.self))
    }
  }

  /// Calls a function of the library with a list.
  /// - Returns: the error of the call or else of the first partition that has one, and the list after the call.
  @discardableResult @inline(never)
  func withList(_ entries: [PartitionOffset], _ call: (Handle) -> Int32) -> (code: Int32, entries: [PartitionOffset]) {
    let list: Handle = newList(Int32(clamping: entries.count))
    defer { destroyList(list) }
    var lent: [(element: UnsafeMutablePointer<Element>, bytes: UnsafeMutableRawBufferPointer)] = []
    // The library would free the metadata with its own allocator.
    defer {
      for (element, bytes) in lent {
        if element.pointee.metadata.bytes == bytes.baseAddress { element.pointee.metadata = (nil, 0, nil) }
        bytes.deallocate()
      }
    }
    for entry in entries {
      let element = addToList(list, entry.key.topic, entry.key.partition).assumingMemoryBound(to: Element.self)
      element.pointee.offset = entry.offset
      guard !entry.metadata.isEmpty else { continue }
      let bytes = UnsafeMutableRawBufferPointer.allocate(byteCount: entry.metadata.utf8.count, alignment: 1)
      bytes.copyBytes(from: entry.metadata.utf8)
      element.pointee.metadata = (bytes.baseAddress, bytes.count, nil)
      lent.append((element, bytes))
    }
    let code: Int32 = call(list)
    return (code != 0 ? code : elements(of: list).first { $0.error != 0 }?.error ?? 0, self.entries(of: list))
  }

  func isCooperative(_ consumer: Handle) -> Bool {
    rebalanceProtocol(consumer).map { String(cString: $0) } == "COOPERATIVE"
  }

  /// Replaces the assignment; under the cooperative protocol it adds to it.
  func take(_ entries: [PartitionOffset], for consumer: Handle) -> Int32 {
    withList(entries) { isCooperative(consumer) ? code(consuming: addAssignment(consumer, $0)) : assign(consumer, $0) }
      .code
  }

  /// Clears the assignment; under the cooperative protocol it removes only these partitions.
  func giveUp(_ entries: [PartitionOffset], for consumer: Handle) -> Int32 {
    guard isCooperative(consumer) else { return assign(consumer, nil) }
    return withList(entries) { code(consuming: removeAssignment(consumer, $0)) }.code
  }
}
