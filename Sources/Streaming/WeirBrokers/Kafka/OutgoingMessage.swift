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
    case value, key, opaque, flags, timestamp
    case headers = 10
  }

  /// The size of `rd_kafka_vu_t`: its type, and a union of 64 bytes.
  private static let fieldWords: Int = 9

  var byteCount: Int { headers.reduce(key.count + (payload?.count ?? 0)) { $0 + $1.name.utf8.count + $1.value.count } }

  /// Hands a copy to the library.
  /// - Parameter tag: comes back in the delivery report.
  /// - Returns: an error code.
  func send(by client: KafkaClient, tag: Int = 0) -> Int32 {
    let library: KafkaLibrary = client.library
    // Version 2.0.2 frees a list that it has built from single headers twice when it refuses the message. It takes over
    // a whole list only when it accepts the message.
    let list: KafkaLibrary.Handle = headers.isEmpty ? nil : library.newHeaders(headers.count)
    var code: Int32 = 0
    for (name, value) in headers where code == 0 {
      // An empty value needs a pointer too, or it would be null.
      code = library.addHeader(list, name, -1, value + [0], value.count)
    }
    if code == 0 { code = produce(by: client, tag: tag, headers: list) }
    if code != 0, list != nil { library.destroyHeaders(list) }
    return code
  }

  private func produce(by client: KafkaClient, tag: Int, headers list: KafkaLibrary.Handle) -> Int32 {
    // One buffer keeps all pointers valid. An empty value needs a pointer too, or it would be null.
    let bytes: [UInt8] = Array(topic.utf8) + [0] + key + (payload ?? [])
    return bytes.withUnsafeBytes { bytes in
      var address: Int = Int(bitPattern: bytes.baseAddress)
      var words: [Int] = []
      func add(_ field: Field, _ first: Int, _ second: Int = 0) {
        words += [field.rawValue, first, second, 0, 0, 0, 0, 0, 0]
      }
      func next(_ count: Int) -> Int { exchange(&address, with: address + count) }
      add(.topic, next(topic.utf8.count + 1))
      if !key.isEmpty { add(.key, next(key.count), key.count) }
      if let payload { add(.value, next(payload.count), payload.count) }
      if let list { add(.headers, Int(bitPattern: list)) }
      add(.partition, Int(partition))
      add(.timestamp, Int(time))
      add(.opaque, tag)
      // The flag `RD_KAFKA_MSG_F_COPY` makes the library copy the payload.
      add(.flags, 2)
      return client.library.code(consuming: client.library.produce(client.handle, words, words.count / Self.fieldWords))
    }
  }
}
