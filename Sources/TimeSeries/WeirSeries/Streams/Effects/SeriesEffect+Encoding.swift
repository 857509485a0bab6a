import WeirLog
import WeirStorage
import WeirTables

// The bytes of effects in a journal of format 3 or later. The numbers of the kinds are a part of the format.
extension SeriesEffect: SavedState {
  private enum Kind: UInt8 {
    case createDatabase = 1, setSyncDelay, dropDatabase, createTable, createChildren, dropTable, alter, setTags
    case insert, delete, setView, addStream, stream, wake, setRetention, addTopic, dropTopic, addSegments
    case setOptions
    /// Since format 6.
    case lifetimes = 32
    /// Since format 11.
    case positions = 40
    /// Since format 12.
    case inactiveLifetimes = 48
  }

  func save(_ encoder: inout ByteEncoder) {
    func begin(_ kind: Kind, _ names: String...) {
      encoder.add(kind.rawValue)
      for name in names { encoder.add(name) }
    }
    switch self {
    case .createDatabase(let name, let precision, let delay):
      begin(.createDatabase, name, precision.rawValue)
      encoder.add(word: delay)
    case .setSyncDelay(let name, let delay):
      begin(.setSyncDelay, name)
      encoder.add(word: delay)
    case .setRetention(let name, let retention):
      begin(.setRetention, name)
      retention.save(&encoder)
    case .dropDatabase(let name): begin(.dropDatabase, name)
    case .createTable(let path, let columns, let tags, let hasSecondKey):
      begin(.createTable, path.database, path.name)
      encoder.add(columns)
      encoder.add(isTrue: tags != nil)
      if let tags { encoder.add(tags) }
      encoder.add(isTrue: hasSecondKey)
    case .createChildren(let path, let children):
      begin(.createChildren, path.database, path.name)
      encoder.add(children)
    case .dropTable(let path): begin(.dropTable, path.database, path.name)
    case .alter(let path, let change):
      begin(.alter, path.database, path.name)
      change.save(&encoder)
    case .setOptions(let path, let options):
      begin(.setOptions, path.database, path.name)
      options.save(&encoder)
    case .lifetimes(let change):
      if case .inactive = change { begin(.inactiveLifetimes) } else { begin(.lifetimes) }
      change.save(&encoder)
    case .setTags(let path, let values):
      begin(.setTags, path.database, path.name)
      encoder.add(scalars: values)
    case .insert(let rows):
      begin(.insert)
      rows.encode(into: &encoder)
    case .addSegments(let path, let summaries, let lastTimes):
      begin(.addSegments, path.database, path.name)
      encoder.add(summaries)
      encoder.add(words: lastTimes)
    case .delete(let path, let ranges):
      begin(.delete, path.database, path.name)
      encoder.add(ranges)
    case .setView(let path, let definition):
      begin(.setView, path.database, path.name)
      encoder.add(isTrue: definition != nil)
      definition?.save(&encoder)
    case .addStream(let definition):
      begin(.addStream)
      definition.save(&encoder)
    case .stream(let number, let command):
      begin(.stream)
      encoder.add(UInt64(number))
      command.save(&encoder)
    case .addTopic(let topic):
      begin(.addTopic)
      topic.save(&encoder)
    case .dropTopic(let name): begin(.dropTopic, name)
    case .wake: begin(.wake)
    case .positions(let positions):
      begin(.positions)
      positions.encode(into: &encoder)
    }
  }

  init(saved decoder: inout ByteDecoder) throws {
    func path() throws -> SeriesPath { SeriesPath(try decoder.text(), try decoder.text()) }
    let place = decoder.next
    switch Kind(rawValue: try decoder.number()) {
    case .createDatabase:
      let name = try decoder.text()
      guard let precision = TimePrecision(rawValue: try decoder.text()) else { throw place.damaged("no precision") }
      self = .createDatabase(name, precision, syncDelay: try decoder.word())
    case .setSyncDelay: self = .setSyncDelay(database: try decoder.text(), try decoder.word())
    case .setRetention: self = .setRetention(database: try decoder.text(), try Retention(saved: &decoder))
    case .dropDatabase: self = .dropDatabase(try decoder.text())
    case .createTable:
      let (path, columns) = (try path(), try decoder.states(SeriesColumn.self))
      let tags = try decoder.truth() ? decoder.states(SeriesColumn.self) : nil
      self = .createTable(path, columns: columns, tags: tags, hasSecondKey: try decoder.truth())
    case .createChildren: self = .createChildren(try path(), try decoder.states())
    case .dropTable: self = .dropTable(try path())
    case .alter: self = .alter(try path(), try SchemaChange(saved: &decoder))
    case .setTags: self = .setTags(try path(), try decoder.scalars())
    case .setOptions: self = .setOptions(try path(), try TableOptions(saved: &decoder))
    case .lifetimes, .inactiveLifetimes: self = .lifetimes(try LifetimeChange(saved: &decoder))
    case .insert: self = .insert(try JournalRows(&decoder))
    case .addSegments: self = .addSegments(try path(), try decoder.states(), lastTimes: try decoder.words())
    case .delete: self = .delete(try path(), try decoder.states())
    case .setView: self = .setView(try path(), try decoder.truth() ? JournalStatement(saved: &decoder) : nil)
    case .addStream: self = .addStream(try StreamDefinition(saved: &decoder))
    case .stream: self = .stream(try decoder.count(), try StreamCommand(saved: &decoder))
    case .addTopic: self = .addTopic(try SeriesTopic(saved: &decoder))
    case .dropTopic: self = .dropTopic(try decoder.text())
    case .wake: self = .wake
    case .positions: self = .positions(try WritePositions(from: &decoder))
    case nil: throw place.damaged("there is no such effect")
    }
  }
}

extension SeriesTopic: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    encoder.add(name)
    encoder.add(database)
    definition.save(&encoder)
  }

  init(saved decoder: inout ByteDecoder) throws {
    self.init(name: try decoder.text(), database: try decoder.text(), definition: try JournalStatement(saved: &decoder))
  }
}

extension Retention: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    encoder.add(word: keepMilliseconds)
    encoder.add(spanMilliseconds)
  }

  init(saved decoder: inout ByteDecoder) throws {
    self.init(keepMilliseconds: try decoder.word(), spanMilliseconds: try decoder.number())
  }
}

extension SchemaChange: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    encoder.add(operation.rawValue)
    encoder.add(isTrue: isTag)
    encoder.add(UInt64(index))
    column.save(&encoder)
  }

  init(saved decoder: inout ByteDecoder) throws {
    let place = decoder.next
    guard let operation = Operation(rawValue: try decoder.number()) else {
      throw place.damaged("there is no such change of a table")
    }
    self.init(
      operation: operation, isTag: try decoder.truth(), index: try decoder.count(),
      column: try SeriesColumn(saved: &decoder))
  }
}

extension KeyRange: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    encoder.add(UInt32(table))
    for key in [first, last] {
      encoder.add(key.time)
      encoder.add(key.second)
    }
  }

  init(saved decoder: inout ByteDecoder) throws {
    func key() throws -> RowKey { RowKey(time: try decoder.number(), second: try decoder.scalar()) }
    let place = decoder.next
    self.init(table: Int(try decoder.number(UInt32.self)), first: try key(), last: try key())
    guard first.time <= last.time else { throw place.damaged("a range of keys ends before it begins") }
  }
}

extension StreamCommand: SavedState {
  private enum Kind: UInt8 {
    case drop = 1, pause, resume, recalculate, published, format5Checkpoint, suspend, claim
    case checkpoint, target, withhold, release, openTicks, renewRowRules
  }

  func save(_ encoder: inout ByteEncoder) {
    switch self {
    case .drop: encoder.add(Kind.drop.rawValue)
    case .pause: encoder.add(Kind.pause.rawValue)
    case .resume(let ignoresUntreated):
      encoder.add(Kind.resume.rawValue)
      encoder.add(isTrue: ignoresUntreated)
    case .recalculate(let ticks):
      encoder.add(Kind.recalculate.rawValue)
      encoder.add(ticks: ticks)
    case .published: encoder.add(Kind.published.rawValue)
    case .checkpoint(let state, let format):
      encoder.add((JournalLayout(format: format).lacksStreamHistory ? Kind.format5Checkpoint : .checkpoint).rawValue)
      encoder.add(counted: state)
    case .target(let isOwned, let loss):
      encoder.add(Kind.target.rawValue)
      encoder.add(isTrue: isOwned)
      encoder.add(loss ?? "")
    case .withhold(let step):
      encoder.add(Kind.withhold.rawValue)
      encoder.add(step)
    case .release: encoder.add(Kind.release.rawValue)
    case .renewRowRules(let pairs):
      encoder.add(Kind.renewRowRules.rawValue)
      encoder.add(words: pairs)
    case .suspend(let reason, let unwrittenFrom):
      encoder.add(Kind.suspend.rawValue)
      encoder.add(reason)
      encoder.add(unwrittenFrom)
    case .openTicks(let ticks):
      encoder.add(Kind.openTicks.rawValue)
      encoder.add(words: ticks.sorted { $0.key < $1.key }.flatMap { [$0.key, $0.value] })
    case .claim(let owners):
      encoder.add(Kind.claim.rawValue)
      encoder.add(UInt64(owners.count))
      for (name, number) in owners.sorted(by: { $0.key < $1.key }) {
        encoder.add(name)
        encoder.add(number)
      }
    }
  }

  init(saved decoder: inout ByteDecoder) throws {
    let place = decoder.next
    switch Kind(rawValue: try decoder.number()) {
    case .drop: self = .drop
    case .pause: self = .pause
    case .resume: self = .resume(ignoresUntreated: try decoder.truth())
    case .recalculate: self = .recalculate(try decoder.ticks())
    case .published: self = .published
    case .format5Checkpoint: self = .checkpoint(try decoder.countedBytes(), format: 5)
    case .checkpoint: self = .checkpoint(try decoder.countedBytes(), format: 6)
    case .target:
      let (isOwned, loss) = (try decoder.truth(), try decoder.text())
      self = .target(isOwned: isOwned, loss: loss.isEmpty ? nil : loss)
    case .withhold: self = .withhold(try decoder.states())
    case .release: self = .release
    case .renewRowRules: self = .renewRowRules(try decoder.words())
    case .suspend: self = .suspend(try decoder.text(), unwrittenFrom: try decoder.number())
    case .openTicks: self = .openTicks(try decoder.records(width: 2).reduce(into: [:]) { $0[$1[0]] = $1[1] })
    case .claim:
      var owners: [String: Int64] = [:]
      for _ in 0..<(try decoder.count()) {
        let name = try decoder.text()
        owners[name] = try decoder.number(Int64.self)
      }
      self = .claim(owners)
    case nil: throw place.damaged("there is no such change of a stream")
    }
  }
}

extension StreamStep: SavedState {
  private enum Kind: UInt8 {
    case input = 1, history, wake, output, recalculate, otherTags, missingRows
    case move, retag, drop, pause, relink, release, tableTicks
  }

  func save(_ encoder: inout ByteEncoder) {
    func begin(_ kind: Kind) {
      encoder.add(kind.rawValue)
      encoder.add(now)
    }
    switch work {
    case .input(let input):
      begin(input.isMove ? .move : .input)
      input.save(&encoder)
    case .history(let rows):
      begin(.history)
      rows.save(&encoder)
    case .wake: begin(.wake)
    case .output: begin(.output)
    case .recalculate(let ticks):
      begin(.recalculate)
      encoder.add(ticks: ticks)
    case .otherTags: begin(.otherTags)
    case .missingRows: begin(.missingRows)
    case .retag(let table, let tags):
      begin(.retag)
      table.save(&encoder)
      encoder.add(scalars: tags)
    case .drop(let tables):
      begin(.drop)
      encoder.add(tables)
    case .release(let tables):
      begin(.release)
      encoder.add(tables)
    case .relink(let table, let rows):
      begin(.relink)
      table.save(&encoder)
      rows.save(&encoder)
    case .pause: begin(.pause)
    case .tableTicks(let pairs):
      begin(.tableTicks)
      encoder.add(words: pairs)
    }
  }

  init(saved decoder: inout ByteDecoder) throws {
    let place = decoder.next
    let (kind, now) = (Kind(rawValue: try decoder.number()), try decoder.number(Int64.self))
    switch kind {
    case .input, .move:
      var input = try StreamInput(saved: &decoder)
      input.isMove = kind == .move
      self.init(.input(input), now: now)
    case .retag: self.init(.retag(try TableState(saved: &decoder), try decoder.scalars()), now: now)
    case .drop: self.init(.drop(try decoder.states()), now: now)
    case .release: self.init(.release(try decoder.states()), now: now)
    case .relink: self.init(.relink(try TableState(saved: &decoder), try SeriesSource.Rows(saved: &decoder)), now: now)
    case .pause: self.init(.pause, now: now)
    case .tableTicks: self.init(.tableTicks(try decoder.words()), now: now)
    case .history: self.init(.history(try SeriesSource.Rows(saved: &decoder)), now: now)
    case .wake: self.init(.wake, now: now)
    case .output: self.init(.output, now: now)
    case .recalculate: self.init(.recalculate(try decoder.ticks()), now: now)
    case .otherTags: self.init(.otherTags, now: now)
    case .missingRows: self.init(.missingRows, now: now)
    case nil: throw place.damaged("there is no such step of a stream")
    }
  }
}

extension ByteEncoder {
  mutating func add(counted bytes: [UInt8]) {
    add(UInt64(bytes.count))
    add(bytes)
  }

  fileprivate mutating func add(ticks: ClosedRange<Int64>) {
    add(ticks.lowerBound)
    add(ticks.upperBound)
  }
}

extension ByteDecoder {
  mutating func countedBytes() throws -> [UInt8] { Array(try run(try count())) }

  fileprivate mutating func ticks() throws -> ClosedRange<Int64> {
    let place = next
    let (first, last) = (try number(Int64.self), try number(Int64.self))
    guard first <= last else { throw place.damaged("a range of time ends before it begins") }
    return first...last
  }
}
