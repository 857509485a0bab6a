import WeirHost

/// The files of `/ha3_install`, which the binary carries.
package enum SearchInstallation {
  package static let root = "/ha3_install"
  package static let defaultConfiguration = root + "/hape_conf/default"
  /// The root of the topics within a `dataStoreRoot`, as in Havenask 1.2.
  static let topicFolder = "/havenask/swift_data_root"

  /// The text of a configuration or an example; nil for other paths.
  static func carriedFile(_ path: String) -> String? {
    path.hasPrefix(root + "/") ? files[String(path.dropFirst(root.count + 1))] : nil
  }

  /// Writes all files. Configurations that exist are kept.
  /// - Parameter program: the path of the binary that the scripts call.
  package static func install(in directory: String, program: String, on disk: any Disk) throws {
    let command = { (word: String) in "#!/bin/sh\nexec \(DetachedProcess.shellWord(program)) \(word) \"$@\"\n" }
    let scripts = [
      "hape": command("hape"), "sql_query.py": command("sql_query"), "swift_writer.py": command("swift_writer"),
      "docker/havenask/create_container.sh": containerScript(directory),
    ]
    do throws(HostError) {
      for (name, text) in files.merging(scripts, uniquingKeysWith: { $1 }).sorted(by: { $0.key < $1.key }) {
        let path = FilePath.join(directory, name)
        if name.hasPrefix("hape_conf/"), try disk.exists(path) { continue }
        try disk.makeDirectories(FilePath.parent(of: path))
        try disk.replace(path, with: Array(text.utf8))
        if scripts[name] != nil { try DetachedProcess.makeExecutable(path) }
      }
    } catch {
      throw SearchFailure(lines: [
        "\(error); these two lines work:", "weir hape install ~/ha3_install", "sudo ln -s ~/ha3_install /ha3_install",
      ])
    }
  }

  private static func containerScript(_ directory: String) -> String {
    let entry = "#!/bin/sh\nPATH=\(DetachedProcess.shellWord(directory)):$PATH exec \"${SHELL:-/bin/sh}\" \"$@\""
    return """
      #!/bin/sh
      # Needs no container: NAME/sshme becomes a shell with hape in its PATH.
      [ $# -eq 2 ] || { echo "usage: $0 NAME IMAGE" >&2; exit 2; }
      mkdir -p "./$1" || exit 1
      printf '%s\\n' \(DetachedProcess.shellWord(entry)) > "./$1/sshme" || exit 1
      chmod +x "./$1/sshme" && printf 'enter it with ./%s/sshme\\n' "$1"

      """
  }

  private static let files = [
    "hape_conf/default/global.conf": configuration("local", store: "${weirHome}/search/default"),
    "hape_conf/remote/global.conf": configuration("remote", store: "hdfs://weir/havenask"),
    "hape_conf/remote/cluster_templates/swift/config/swift.conf":
      "[common]\ndata_root_path=${dataStoreRoot}\(topicFolder)\n",
    "example/cases/normal/in0_schema.json": schema,
    "example/data/test.data": documents([
      (1, 10, "专业 词典", "同义词表", 1_600_000_001), (2, 20, "云 搜索", "结构化 数据", 1_600_000_002),
      (3, 30, "搜索 引擎", "全文 索引", 1_600_000_003), (4, 40, "过滤 排序", "搜索 统计", 1_600_000_004),
    ]),
    "example/data/rt.data": String(
      documents([
        (20, 1, "星海集团", "银杏集团", 1_650_000_000), (21, 3, "星海集团", "星海集团", 1_650_000_000),
        (22, 5, "银杏集团", "银杏集团", 1_650_000_000),
      ]).dropLast()),
  ]

  private static func configuration(_ name: String, store: String) -> String {
    """
    # One process plays all machines. No name is looked up: each gets a loopback address.
    [common]
    dataStoreRoot=\(store)

    [swift]
    serviceName=swift-\(name)
    adminIpList=admin1
    workerIpList=admin1

    [havenask]
    serviceName=havenask-sql-\(name)
    adminIpList=admin1
    qrsIpList=qrs1
    searcherIpList=searcher1;searcher2
    qrsReplicaCount=1
    searcherReplicaCount=1
    # A script opens the port only when this line is in effect.
    # qrsHttpPort=45800
    offlineTable=true

    [bs]
    serviceName=bs-\(name)
    adminIpList=admin1
    workerIpList=admin1

    """
  }

  private static func documents(_ rows: [(Int, Int, String, String, Int)]) -> String {
    rows.map { row in
      [
        "CMD=add", "id=\(row.0)", "hits=\(row.1)", "title=\(row.2)", "subject=\(row.3)", "createtime=\(row.4)",
        "\u{1E}\n",
      ]
      .joined(separator: "\u{1F}\n")
    }.joined()
  }

  private static let schema = """
    {
      "columns": [
        {"name": "id", "type": "UINT32"},
        {"name": "hits", "type": "UINT32"},
        {"name": "createtime", "type": "UINT64"},
        {"name": "title", "type": "TEXT", "analyzer": "simple_analyzer"},
        {"name": "subject", "type": "TEXT", "analyzer": "simple_analyzer"}
      ],
      "indexes": [
        {"name": "id", "index_type": "PRIMARY_KEY64", "index_config": {"index_fields": [{"field_name": "id"}]}},
        {"name": "id", "index_type": "ATTRIBUTE", "index_config": {"index_fields": [{"field_name": "id"}]}},
        {"name": "hits", "index_type": "ATTRIBUTE", "index_config": {"index_fields": [{"field_name": "hits"}]}},
        {"name": "createtime", "index_type": "ATTRIBUTE",
         "index_config": {"index_fields": [{"field_name": "createtime"}]}},
        {"name": "title", "index_type": "TEXT", "index_config": {"index_fields": [{"field_name": "title"}]}},
        {"name": "subject", "index_type": "TEXT", "index_config": {"index_fields": [{"field_name": "subject"}]}},
        {"name": "default", "index_type": "PACK", "index_config": {"index_fields": [
          {"field_name": "title", "boost": 100}, {"field_name": "subject", "boost": 200}]}},
        {"name": "summary", "index_type": "SUMMARY", "index_config": {"index_fields": [
          {"field_name": "id"}, {"field_name": "hits"}, {"field_name": "createtime"}, {"field_name": "title"},
          {"field_name": "subject"}]}}
      ]
    }

    """
}
