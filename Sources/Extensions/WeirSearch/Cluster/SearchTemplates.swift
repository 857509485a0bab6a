import WeirAnalytics

/// Reads the files in `cluster_templates` of a configuration. Most have variables, and so are no JSON.
///
/// The files that are not named here describe processes, memory and threads, and change no result.
struct SearchTemplates {
  let folder: String
  let paths: SearchPaths

  /// The first of these files that exists. Before 1.2, Havenask kept them one folder deeper.
  private func file(_ name: String) throws -> (path: String, text: String)? {
    for path in ["", "havenask/"].map({ "\(folder)/cluster_templates/\($0)\(name)" }) where try paths.exists(path) {
      return (path, try paths.text(path))
    }
    return nil
  }

  /// The values of a key anywhere in a text, without quotes.
  private static func values(of key: String, in text: String) -> [String] {
    let parts = text.split(separator: "\"", omittingEmptySubsequences: false)
    return parts.indices.dropLast().filter { parts[$0] == key }.compactMap { index in
      let rest = parts[index + 1].withoutOuterSpace
      guard rest.hasPrefix(":") else { return nil }
      if rest == ":" { return parts.dropFirst(index + 2).first.map(String.init) }
      return rest.dropFirst().prefix { $0 != "," && $0 != "}" }.withoutOuterSpace
    }
  }

  /// Nil when the file is missing, or takes the number from `global.conf`.
  func replicaCount(of group: String) throws -> String? {
    try file("hippo/\(group)_hippo.json").flatMap { Self.values(of: "count", in: $0.text).first { Int($0) != nil } }
  }

  /// The text of `analyzer.json`, with the folder of the configuration for its relative paths.
  func analyzerText(isFull: Bool) throws -> String {
    let own = folder + "/analyzer.json"
    let found =
      try paths.exists(own)
      ? (own, try paths.text(own))
      : try file((isFull ? "offline_table" : "direct_table") + "/analyzer.json") ?? file("analyzer.json")
    guard let (path, text) = found else { return "{}" }
    return try JSONValue.parsed(text, path: path).merging(.fields([SearchAnalyzer.folderKey: .string(folder)]))
      .indentedText()
  }

  /// The settings of tables that would change results in Havenask, and are not followed.
  func warnings() throws -> [String] {
    var warnings: [String] = []
    func check(_ name: String, _ key: String, isFollowed: (String) -> Bool) throws {
      guard let (path, text) = try file(name) else { return }
      for value in Self.values(of: key, in: text) where !value.hasPrefix("$") && !isFollowed(value) {
        warnings.append("warning: '\(path)': \(key.cited) with the value \(value.cited) has no effect")
      }
    }
    for kind in ["direct_table", "offline_table"] {
      let (table, cluster) = ("\(kind)/data_tables/default_table.json", "\(kind)/clusters/default_cluster.json")
      try check(table, "class_name", isFollowed: ["TokenizeDocumentProcessor", "DupFieldProcessor"].contains)
      let prefix = SearchColumn.copyPrefix
      for key in try file(table)?.text.split(separator: "\"").filter({ $0.hasPrefix(prefix) }) ?? [] {
        try check(table, String(key)) { prefix + $0 == key }
      }
      try check(cluster, "hash_function") { $0 == "HASH" }
      for key in ["enable_ttl", "sort_build"] { try check(cluster, key) { $0 == "false" } }
      for key in ["ttl", "hash_field"] { try check(cluster, key) { _ in false } }
    }
    try check("direct_table/biz_config/sql.json", "output_format") { $0 == "json" }
    try check("direct_table/biz_config/sql.json", "lack_result_enable") { $0 == "false" }
    return warnings
  }
}
