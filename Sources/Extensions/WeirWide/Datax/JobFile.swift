import WeirAnalytics
import WeirHost
import WeirTables

/// The parts of a job, from the form of DataX or from one of the two forms of DataWorks.
package struct JobFile {
  /// A reader or a writer.
  struct Plugin {
    /// The name as DataX has it, such as `odpswriter`.
    let name: String
    let nameNode: JobNode
    let parameters: JobNode
  }

  let reader: Plugin
  let writer: Plugin
  let setting: JobNode
  let transformers: JobNode
  let isDataWorks: Bool
  /// The keys around the plugins that are not followed.
  let warnings: [DataxError]
  /// The folder that relative paths start from; nil for the working directory.
  var directory: String?

  var speed: JobNode { setting["speed"] }

  /// Reads a job file. As in DataX, the values replace `${name}` and `$name` in the text before it is parsed.
  /// - Throws: `HostError` or `.io` for a file that cannot be read as text; `DataxError`
  package init(path: String, _ values: [String: String], on disk: any Disk) throws {
    try self.init(text: Self.substituting(values, in: try disk.text(of: path)), path: path)
  }

  /// - Parameter path: the name of the file in errors.
  init(text: String, path: String) throws {
    do {
      try self.init(JobNode(try JSONParser.document(text, isRelaxed: true), file: path))
    } catch let failure as JSONParser.Failure {
      throw Self.error(failure, in: Array(text.utf8), path)
    }
  }

  init(_ root: JobNode) throws {
    isDataWorks = root["job"].isEmpty && root["type"].json.text == "job"
    guard isDataWorks else {
      try Self.requireFrame(root)
      let job = try root["job"].object()
      guard let content = try job["content"].list().first?.object() else {
        throw job["content"].error(.missingParameter, "a list with a reader and a writer is needed")
      }
      (reader, writer) = (try Self.plugin(content["reader"], "name"), try Self.plugin(content["writer"], "name"))
      (setting, transformers) = (job["setting"], content["transformer"])
      let later = try job["content"].list().dropFirst().map { $0.error(.unknownParameter, "DataX runs only the first") }
      warnings =
        root.unknownKeys(of: "DataX", known: "job core entry common")
        + job.unknownKeys(of: "the job", known: "setting content") + Self.warnings(about: setting)
        + content.unknownKeys(of: "the job", known: "reader writer transformer")
        + ["reader", "writer"].flatMap { content[$0].unknownKeys(of: "the \($0)", known: "name parameter") } + later
      return
    }
    let configuration = root["configuration"]
    func plugin(_ role: String) throws -> Plugin {
      guard configuration.isEmpty else { return try Self.plugin(configuration[role], "plugin", suffix: role) }
      guard let step = try root["steps"].list().first(where: { try $0["category"].text()?.lowercased() == role }) else {
        throw root["steps"].error(.missingParameter, "a step with the category `\(role)` is needed")
      }
      return try Self.plugin(step, "stepType", suffix: role)
    }
    (reader, writer) = (try plugin("reader"), try plugin("writer"))
    setting = configuration.isEmpty ? root["setting"] : configuration["setting"]
    transformers = configuration["transformer"].or(root["transformer"])
    var roles = Set(configuration.isEmpty ? ["reader", "writer"] : [])
    let otherSteps = try root["steps"].list().filter {
      roles.remove(try $0["category"].text()?.lowercased() ?? "") == nil
    }
    warnings =
      root.unknownKeys(of: "the job", known: "type version configuration steps setting order extend transformer")
      + configuration.unknownKeys(of: "the job", known: "reader writer setting transformer")
      + Self.warnings(about: setting) + otherSteps.map { $0.error(.unknownParameter, "the job ignores this step") }
  }

  private static func warnings(about setting: JobNode) -> [DataxError] {
    setting.unknownKeys(of: "the job", known: "speed errorLimit jvmOption executeMode keyVersion locale")
      + setting["speed"].unknownKeys(of: "the job", known: "channel concurrent byte record throttle mbps dmu batchSize")
      + setting["errorLimit"].unknownKeys(of: "the job", known: "record percentage")
  }

  /// Manuals often print a reader alone.
  private static func requireFrame(_ root: JobNode) throws {
    guard root["job"].isEmpty, root.names.contains(where: ["reader", "parameter"].contains) else { return }
    throw root["job"].error(.missingParameter, "a reader needs a job around it: \(frame)")
  }

  private static let frame =
    #"{"job": {"content": [{"reader": {…}, "writer": {"name": "streamwriter", "parameter": {}}}]}}"#

  /// A path of the job on the disk.
  func resolved(_ path: String) -> String { directory.map { FilePath.join($0, path) } ?? path }

  private static func plugin(_ node: JobNode, _ key: String, suffix: String = "") throws -> Plugin {
    let name = try node.object()[key].requiredText()
    return Plugin(
      name: name.hasSuffix(suffix) ? name : name + suffix, nameNode: node[key],
      parameters: try node["parameter"].object())
  }

  /// The reason never quotes the file, which may have an `accessKey` at that place.
  private static func error(_ failure: JSONParser.Failure, in bytes: [UInt8], _ path: String) -> DataxError {
    let (before, rest) = (bytes[..<failure.offset], bytes[failure.offset...])
    let lines = String(decoding: before, as: UTF8.self).split(omittingEmptySubsequences: false) {
      $0 == "\n" || $0 == "\r\n" || $0 == "\r"
    }
    let location = "\(path):\(lines.count):\((lines.last?.unicodeScalars.count ?? 0) + 1)"
    if rest.starts(with: "${".utf8), let name = unresolvedName(in: rest) {
      return DataxError(kind: .badParameter, location: location, reason: unresolvedReason(name))
    }
    if bytes.drop(while: { $0 <= 32 }).starts(with: "\"reader\"".utf8) {
      return DataxError(kind: .badJson, location: location, reason: "a reader needs a job around it: \(frame)")
    }
    let isRemark = rest.first == UInt8(ascii: "#")
    return DataxError(
      kind: .badJson, location: location,
      reason: isRemark ? "remarks with `#` are an error, as in DataX: write `//`" : failure.reason)
  }

  // MARK: Parameters

  private static func isWord(_ byte: UInt8) -> Bool { (byte | 32) &- 97 < 26 || byte &- 48 < 10 || byte == 95 }

  /// The name after the `$` at the start of `bytes`, and the length of the whole reference; nil when there is none.
  private static func reference(_ bytes: ArraySlice<UInt8>) -> (name: String, length: Int, hasBraces: Bool)? {
    let hasBraces = bytes.dropFirst().first == UInt8(ascii: "{")
    // The parameters of DataWorks have dots: `${bdp.system.bizdate}`.
    let name = bytes.dropFirst(hasBraces ? 2 : 1).prefix { isWord($0) || hasBraces && ".-".utf8.contains($0) }
    guard !name.isEmpty, !hasBraces || bytes[name.endIndex...].first == UInt8(ascii: "}") else { return nil }
    return (String(decoding: name, as: UTF8.self), name.count + (hasBraces ? 3 : 1), hasBraces)
  }

  /// Replaces the references that have a value, and leaves the others.
  static func substituting(_ values: [String: String], in text: String) -> String {
    var rest = Array(text.utf8)[...]
    var result: [UInt8] = []
    while let byte = rest.first {
      if byte == UInt8(ascii: "$"), let found = reference(rest), let value = values[found.name] {
        result += value.utf8
        rest = rest.dropFirst(found.length)
      } else {
        result.append(rest.removeFirst())
      }
    }
    return String(decoding: result, as: UTF8.self)
  }

  /// The first `${name}` in a string. A `$name` without braces may be ordinary text.
  static func unresolvedName(in text: some Sequence<UInt8>) -> String? {
    let bytes = Array(text)
    for index in bytes.indices where bytes[index] == UInt8(ascii: "$") {
      if let found = reference(bytes[index...]), found.hasBraces { return found.name }
    }
    return nil
  }

  static func unresolvedReason(_ name: String) -> String {
    "`${\(name)}` got no value: give one with -p \"-D\(name)=…\", or in `parameters` of runDataxJob"
  }
}
