import WeirAdmin
import WeirHost
import WeirLog
import WeirRuntime
import WeirStreams
import WeirTables

/// The user who has made a graph or a table, with the settings of that user's session.
struct GraphOwner {
  /// A random id of the graph or table.
  var id: String { header.id }
  var name: String { header.identity.name }
  /// Whether a client of a server has made it.
  let isRemote: Bool
  private let header: JobHeader
  private let bytes: [UInt8]

  init(of session: SessionContext) throws {
    var random: SeededRandom = session.site.host.entropy.makeRandom(for: "stream graph")
    let digits: [String] = (0..<8).map { _ in String(String(random.next() % 0x10000 + 0x10000, radix: 16).dropFirst()) }
    let id: String = digits[0] + digits[1...5].joined(separator: "-") + digits[6] + digits[7]
    let request: JobRequest = JobRequest(PortableCall(of: try Parcel(.void), as: session), description: "")
    try self.init(JobHeader.encode(id: id, request, at: session.site).bytes, isRemote: session.isRemote, FilePlace(id))
  }

  init(from decoder: inout ByteDecoder) throws {
    let place: FilePlace = decoder.next
    try self.init(try decoder.counted(), isRemote: try decoder.number(UInt8.self) != 0, place)
  }

  private init(_ bytes: [UInt8], isRemote: Bool, _ place: FilePlace) throws {
    self.bytes = bytes
    self.isRemote = isRemote
    header = try bytes.withUnsafeBytes { bytes in
      var decoder: ByteDecoder = ByteDecoder(bytes, at: place)
      return try JobHeader(&decoder)
    }
  }

  func encode(into encoder: inout ByteEncoder) {
    encoder.add(counted: bytes)
    encoder.add(UInt8(isRemote ? 1 : 0))
  }

  func isDeleted(at site: Site) -> Bool { header.isOwnerDeleted(at: site) }

  /// - Throws: `.value` if the owner's account is gone or locked, or if the site may not write.
  func requireActive(at site: Site) throws {
    if let reason = header.obstacle(at: site) { throw KernelError.value(reason) }
  }

  /// Makes sessions of the owner. They follow the rules for clients if the owner or `caller` is one.
  func sessions(beside caller: SessionContext) throws -> SessionFactory {
    let blank: SessionContext = SessionFactory(forClient: caller).makeSession(at: caller.site)
    _ = try header.request(calling: try Parcel(.void), as: blank)
    blank.isRemote = isRemote || caller.isRemote
    return SessionFactory(inheriting: blank)
  }
}

/// The file of a graph.
struct GraphRecord {
  /// The state that its owner has asked for.
  enum Wish: UInt8 { case running, stopped, destroyed }

  static let mark: FormatMark = "weirgrf4"
  /// Has nothing about a journal.
  private static let thirdMark: FormatMark = "weirgrf3"
  /// Has no `renames`.
  private static let secondMark: FormatMark = "weirgrf2"
  /// Has no `revision` and no `columnCounts`.
  private static let firstMark: FormatMark = "weirgrf1"

  var owner: GraphOwner
  var definition: GraphDefinition
  var settings: GraphSettings
  /// Local milliseconds.
  var created: Int
  var wish: Wish = .running
  /// Whether its last run has had checkpoints.
  var isSaved: Bool = false
  /// The subscriptions of its last run.
  var subscriptions: [GraphSubscription] = []
  /// Names the directory of its checkpoint. A changed graph gets the next one, so its record commits the change.
  var revision: Int = 0
  /// See `GraphPlan.readColumnCounts`.
  var columnCounts: [String: Int] = [:]
  var renames: StepRenames = StepRenames()
  /// False until a graph of a format before 11 has started again.
  var hasPositions: Bool = true
  /// For such a graph, the offsets of the next rows of its tables at that start, and whether it has had no checkpoints.
  var formerEnds: [String: Int] = [:]
  var hadNoCheckpoints: Bool = false
  /// Whether a sink of its last run was a function.
  var callsFunction: Bool = false
  /// See `GraphPlacement.obstacle`.
  var obstacle: String = ""
  /// Empty in the folder that has the graph. In that of a group, it is the alias of the node that has the graph. In
  /// that of a node, it names the group to or from which the graph is moving.
  var home: String = ""

  var name: String { definition.name }

  var bytes: [UInt8] {
    var encoder: ByteEncoder = ByteEncoder()
    owner.encode(into: &encoder)
    encoder.add(name)
    encoder.add(numbers: [
      created, Int(wish.rawValue), isSaved ? 1 : 0, revision, 0, renames.periods.count, hasPositions ? 1 : 0,
      hadNoCheckpoints ? 1 : 0, callsFunction ? 1 : 0, home.isEmpty ? 0 : 1,
    ])
    let keys: [String] = settings.given.keys.sorted()
    encoder.add(keys)
    encoder.add(numbers: keys.map { settings[$0] })
    encoder.add(subscriptions.map(\.table))
    encoder.add(subscriptions.map(\.action))
    encoder.add(numbers: subscriptions.map(\.firstOffset))
    let tables: [String] = columnCounts.keys.sorted()
    encoder.add(tables)
    encoder.add(numbers: tables.compactMap { columnCounts[$0] })
    for period in renames.periods {
      let steps: [String] = period.names.keys.sorted()
      encoder.add(Int64(period.end))
      encoder.add(steps)
      encoder.add(steps.compactMap { period.names[$0] })
    }
    for subscription in subscriptions { encoder.add(subscription.formerNames) }
    let ended: [String] = formerEnds.keys.sorted()
    encoder.add(ended)
    encoder.add(numbers: ended.compactMap { formerEnds[$0] })
    encoder.add(obstacle)
    if !home.isEmpty { encoder.add(home) }
    encoder.add(arguments: definition.variables)
    for step in definition.steps { encoder.add(step: step) }
    return encoder.bytes
  }

  static func read(_ path: String, on disk: any Disk) throws -> GraphRecord {
    try ManifestFile.read(path, kind: mark, orEarlier: firstMark, secondMark, thirdMark, on: disk) { decoder, _ in
      let owner: GraphOwner = try GraphOwner(from: &decoder)
      let name: String = try decoder.text()
      // Each later version has more numbers.
      let given: [Int] = try decoder.numbers()
      // The fifth one is unused.
      let numbers: [Int] = given + Array(repeating: 0, count: 7)
      guard (3...10).contains(given.count), let wish = UInt8(exactly: numbers[1]).flatMap(Wish.init(rawValue:)) else {
        throw decoder.next.newer("an unknown state of a stream graph")
      }
      var record: GraphRecord = GraphRecord(
        owner: owner, definition: GraphDefinition(name: name), settings: GraphSettings(), created: numbers[0],
        wish: wish, isSaved: numbers[2] != 0, revision: numbers[3], hasPositions: numbers[6] != 0,
        hadNoCheckpoints: numbers[7] != 0, callsFunction: numbers[8] != 0)
      for (key, value) in zip(try decoder.names(), try decoder.numbers()) { record.settings.given[key] = value }
      for (names, offset) in zip(zip(try decoder.names(), try decoder.names()), try decoder.numbers()) {
        record.subscriptions.append(GraphSubscription(table: names.0, action: names.1, firstOffset: offset))
      }
      if given.count > 3 {
        for (table, count) in zip(try decoder.names(), try decoder.numbers()) { record.columnCounts[table] = count }
      }
      while record.renames.periods.count < numbers[5] {
        var period: StepRenames.Period = (Int(try decoder.number(Int64.self)), [:])
        for (step, name) in zip(try decoder.names(), try decoder.names()) { period.names[step] = name }
        record.renames.periods.append(period)
      }
      if given.count > 6 {
        for index in record.subscriptions.indices { record.subscriptions[index].formerNames = try decoder.names() }
        for (table, end) in zip(try decoder.names(), try decoder.numbers()) { record.formerEnds[table] = end }
      }
      if given.count > 9 { record.obstacle = try decoder.text() }
      if numbers[9] != 0 { record.home = try decoder.text() }
      record.definition.variables = try decoder.arguments(in: path)
      while !decoder.isAtEnd {
        record.definition.steps.append(try decoder.step(after: record.definition.steps.count, in: path))
      }
      if given.count < 10, record.definition.steps.allSatisfy({ $0.table == nil || $0.method.isReplicated }) {
        record.obstacle = "an earlier release has stored it, and it was not submitted since"
      }
      return record
    }
  }
}

/// The file of a stream table: its owner, and the step that has created it, with the argument `table` for its columns.
struct GraphTableRecord {
  static let mark: FormatMark = "weirgtb1"

  let owner: GraphOwner
  let step: GraphStep

  var bytes: [UInt8] {
    var encoder: ByteEncoder = ByteEncoder()
    owner.encode(into: &encoder)
    encoder.add(step: step)
    return encoder.bytes
  }

  static func read(_ path: String, on disk: any Disk) throws -> GraphTableRecord {
    try ManifestFile.read(path, kind: mark, on: disk) { decoder in
      GraphTableRecord(owner: try GraphOwner(from: &decoder), step: try decoder.step(after: 0, in: path))
    }
  }
}

extension ByteEncoder {
  mutating func add(numbers: [Int]) {
    add(UInt64(numbers.count))
    for number in numbers { add(Int64(number)) }
  }

  fileprivate mutating func add(arguments: [GraphArgument]) {
    add(arguments.map(\.name))
    for argument in arguments { add(counted: argument.stored) }
  }

  fileprivate mutating func add(step: GraphStep) {
    add(step.method.name)
    add(step.name)
    add(Int64(step.number))
    add(numbers: step.inputs)
    add(arguments: step.arguments)
  }
}

extension ByteDecoder {
  mutating func numbers() throws -> [Int] {
    var numbers: [Int] = []
    for _ in 0..<(try count()) { numbers.append(Int(try number(Int64.self))) }
    return numbers
  }

  fileprivate mutating func arguments(in path: String) throws -> [GraphArgument] {
    var arguments: [GraphArgument] = []
    for name in try names() { arguments.append(GraphArgument(name, stored: try counted(), in: path)) }
    return arguments
  }

  fileprivate mutating func step(after count: Int, in path: String) throws -> GraphStep {
    guard let method = StepMethod.all[try text()] else { throw next.newer("an unknown step of a stream graph") }
    var step: GraphStep = GraphStep(method: method, name: try text(), number: Int(try number(Int64.self)))
    step.inputs = try numbers()
    guard step.inputs.allSatisfy((0..<count).contains) else { throw next.damaged("a step has an unknown input") }
    step.arguments = try arguments(in: path)
    return step
  }
}
