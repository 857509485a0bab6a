import WeirHost
import WeirLog

/// The description of a table on disk. The table exists from the moment that this file does.
struct SearchTableManifest: Sendable {
  enum BuildState: String, Sendable {
    case running = "RUNNING"
    case finished = "FINISHED"
    case failed = "FAILED"
  }

  /// The texts of the schema file and of `analyzer.json` when the table was created.
  let schemaText: String
  let analyzerText: String
  /// The data file or folder of a full table; empty for a direct table.
  let dataPath: String
  let generation: Int
  /// For each shard the number of messages in its topic partition that the table ignores.
  let skippedMessages: [Int]
  var buildState = BuildState.finished
  var documentCount = 0
  var badDocumentCount = 0
  var message = ""

  var isFull: Bool { !dataPath.isEmpty }
  var shardCount: Int { skippedMessages.count }

  private static let mark: FormatMark = "weirsch1"

  func write(in directory: String, on disk: any Disk) throws {
    var encoder = ByteEncoder()
    for text in [schemaText, analyzerText, dataPath, buildState.rawValue, message] { encoder.add(text) }
    for number in [generation, documentCount, badDocumentCount, shardCount] + skippedMessages {
      encoder.add(UInt64(number))
    }
    try ManifestFile.replace("\(directory)/\(SearchTopic.manifestName)", kind: Self.mark, with: encoder.bytes, on: disk)
  }

  static func read(in directory: String, on disk: any Disk) throws -> SearchTableManifest {
    let path = "\(directory)/\(SearchTopic.manifestName)"
    guard try onDisk({ try disk.exists(path) }) else { throw FilePlace(path).missing }
    return try ManifestFile.read(path, kind: mark, on: disk) { decoder in
      let texts = try (0..<5).map { _ in try decoder.text() }
      let numbers = try (0..<4).map { _ in try decoder.count() }
      guard let state = BuildState(rawValue: texts[3]) else { throw decoder.next.newer("an unknown build state") }
      var skipped: [Int] = []
      while skipped.count < numbers[3] { skipped.append(try decoder.count()) }
      return SearchTableManifest(
        schemaText: texts[0], analyzerText: texts[1], dataPath: texts[2], generation: numbers[0],
        skippedMessages: skipped, buildState: state, documentCount: numbers[1], badDocumentCount: numbers[2],
        message: texts[4])
    }
  }
}
