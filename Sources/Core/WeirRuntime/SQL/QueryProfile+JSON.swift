// The result of `HINT_EXPLAIN`. Source: DolphinDB documentation, the page hint_explain.
extension QueryProfile {
  /// The keys of clauses, by the words that begin the names of their steps.
  private static let clauses: [(words: String, key: String)] = [
    ("from", "from"), ("where", "where"), ("group by", "groupBy"), ("context by", "contextBy"),
    ("cgroup by", "cgroupBy"), ("pivot by", "pivotBy"), ("order by", "sort"), ("merge", "merge"),
  ]

  /// The profile under DolphinDB's keys. The further key `steps` has the whole tree.
  func json() -> String {
    let query: Step = root.children.first ?? root
    let steps: [Step] = Self.descendants(of: query)
    var members: [String] = []
    for (words, key) in Self.clauses {
      // The query's own clause wins over that of a subquery. Several conditions are several steps.
      let own: [Step] = query.children.filter { $0.name.hasPrefix(words) }
      guard let last = own.last ?? steps.last(where: { $0.name.hasPrefix(words) }) else { continue }
      let nanoseconds: Int64 = own.dropLast().reduce(last.nanoseconds) { $0 + $1.nanoseconds }
      members.append("\"\(key)\": {\(Self.measures(last.rows, nanoseconds))}")
    }
    let counts: [Int] = steps.compactMap(\.partitionCount)
    if !counts.isEmpty {
      members.append("\"map\": {\"partitions\": {\"local\": \(counts.reduce(0, +)), \"remote\": 0}}")
    }
    members.append(Self.measures(root.rows ?? query.rows, query.nanoseconds))
    members.append(Self.list(root.children, indent: "\n      "))
    let body: String = members.joined(separator: ",\n    ")
    return "{\n  \"measurement\": \"microsecond\",\n  \"explain\": {\n    \(body)\n  }\n}"
  }

  @inline(never)
  private static func descendants(of step: Step) -> [Step] { step.children.flatMap { [$0] + descendants(of: $0) } }

  @inline(never)
  private static func measures(_ rows: Int?, _ nanoseconds: Int64) -> String {
    (rows.map { "\"rows\": \($0), " } ?? "") + "\"cost\": \(nanoseconds / 1_000)"
  }

  @inline(never)
  private static func list(_ steps: [Step], indent: String) -> String {
    let objects: [String] = steps.map { step in
      var text: String =
        "\(indent){\"step\": \(JSONDisplay.string(step.name)), \(measures(step.rows, step.nanoseconds))"
      if !step.detail.isEmpty { text += ", \"detail\": " + JSONDisplay.string(step.detail) }
      if !step.children.isEmpty { text += ", " + list(step.children, indent: indent + "  ") }
      return text + "}"
    }
    return "\"steps\": [\(objects.joined(separator: ","))]"
  }
}
