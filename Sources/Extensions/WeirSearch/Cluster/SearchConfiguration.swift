import WeirHost
import WeirSyntax
import WeirTables

/// A checked folder of settings: `global.conf`, and those parts of `cluster_templates` that change results.
package struct SearchConfiguration: Sendable {
  package let folder: String
  /// Weir's home, whose inventory lists the tables below it.
  let home: String
  /// The folders of tables and of topics on the disk.
  package private(set) var storeRoot = ""
  private(set) var topicRoot = ""
  package private(set) var warnings: [String] = []
  /// The values by `section.key`.
  private var values: [String: String] = [:]
  private var faults: [String] = []

  /// The machine of a missing list.
  private static let thisComputer = "localhost"
  private static let keys: KeyValuePairs<String, [String]> = [
    "common": ["dataStoreRoot"], "swift": ["serviceName", "adminIpList", "workerIpList"],
    "havenask": [
      "serviceName", "adminIpList", "qrsIpList", "searcherIpList", "qrsReplicaCount", "searcherReplicaCount",
      "qrsHttpPort", "qrsAllowOtherAccounts", "offlineTable",
    ],
    "bs": ["serviceName", "adminIpList", "workerIpList"],
  ]
  /// The keys of Havenask that describe machines, containers and monitoring.
  private static let machineKeys = Set(
    """
    binaryPath processorMode domainZkRoot hadoopHome javaHome kubeConfigPath c2K8sNamespace c2ClusterName k8sNamespace
    retryCommonWaitTimes enableKmonitorPrometheusSink kmonitorSinkAddress kmonitorSinkHost kmonitorSinkPort image
    kubeShardImage adminCpu adminMem adminHttpPort allowMultiSlotInOne brokerCount workerIpList swiftDataStoreRoot
    """.split(whereSeparator: \.isWhitespace).map(String.init))
  /// The lists of machines, in the order in which they get addresses.
  static let lists = [
    "havenask.qrsIpList", "havenask.searcherIpList", "havenask.adminIpList", "swift.adminIpList", "swift.workerIpList",
    "bs.adminIpList", "bs.workerIpList",
  ]

  /// - Parameter isChecked: false when only the roots are needed, so that data can be deleted whatever else is wrong.
  /// - Throws: `SearchFailure` with all faults.
  package init(folder: String, _ paths: SearchPaths, isChecked: Bool = true) throws {
    self.folder = folder
    home = paths.home
    let path = folder + "/global.conf"
    guard try paths.exists(path) else { throw SearchFailure("'\(path)' does not exist; -c names a folder with it") }
    let sections = read(try paths.text(path))
    for (section, keys) in Self.keys {
      if !sections.contains(section) { faults.append("the section [\(section)] is missing") }
      for key in keys { substitute("\(section).\(key)", paths) }
      if sections.contains(section), values["\(section).\(keys[0])"] == nil {
        faults.append("[\(section)] \(keys[0]) is missing")
      }
    }
    do { try readReplicaCounts(paths) } catch { faults.append("\(error)") }
    checkValues()
    do { try findRoots(paths) } catch { faults.append("\(error)") }
    warnings = warnings.map { "warning: '\(path)': \($0)" }
    do { warnings += try SearchTemplates(folder: folder, paths: paths).warnings() } catch { faults.append("\(error)") }
    guard faults.isEmpty || !isChecked && !topicRoot.isEmpty else {
      throw SearchFailure(lines: faults.map { "'\(path)': \($0)" } + warnings)
    }
  }

  func serviceName(_ service: String) -> String { values[service + ".serviceName"] ?? service }
  func replicaCount(_ group: String) -> Int { values["havenask.\(group)ReplicaCount"].flatMap { Int($0) } ?? 1 }
  /// Nil when the file names no port.
  var qrsPort: Int? { values["havenask.qrsHttpPort"].flatMap { Int($0) } }
  var admitsOtherAccounts: Bool { values["havenask.qrsAllowOtherAccounts"]?.lowercased() == "true" }
  var isOfflineTable: Bool { values["havenask.offlineTable"]?.lowercased() == "true" }

  /// The settings of the file that describe real machines. They are accepted without any check.
  package var uncheckedSettings: [String] {
    let checked = Set(Self.lists + ["swift.swiftDataStoreRoot"])
    return values.keys.filter { key in
      !checked.contains(key) && Self.machineKeys.contains(String(key.split(separator: ".").last ?? ""))
    }.sorted().map(Self.shown)
  }

  func machines(_ list: String) -> [String] {
    let names = (values[list] ?? "").split(separator: ";").map(\.withoutOuterSpace).filter { !$0.isEmpty }
    return names.isEmpty ? [Self.thisComputer] : names
  }

  func analyzerText(isFull: Bool, _ paths: SearchPaths) throws -> String {
    try SearchTemplates(folder: folder, paths: paths).analyzerText(isFull: isFull)
  }

  /// - Returns: the names of the sections.
  private mutating func read(_ text: String) -> Set<String> {
    var (sections, section) = (Set<String>(), String?.none)
    for (index, written) in DecodedText.lines(of: text).enumerated() {
      let line = written.withoutOuterSpace
      if line.isEmpty || line.hasPrefix("#") || line.hasPrefix(";") { continue }
      if line.hasPrefix("["), line.hasSuffix("]") {
        section = line.dropFirst().dropLast().withoutOuterSpace
        sections.insert(section ?? "")
        continue
      }
      guard let section, let sign = line.firstIndex(where: { $0 == "=" || $0 == ":" }) else {
        faults.append("line \(index + 1) is no key=value within a section")
        continue
      }
      let (key, value) = (line[..<sign].withoutOuterSpace, line[sign...].dropFirst().withoutOuterSpace)
      values["\(section).\(key)"] = value.isEmpty ? nil : value
      let known = Self.keys.first { $0.key == section }?.value ?? []
      guard !known.contains(key), !Self.machineKeys.contains(key) else { continue }
      let advice = Suggestion.nearest(to: key, among: known).map { "; did you mean `\($0)`?" } ?? ""
      warnings.append("line \(index + 1): \(key.cited) has no effect" + advice)
    }
    return sections
  }

  /// Replaces `{{ default_variables.user_home }}`, `${userHome}` and their like in a value.
  /// A variable may also name any `section.key`.
  private mutating func substitute(_ key: String, _ paths: SearchPaths) {
    // The key has no value meanwhile, which ends a circle of variables.
    guard var rest = values.removeValue(forKey: key)?[...] else { return }
    let variables = [
      "userhome": SystemProcess.environment("HOME"), "localhost": Self.thisComputer, "weirhome": paths.home,
      "user": SystemProcess.environment("USER") ?? SystemProcess.environment("LOGNAME") ?? "weir",
      "haperoot": SearchInstallation.root, "datastoreroot": storeRoot.isEmpty ? nil : storeRoot,
    ]
    var result = ""
    while let first = rest.first {
      guard rest.hasPrefix("{{") || rest.hasPrefix("${"), let end = rest.firstIndex(of: "}") else {
        result.append(rest.removeFirst())
        continue
      }
      let name = rest[..<end].dropFirst(2).withoutOuterSpace
      substitute(name, paths)
      let value =
        values[name] ?? variables[(name.split(separator: ".").last ?? "").lowercased().filter { $0 != "_" }] ?? nil
      if value == nil { faults.append("\(Self.shown(key)): the variable \(name.cited) has no value") }
      result += value ?? ""
      rest = rest[end...].dropFirst(first == "{" ? 2 : 1)
    }
    if result.utf8.count > Self.valueBytesMax { faults.append("\(Self.shown(key)) is longer than 1 MiB") }
    values[key] = result.utf8.count > Self.valueBytesMax ? "" : result
  }

  private static let valueBytesMax = 1 << 20

  /// A number in place of the variable for `count` in a file of `hippo`.
  private mutating func readReplicaCounts(_ paths: SearchPaths) throws {
    for group in ["qrs", "searcher"] {
      let key = "havenask.\(group)ReplicaCount"
      guard let count = try SearchTemplates(folder: folder, paths: paths).replicaCount(of: group) else { continue }
      if let own = values[key], own != count {
        warnings.append("\(Self.shown(key)) is followed, and not the `count` \(count) of \(group)_hippo.json")
      }
      values[key] = values[key] ?? count
    }
  }

  private static func shown(_ key: String) -> String { "[" + key.split(separator: ".").joined(separator: "] ") }

  private mutating func checkValues() {
    func require(_ key: String, _ wanted: String, _ holds: (String) -> Bool) {
      if let text = values[key], !holds(text) { faults.append("\(Self.shown(key)) is \(wanted), not \(text.cited)") }
    }
    for key in ["havenask.qrsReplicaCount", "havenask.searcherReplicaCount"] {
      require(key, "a number from 1 to 1000") { (1...1000).contains(Int($0) ?? 0) }
    }
    require("havenask.qrsHttpPort", "a number from 0 to 65535") { UInt16($0) != nil }
    for key in ["havenask.offlineTable", "havenask.qrsAllowOtherAccounts"] {
      require(key, "true or false") { Bool($0.lowercased()) != nil }
    }
    for list in Self.lists {
      let hasSigns = machines(list).contains { $0.contains { $0 == "," || $0.isWhitespace } }
      require(list, "a list with `;` between its machines") { _ in !hasSigns }
      var seen: Set<String> = []
      for machine in machines(list) where !seen.insert(machine).inserted {
        faults.append("\(Self.shown(list)) has the machine \(machine.cited) twice")
      }
    }
    let (qrs, searchers) = (machines(Self.lists[0]), Set(machines(Self.lists[1])))
    let named = Set(Self.lists.filter { values[$0] != nil }.flatMap(machines))
    for machine in qrs where named.count > 1 && named.contains(machine) && searchers.contains(machine) {
      faults.append("the machine \(machine.cited) is in qrsIpList and in searcherIpList, which must differ")
    }
    if replicaCount("qrs") > qrs.count {
      faults.append("qrsReplicaCount needs \(replicaCount("qrs")) qrs machines, and qrsIpList has \(qrs.count)")
    }
  }

  private mutating func findRoots(_ commandPaths: SearchPaths) throws {
    var paths = commandPaths
    paths.folder = folder
    func root(_ key: String, _ text: String) throws -> String {
      do {
        let path = try paths.identity(of: try paths.resolved(text))
        guard try paths.disk.status(of: path)?.kind ?? .directory == .directory else {
          throw SearchFailure("'\(path)' is not a folder")
        }
        return path
      } catch { throw SearchFailure("\(key): \(error)") }
    }
    guard let store = values["common.dataStoreRoot"] else { return }
    storeRoot = try root("[common] dataStoreRoot", store)
    let given = values["swift.swiftDataStoreRoot"]
    values["swift.swiftDataStoreRoot"] = given ?? storeRoot + SearchInstallation.topicFolder
    let (file, key) = (folder + "/cluster_templates/swift/config/swift.conf", "swift.data_root_path")
    // The file is INI or JSON.
    for line in try paths.exists(file) ? DecodedText.lines(of: try paths.text(file)) : [] {
      guard !line.drop(while: \.isWhitespace).hasPrefix("#"),
        let start = line.indices.first(where: { line[$0...].hasPrefix("data_root_path") })
      else { continue }
      let value = line[start...].dropFirst("data_root_path".count).drop { " \t\"=:".contains($0) }
      values[key] = value.prefix { $0 != "\"" }.withoutOuterSpace
    }
    substitute(key, paths)
    topicRoot = try values[key].flatMap { $0.isEmpty ? nil : try root("data_root_path", $0) } ?? storeRoot
    // The installed `remote` configuration of 0.2.0 had its topics beside the store.
    let earlier = try paths.identity(of: try paths.resolved("hdfs://weir/swift"))
    if storeRoot == FilePath.parent(of: earlier) + "/havenask", topicRoot == storeRoot + SearchInstallation.topicFolder,
      try paths.disk.exists(earlier), try !paths.disk.exists(topicRoot)
    {
      topicRoot = earlier
    }
  }
}
