import WeirHost

/// The store that each topic belongs to. Several configurations may name one `data_root_path`.
///
/// The file `swift-owners/TOPIC` has a format mark and the path of the store, relative to the root of the topics, so
/// that a home can be moved. A topic without such a file belongs to the store that contains it.
struct SearchTopicOwners {
  let storeRoot: String
  let topicRoot: String
  let disk: any Disk

  private static let mark = "weirown1 "

  private func path(_ topic: String) -> String { "\(topicRoot)/swift-owners/\(topic)" }
  private var line: String { Self.mark + FilePath.relative(storeRoot, from: topicRoot) }
  private var areTopicsInStore: Bool { (topicRoot + "/").hasPrefix(storeRoot + "/") }

  /// The root of the store that owns a topic; nil if it is unknown.
  /// - Throws: `SearchFailure` for a file of another format.
  func owner(of topic: String) throws -> String? {
    guard try disk.exists(path(topic)) else { return areTopicsInStore ? storeRoot : nil }
    let text = String(decoding: try disk.contents(of: path(topic)), as: UTF8.self)
    guard text.hasPrefix(Self.mark), text.hasSuffix("\n") else {
      throw SearchFailure("'\(path(topic))' is damaged, or written by a newer version of Weir")
    }
    return FilePath.normalized(FilePath.join(topicRoot, String(text.dropFirst(Self.mark.count).dropLast())))
  }

  func isOwn(_ topic: String) throws -> Bool { try owner(of: topic) == storeRoot }

  /// Makes this store the owner.
  func claim(_ topic: String) throws {
    guard try !isOwn(topic) else { return }
    try disk.makeDurableDirectories(FilePath.parent(of: path(topic)))
    try disk.replace(path(topic), with: Array((line + "\n").utf8))
  }

  /// - Precondition: the topic is removed.
  func release(_ topic: String) throws { try disk.removeTree(path(topic)) }

  /// The error for a topic that this store does not own.
  func refusal(_ topic: String) throws -> SearchFailure {
    let start = "the topic \(topic.cited) below '\(topicRoot)' belongs to "
    let advice = "give this configuration a data_root_path of its own in swift.conf"
    if let owner = try owner(of: topic) { return SearchFailure(start + "the store '\(owner)'; \(advice)") }
    return SearchFailure(
      start + "no table of this store; \(advice). If this store has kept it, write the line `\(line)` to "
        + "'\(path(topic))'")
  }
}
