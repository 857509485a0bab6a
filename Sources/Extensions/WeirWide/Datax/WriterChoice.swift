import WeirRuntime

/// Makes the writer that a job names, and collects the warnings about its parameters.
struct WriterChoice {
  let file: JobFile
  let lines: ChangeLines
  let session: SessionContext
  let console: DataxConsole
  private(set) var warnings: [DataxError] = []

  /// The writers of DataX and DataWorks, without the ending `writer`.
  private static let vendorNames = """
    adbmysql adbpg ads cassandra clickhouse databend datahub dm doris drds elasticsearch ftp gaussdb gdb hbase
    hbase094x hbase11x hbase11xsql hbase20xsql hdfs hive holo hologres hologresjdbc kafka kingbasees kudu loghub
    maxcompute milvus mongodb mysql neo4j obhbase oceanbasev10 ocs odps opensearch oracle oscar oss ots polardb
    postgresql rdbms redis selectdb sqlserver starrocks stream sybase tdengine tsdb txtfile
    """

  init(_ file: JobFile, _ lines: ChangeLines, _ session: SessionContext, _ console: DataxConsole) {
    (self.file, self.lines, self.session, self.console) = (file, lines, session, console)
  }

  mutating func writer() throws -> any JobWriter {
    let (name, all) = (file.writer.name, file.writer.parameters)
    switch name {
    case "streamwriter":
      let hasFile = !all["path"].isEmpty && !all["fileName"].isEmpty
      expect("print fieldDelimiter recordNumBeforeSleep sleepTime" + (hasFile ? " path fileName" : ""))
      return hasFile ? try TextFileWriter.stream(file, session.host) : try ConsoleWriter(all, console)
    case "txtfilewriter":
      expect("path fileName " + TextFileWriter.keys)
      return try TextFileWriter.textFiles(file, session.host)
    case "odpswriter":
      expect(
        """
        project datasource table column truncate partition accessId accessKey odpsServer tunnelServer accountType
        blockSizeInMB isCompress compress maxRetryTime guid
        """)
      return try OdpsWriter(file, lines, in: session)
    case "osswriter", "elasticsearchwriter":
      do { return try localWriter() } catch let error as DataxError where error.kind == .unsupported {
        return try printing(.writerReplaced, "\(error.reason), so the lines are printed")
      }
    default:
      let isKnown = Self.vendorNames.split(whereSeparator: \.isWhitespace).contains { $0 + "writer" == name }
      return isKnown
        ? try printing(.writerReplaced, "\(name) is not built, so its lines are printed")
        : try printing(.writerUnknown, "DataX has no \(name); here its lines are printed")
    }
  }

  /// A writer for a service whose place a folder of the home or a search table takes.
  private mutating func localWriter() throws -> any JobWriter {
    guard file.writer.name == "osswriter" else {
      let writer = try SearchTableWriter(file.writer.parameters, lines, in: session)
      expect(SearchTableWriter.keys)
      warnings += writer.warnings
      return writer
    }
    let writer = try TextFileWriter.objects(file, home: WideSite.of(session).store.home.directory, session.host)
    expect(
      """
      endpoint accessId accessKey datasource bucket object writeSingleObject cname encrypt blockSizeInMB proxyHost
      proxyPort proxyUsername proxyPassword proxyDomain proxyWorkstation \(TextFileWriter.keys)
      """)
    return writer
  }

  private mutating func expect(_ keys: String) {
    warnings += file.writer.parameters.unknownKeys(of: file.writer.name, known: keys)
  }

  private mutating func printing(_ kind: DataxError.Kind, _ reason: String) throws -> any JobWriter {
    warnings.append(file.writer.nameNode.error(kind, reason))
    return try ConsoleWriter(JobNode(.null, file: ""), console)
  }
}
