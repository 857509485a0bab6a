import WeirAnalytics
import WeirHost

extension SearchCluster {
  private static let nameBytesMax = 200

  func loadTable(_ name: String, _ paths: SearchPaths) throws -> SearchTable {
    let directory = store.directory(ofTable: name)
    let manifest = try SearchTableManifest.read(in: directory, on: host.disk)
    guard let topic = try store.topic(name) else {
      try store.requireNoLoss(ofTopic: name)
      throw SearchFailure("its topic is not below data_root_path")
    }
    let table = try SearchTable(name, manifest, in: directory, topic: topic, host: host)
    try store.addToInventory(table: name)
    let isServer = if case .server = owner { true } else { false }
    try table.load(paths, buildsInBackground: isServer)
    return table
  }

  func createTable(_ command: HapeCommand, _ paths: SearchPaths, _ report: inout HapeReport) throws {
    let (name, shards) = (command.options["table"] ?? "", try command.shardCount("partition"))
    let schemaPath = try paths.resolved(command.options["schema"] ?? "")
    try createTable(
      name, shards: shards, schema: (schemaPath, { try paths.text(schemaPath) }),
      dataPath: try command.options["full"].map(paths.resolved), paths, &report)
  }

  /// - Parameter schema: its name in messages, and its text.
  func createTable(
    _ name: String, shards: Int, schema file: (path: String, text: () throws -> String), dataPath: String?,
    _ paths: SearchPaths, _ report: inout HapeReport
  ) throws {
    try requireRunning("havenask")
    try requireRunning("swift")
    try checkNewName(name)
    let texts = (try file.text(), try configuration.analyzerText(isFull: dataPath != nil, paths))
    let schema = try SearchSchemaReader.schema(texts.0, path: file.path, analyzers: texts.1, on: host.disk)
    let keyName = schema.key.name
    report.errors += schema.warnings
    try checkShards(shards)
    for file in try dataPath.map(paths.dataFiles) ?? [] { _ = try paths.map(file) }
    let old = try store.topic(name)
    if let old, old.partitionCount != shards || old.keyName != keyName {
      throw SearchFailure(
        "the topic \(name.cited) exists with \(old.partitionCount) partitions and the key \(old.keyName.cited); "
          + "the table needs the same")
    }
    let manifest = SearchTableManifest(
      schemaText: texts.0, analyzerText: texts.1, dataPath: dataPath ?? "",
      generation: Int(max(0, host.clock.wallNanoseconds()) / 1_000_000_000),
      skippedMessages: (dataPath == nil ? nil : old?.messageCounts) ?? Array(repeating: 0, count: shards),
      buildState: dataPath == nil ? .finished : .running)
    try store.noteCreation(ofTable: name)
    do {
      if old == nil { _ = try store.makeTopic(name, keyName: keyName, partitions: shards) }
      try store.removeTable(name)
      try host.disk.makeDurableDirectories(store.directory(ofTable: name))
      try manifest.write(in: store.directory(ofTable: name), on: host.disk)
      updateRoles(adding: try loadTable(name, paths))
    } catch {
      try store.removeTable(name)
      if old == nil { try store.removeTopic(name) }
      throw error
    }
    report.output.append("the \(dataPath == nil ? "direct" : "full") table \(name) is created")
    if dataPath != nil { reportBuild(of: name, &report) }
  }

  private func reportBuild(of name: String, _ report: inout HapeReport) {
    if !configuration.isOfflineTable {
      report.errors.append("warning: Havenask builds a full table only with offlineTable=true in global.conf")
    }
    // A short build ends before the command does, so that its faults are seen at once.
    for _ in 0..<50 where state.tables[name]?.manifest.buildState == .running {
      host.clock.sleep(nanoseconds: 2_000_000)
    }
    guard let manifest = state.tables[name]?.manifest, !manifest.message.isEmpty else { return }
    report.errors.append("warning: the build is \(manifest.buildState.rawValue): \(manifest.message)")
  }

  private func checkNewName(_ name: String) throws {
    let isWord = name.utf8.allSatisfy { ($0 | 32) &- 97 < 26 || $0 &- 48 < 10 || $0 == UInt8(ascii: "_") }
    guard isWord, name.first?.isNumber == false, name.utf8.count <= Self.nameBytesMax,
      SearchSource.owner(ofSummary: name) == nil
    else {
      throw SearchFailure(
        "-t \(name.cited): a table name is [A-Za-z_][A-Za-z0-9_]*, has at most \(Self.nameBytesMax) letters, and does "
          + "not end in _summary_")
    }
    // Some file systems ignore case, where two such tables would share a folder.
    guard try !store.isInUse(store.directory(ofTable: name)) else {
      throw SearchFailure("the table \(name.cited) exists already")
    }
  }

  private func checkShards(_ shards: Int) throws {
    let largest = state.layout.roleCount
    guard shards == 1 || largest <= 1 || shards == largest else {
      throw SearchFailure("-p \(shards): beside a table with \(largest) shards, a table has 1 or \(largest) shards")
    }
    let (needed, found) = (
      shards * configuration.replicaCount("searcher"), configuration.machines(SearchNode.Kind.searcher.list).count
    )
    guard needed <= found else {
      throw SearchFailure(
        "-p \(shards): the table needs \(needed) searcher machines with its replicas, and searcherIpList has \(found)")
    }
  }

  func deleteTable(_ command: HapeCommand, _ report: inout HapeReport) throws {
    let name = command.options["table"] ?? ""
    guard try store.tableNames().contains(name) else { throw SearchFailure("unknown table \(name.cited)") }
    try store.removeFromInventory(table: name)
    state.tables.removeValue(forKey: name)?.close()
    state.damagedTables[name] = nil
    updateRoles()
    try store.removeTable(name)
    if command.options["keeptopic"] == nil { try store.removeTopic(name) }
    report.output.append("the table \(name) is deleted")
  }

  /// `swift_writer`: reads the whole file, and then sends all its documents or none.
  func sendMessages(_ command: HapeCommand, _ paths: SearchPaths, _ report: inout HapeReport) throws {
    try state.requireBroker()
    let (name, count) = (command.options["topic"] ?? "", try command.shardCount("count"))
    guard let topic = try store.topic(name) else { throw SearchFailure("--topic: unknown topic \(name.cited)") }
    guard count == topic.partitionCount else {
      throw SearchFailure("--count \(count): the topic \(name.cited) has \(topic.partitionCount) partitions")
    }
    let hasTable = try store.tableNames().contains(name)
    let manifest = hasTable ? try SearchTableManifest.read(in: store.directory(ofTable: name), on: host.disk) : nil
    guard manifest?.isFull != false else {
      throw SearchFailure("--topic: \(name.cited) belongs to a direct table, which is written by SQL")
    }
    let schemaPath = try paths.resolved(command.options["schema"] ?? "")
    let given = try SearchSchemaReader.schema(try paths.text(schemaPath), path: schemaPath, on: nil)
    guard given.key.name == topic.keyName else {
      throw SearchFailure("--schema: the key is \(given.key.name.cited), and the topic has \(topic.keyName.cited)")
    }
    // The table's own schema decides which documents it can take.
    let schema = try manifest.map { try SearchSchemaReader.schema($0.schemaText, path: name, on: nil) }
    var (reader, batch) = (SearchDataFile(schema ?? given), SearchBatch(partitions: count))
    for path in try paths.dataFiles(try paths.resolved(command.options["file"] ?? "")) {
      try reader.read(try paths.map(path), path: path) { batch.add($0) }
    }
    if let table = state.tables[name] { try table.write(batch) } else { try topic.append(batch) }
    try topic.sync()
    report.errors += reader.warnings.map { "warning: " + $0 }
    report.output.append("\(batch.count) documents are sent to the topic \(name)")
  }
}
