import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// The dictionary of `kafka::getMetadata`. Its structs have the layouts of `rd_kafka_metadata_t` and
/// `rd_kafka_group_list`.
enum KafkaMetadata {
  private typealias Text = UnsafePointer<CChar>?

  private struct Broker {
    let id: Int32
    let host: Text
    let port: Int32
  }

  private struct Partition {
    let id, error, leader, replicaCount: Int32
    let replicas: UnsafePointer<Int32>?
    let inSync: (count: Int32, replicas: UnsafePointer<Int32>?)
  }

  private struct Topic {
    let name: Text
    let partitionCount: Int32
    let partitions: UnsafePointer<Partition>?
    let error: Int32
  }

  private struct Cluster {
    let brokerCount: Int32
    let brokers: UnsafePointer<Broker>?
    let topicCount: Int32
    let topics: UnsafePointer<Topic>?
  }

  private struct Member {
    let id, clientID, clientHost: Text
    let metadata: (bytes: UnsafeRawPointer?, count: Int32)
    let assignment: UnsafePointer<UInt8>?
    let assignmentCount: Int32
  }

  private struct Group {
    let broker: Broker
    let name: Text
    let error: Int32
    let state, protocolType, protocolName: Text
    let members: UnsafePointer<Member>?
    let memberCount: Int32
  }

  private static func string(_ text: Text) -> String { text.map { String(cString: $0) } ?? "" }
  private static func dictionary() throws -> DictionaryObject {
    try DictionaryObject(keyType: .string, valueType: .any)
  }

  /// - Parameter topic: nil only asks whether a broker answers, and gives 0.
  static func partitionCount(of topic: String?, by client: KafkaClient) throws -> Int32 {
    var raw: UnsafeRawPointer?
    let handle: KafkaLibrary.Handle = try topic.flatMap(client.topic)
    try client.check(client.library.metadata(client.handle, 0, handle, &raw, KafkaClient.queryMilliseconds))
    defer { if let raw { client.library.destroyMetadata(raw) } }
    guard topic != nil, let cluster = raw?.load(as: Cluster.self), cluster.topicCount > 0,
      let found = cluster.topics?.pointee
    else { return 0 }
    try client.library.check(found.error)
    return found.partitionCount
  }

  static func read(by client: KafkaClient) throws -> EmbeddedValue {
    let library: KafkaLibrary = client.library
    var raw: UnsafeRawPointer?
    try client.check(library.metadata(client.handle, 1, nil, &raw, KafkaClient.requestMilliseconds))
    guard let raw else { throw KernelError(.io, "the brokers have sent no metadata") }
    defer { library.destroyMetadata(raw) }
    let (cluster, result, topics) = (raw.load(as: Cluster.self), try dictionary(), try dictionary())
    var brokers = StatusColumns(Array(UnsafeBufferPointer(start: cluster.brokers, count: Int(cluster.brokerCount))))
    try brokers.number("id", .int) { Int($0.id) }
    try brokers.text("host") { string($0.host) }
    try brokers.number("port", .int) { Int($0.port) }
    for topic in UnsafeBufferPointer(start: cluster.topics, count: Int(cluster.topicCount)) {
      var columns = StatusColumns(Array(UnsafeBufferPointer(start: topic.partitions, count: Int(topic.partitionCount))))
      try columns.number("id") { Int($0.id) }
      try columns.text("error") { library.text(of: $0.error) }
      try columns.number("leader", .int) { Int($0.leader) }
      var offsets: [Int] = [0]
      let replicas: Vector = try Vector.empty(.int)
      for partition in columns.rows {
        for id in UnsafeBufferPointer(start: partition.replicas, count: Int(partition.replicaCount)) {
          try replicas.append(.int(id))
        }
        offsets.append(replicas.count)
      }
      let rows: TableSnapshot = try columns.table().snapshot
      let table: Table = try Table(
        names: rows.names + ["replicas"], columns: rows.columns + [ArrayVector(offsets: offsets, values: replicas)])
      try topics.set(.string(string(topic.name)), .table(table))
    }
    try result.set(.string("brokers"), .table(try brokers.table()))
    try result.set(.string("consumerGroup"), .dictionary(try groups(of: client)))
    try result.set(.string("topics"), .dictionary(topics))
    return EmbeddedValue(.dictionary(result))
  }

  private static func groups(of client: KafkaClient) throws -> DictionaryObject {
    let (library, result): (KafkaLibrary, DictionaryObject) = (client.library, try dictionary())
    var raw: UnsafeRawPointer?
    let code: Int32 = library.groups(client.handle, nil, &raw, KafkaClient.requestMilliseconds)
    defer { if let raw { library.destroyGroups(raw) } }
    // Some brokers do not list groups.
    if code != KafkaLibrary.Code.unsupportedFeature { try library.check(code) }
    guard let list = raw?.load(as: (start: UnsafePointer<Group>?, count: Int32).self) else { return result }
    for group in UnsafeBufferPointer(start: list.start, count: Int(list.count)) {
      let (entries, members): (DictionaryObject, DictionaryObject) = (try dictionary(), try dictionary())
      try entries.set(.string("state"), .string(string(group.state)))
      try entries.set(.string("protocolType"), .string(string(group.protocolType)))
      try entries.set(.string("protocol"), .string(string(group.protocolName)))
      try entries.set(.string("error"), .string(library.text(of: group.error)))
      for member in UnsafeBufferPointer(start: group.members, count: Int(group.memberCount)) {
        try members.set(.string(string(member.id)), .dictionary(try description(of: member)))
      }
      try entries.set(.string("members"), .dictionary(members))
      try result.set(.string(string(group.name)), .dictionary(entries))
    }
    return result
  }

  /// The library passes on the assignment as bytes: a version, and an array of topics with arrays of partitions.
  private static func description(of member: Member) throws -> DictionaryObject {
    let result: DictionaryObject = try dictionary()
    try result.set(.string("clientID"), .string(string(member.clientID)))
    try result.set(.string("clientHost"), .string(string(member.clientHost)))
    var rest: Slice<TextBytes> = TextBytes(start: member.assignment, count: Int(max(0, member.assignmentCount)))[...]
    func take(_ count: Int) -> Slice<TextBytes> {
      defer { rest = rest.dropFirst(count) }
      return rest.prefix(count)
    }
    func number(_ width: Int) -> Int { take(width).reduce(0) { $0 << 8 | Int($1) } }
    try result.set(.string("memberAssignmentVersion"), .long(number(2)))
    var entries: [PartitionOffset] = []
    for _ in 0..<min(number(4), rest.count) {
      let topic: String = String(decoding: take(number(2)), as: UTF8.self)
      for _ in 0..<min(number(4), rest.count / 4) {
        entries.append(PartitionOffset(key: TopicPartition(topic: topic, partition: Int32(clamping: number(4)))))
      }
    }
    try result.set(.string("partitions"), .table(try table(of: entries)))
    return result
  }

  /// A table with the columns `topic`, `partition` and `offset`.
  static func table(of entries: [PartitionOffset]) throws -> Table {
    var columns = StatusColumns(entries)
    try columns.text("topic") { $0.key.topic }
    try columns.number("partition", .int) { Int($0.key.partition) }
    try columns.number("offset") { Int($0.offset) }
    return try columns.table()
  }
}
