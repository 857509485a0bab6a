import WeirTables

/// A message for `rd_kafka_produceva`.
struct OutgoingMessage {
  let topic: String
  /// -1 for the one that the key gives.
  let partition: Int32
  let key: [UInt8]
  /// Nil for a tombstone.
  var payload: [UInt8]?
  var headers: [(name: String, value: [UInt8])] = []
  /// Milliseconds since 1970 in UTC; 0 for the present time.
  var time: Int64 = 0

  /// The values of `rd_kafka_vtype_t`.
  private enum Field: Int {
    case topic = 1
    case partition = 3
    case value, key, opaque, flags, timestamp, header
  }

  /// The size of `rd_kafka_vu_t`: its type, and a union of 64 bytes.
  private static let fieldWords: Int = 9

  var byteCount: Int { headers.reduce(key.count + (payload?.count ?? 0)) { $0 + $1.name.utf8.count + $1.value.count } }

  /// Hands a copy to the library.
  /// - Parameter tag: comes back in the delivery report.
  /// - Returns: an error code.
  func send(by client: KafkaClient, tag: Int = 0) -> Int32 {
    // One buffer keeps all pointers valid. An empty value needs a pointer too, or it would be null.
    var bytes: [UInt8] = Array(topic.utf8) + [0] + key + (payload ?? [])
    for (name, value) in headers { bytes += name.utf8 + [0] + value }
    return bytes.withUnsafeBytes { bytes in
      var address: Int = Int(bitPattern: bytes.baseAddress)
      var words: [Int] = []
      func add(_ field: Field, _ first: Int, _ second: Int = 0, _ third: Int = 0) {
        words += [field.rawValue, first, second, third, 0, 0, 0, 0, 0]
      }
      func next(_ count: Int) -> Int { exchange(&address, with: address + count) }
      add(.topic, next(topic.utf8.count + 1))
      if !key.isEmpty { add(.key, next(key.count), key.count) }
      if let payload { add(.value, next(payload.count), payload.count) }
      for (name, value) in headers { add(.header, next(name.utf8.count + 1), next(value.count), value.count) }
      add(.partition, Int(partition))
      add(.timestamp, Int(time))
      add(.opaque, tag)
      // The flag `RD_KAFKA_MSG_F_COPY` makes the library copy the payload.
      add(.flags, 2)
      return client.library.code(consuming: client.library.produce(client.handle, words, words.count / Self.fieldWords))
    }
  }
}
