import WeirStorage

/// The identity of a topic: its publisher, its table and its action. Host and port are no part of it.
///
///     TopicKey("localhost:8848:local8848/trades/sums", isOtherNode: { _ in false }).text  // local,trades,sums
struct TopicKey: Equatable {
  enum Publisher: Equatable {
    case local
    case node(alias: String)
    case group(id: Int)
    /// A text that names no publisher.
    case unknown(String)
  }

  let publisher: Publisher
  /// The table and the action, each after a comma.
  let path: String

  /// - Parameters:
  ///   - topic: a topic that scripts see, or the name of a file of offsets without its ending.
  ///   - isOtherNode: whether an alias is that of another node. Any other address is a former one of this site.
  init(_ topic: String, isOtherNode: (String) -> Bool) {
    let text: String = Self.flattened(topic)
    let name: Substring = text.prefix { $0 != "," }
    path = String(text[name.endIndex...])
    let address: [Substring] = name.split(separator: ":", omittingEmptySubsequences: false)
    if address.count >= 3, Int(address[address.count - 2]) != nil {
      let alias: String = String(address[address.count - 1])
      publisher = isOtherNode(alias) ? .node(alias: alias) : .local
    } else if name == "local" {
      publisher = .local
    } else if name.hasPrefix("node=") {
      publisher = .node(alias: String(name.dropFirst(5)))
    } else if let separator = name.lastIndex(of: "_"), let id = Int(name[separator...].dropFirst()) {
      publisher = .group(id: id)
    } else {
      publisher = .unknown(String(name))
    }
  }

  /// A topic with commas in place of its slashes.
  static func flattened(_ topic: String) -> String { String(topic.map { $0 == "/" ? "," : $0 }) }

  /// The name of its file of offsets, without the ending. If that would be too long, a long table or action keeps its
  /// start and ends with a hash.
  var text: String {
    let start: String =
      switch publisher {
      case .local: "local"
      case .node(let alias): "node=" + alias
      case .group(let id): "group_\(id)"
      case .unknown(let name): name
      }
    if Self.isFileName(start + path) { return start + path }
    return "\(start),\(Self.shortened(names.table)),\(Self.shortened(Self.flattened(names.action)))"
  }

  /// Whether a file system takes this name with the ending of a file of offsets.
  static func isFileName(_ text: String) -> Bool { text.utf8.count + TopicOffset.fileEnding.utf8.count <= 255 }

  /// A name of at most 100 bytes for a part of a file name.
  static func shortened(_ name: String) -> String {
    guard name.utf8.count > 100 else { return name }
    return String(decoding: name.utf8.prefix(80), as: UTF8.self) + "%" + String(PathWord.hash(name), radix: 16)
  }

  var names: (table: String, action: String) {
    let parts: [Substring] = path.split(separator: ",", omittingEmptySubsequences: false)
    return (parts.count > 1 ? String(parts[1]) : "", parts.dropFirst(2).joined(separator: "/"))
  }
}
