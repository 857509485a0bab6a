import WeirAnalytics
import WeirRuntime

/// The operations of Tablestore's API that Weir implements. The path of a request is `/` and the raw value.
package enum TablestoreOperation: String, Sendable {
  case createTable = "CreateTable"
  case updateTable = "UpdateTable"
  case describeTable = "DescribeTable"
  case listTable = "ListTable"
  case deleteTable = "DeleteTable"
  case listSearchIndex = "ListSearchIndex"
  case putRow = "PutRow"
  case updateRow = "UpdateRow"
  case deleteRow = "DeleteRow"
  case batchWriteRow = "BatchWriteRow"
  case getRow = "GetRow"
  case batchGetRow = "BatchGetRow"
  case getRange = "GetRange"
  case listStream = "ListStream"
  case describeStream = "DescribeStream"
  case getShardIterator = "GetShardIterator"
  case getStreamRecord = "GetStreamRecord"

  package static let apiVersion = "2015-12-31"
}

/// Answers one request of a Tablestore client from the wide tables of an instance.
///
/// The numbers of fields are those of `table_store.proto` and `table_store_filter.proto` in Tablestore's SDKs.
package struct TablestoreCall {
  let session: SessionContext
  let site: WideSite
  let instance: String
  var response = ProtobufWriter()

  /// - Returns: the body of the response.
  /// - Throws: `TablestoreError`, and the errors of wide tables.
  package static func answer(
    _ operation: TablestoreOperation, _ body: [UInt8], instance: String, in session: SessionContext
  ) throws -> [UInt8] {
    var call = TablestoreCall(session: session, site: WideSite.of(session), instance: instance)
    try TablestoreMessage.reading(body) { try call.run(operation, $0) }
    return call.response.bytes
  }

  private mutating func run(_ operation: TablestoreOperation, _ request: TablestoreMessage) throws {
    switch operation {
    case .createTable: try createTable(request)
    case .updateTable: try updateTable(request)
    case .describeTable: try describeTable(request)
    case .listTable: for name in try tableNames() { response.add(1, text: name) }
    case .deleteTable: try deleteTable(request)
    // No table has a search index. Programs ask for them before they delete a table.
    case .listSearchIndex: break
    case .putRow: try writeRow(.put, request)
    case .updateRow: try writeRow(.update, request)
    case .deleteRow: try writeRow(.delete, request)
    case .batchWriteRow: try batchWriteRow(request)
    case .getRow: try getRow(request)
    case .batchGetRow: try batchGetRow(request)
    case .getRange: try getRange(request)
    case .listStream: try listStream(request)
    case .describeStream: try describeStream(request)
    case .getShardIterator: try getShardIterator(request)
    case .getStreamRecord: try getStreamRecord(request)
    }
  }

  /// Microseconds since 1970 UTC.
  var now: Int64 { site.host.clock.wallMicroseconds() }

  func tableNames() throws -> [String] { try site.tableNames().filter { $0.instance == instance }.map(\.name) }

  func table(named name: String) throws -> WideTable {
    guard !name.isEmpty, name.utf8.count <= 255 else {
      throw TablestoreError.invalid("Invalid table name: '\(name.prefix(255))'.")
    }
    guard let table = try site.find(name, in: instance) else { throw TablestoreError.missingTable }
    return table
  }

  /// The table that the first field of a message names.
  func table(of request: TablestoreMessage) throws -> TablestoreTable {
    TablestoreTable(try table(named: try request.requiredText(1)))
  }
}
