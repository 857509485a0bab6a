import WeirAnalytics
import WeirRuntime
import WeirSeries
import WeirTables
import WeirWire

/// The prepared statements of one connection on `/ws`: the actions of `stmt2`, and of the older `stmt`.
final class RestStatements {
  private final class Handle {
    var statement: PreparedStatement?
    /// The table and tags for the next `bind` of `stmt`.
    var tableName: String?
    var tags: [Vector] = []
    /// The values that wait for the execution.
    var batches: [BoundRows] = []
    var byteCount = 0
    var result: RestResult?
  }

  private let session: RestSession
  private var handles: [UInt64: Handle] = [:]
  private var lastID: UInt64 = 0
  /// The bytes of the messages whose values wait, in all statements.
  private var byteCount = 0

  private static let handlesMax = 4096
  private static let waitingBytesMax = 1 << 28
  private static let actions: Set<String> = [
    "init", "prepare", "set_table_name", "set_tags", "bind", "add_batch", "exec", "close", "get_tag_fields",
    "get_col_fields", "use_result", "stmt_num_params", "stmt_get_param", "stmt2_init", "stmt2_prepare", "stmt2_bind",
    "stmt2_exec", "stmt2_bind_exec", "stmt2_result", "stmt2_close",
  ]

  init(_ session: RestSession) { self.session = session }

  static func takes(_ action: String) -> Bool { actions.contains(action) }

  /// The Rust connector cannot read a failure without these members.
  static func members(afterFailureOf request: RestSocketRequest) -> String {
    ",\"stmt_id\":\(request.target)" + (request.action == "prepare" ? ",\"is_insert\":false" : "")
  }

  func close(_ id: UInt64) { if let handle = handles.removeValue(forKey: id) { _ = takeBatches(of: handle) } }

  func takeResult(of id: UInt64) throws -> RestResult {
    guard let result = try handle(id).result.take() else { throw RestFailure("the statement has no result") }
    return result
  }

  private func handle(_ id: UInt64) throws(RestFailure) -> Handle {
    guard let handle = handles[id] else { throw RestFailure("there is no statement \(id)") }
    return handle
  }

  func members(answering request: RestSocketRequest) throws -> String {
    guard !request.action.hasSuffix("init") else {
      guard handles.count < Self.handlesMax else { throw RestFailure("\(Self.handlesMax) statements are open") }
      lastID += 1
      handles[lastID] = Handle()
      return ",\"stmt_id\":\(lastID)"
    }
    return ",\"stmt_id\":\(request.target)" + (try members(answering: request, try handle(request.target)))
  }

  private func members(answering request: RestSocketRequest, _ handle: Handle) throws -> String {
    if request.action == "stmt2_close" {
      close(request.target)
      return ""
    }
    if request.action.hasSuffix("prepare") { return try prepare(request, handle) }
    guard let statement = handle.statement else { throw RestFailure("the statement is not prepared") }
    switch request.action {
    case "set_table_name": handle.tableName = request.text("name")
    case "set_tags": handle.tags = try request.parameters().columns
    case "bind", "stmt2_bind": try bind(request, handle)
    case "exec", "stmt2_exec": return ",\"affected\":\(try execute(statement, handle))"
    case "stmt2_bind_exec":
      try bind(request, handle)
      return ",\"affected\":\(try execute(statement, handle))"
    case "get_tag_fields": return Self.member(try fields(handle).filter { $0.role == .tag })
    case "get_col_fields": return Self.member(try fields(handle).filter { $0.role == .column })
    case "stmt_num_params":
      let count = statement.insert == nil ? statement.parameterCount : try fields(handle).count { $0.role == .column }
      return ",\"num_params\":\(count)"
    case "stmt_get_param":
      let columns = try fields(handle).filter { $0.role == .column }
      guard let index = request.number("index"), columns.indices.contains(index) else {
        throw RestFailure("there is no such parameter")
      }
      return ",\"index\":\(index),\"data_type\":\(columns[index].typeCode),\"length\":\(columns[index].bytes)"
    // `bind` has added its rows to the batch already.
    default: break
    }
    return ""
  }

  private func prepare(_ request: RestSocketRequest, _ handle: Handle) throws -> String {
    _ = takeBatches(of: handle)
    (handle.statement, handle.tableName, handle.tags, handle.result) = (nil, nil, [], nil)
    let statement = try session.remote.perform { try PreparedStatement(request.text("sql"), in: $0) }
    handle.statement = statement
    let isInsert = ",\"is_insert\":\(statement.insert != nil)"
    guard case .bool(true)? = request.argument("get_fields") else { return isInsert }
    guard statement.insert != nil else {
      return isInsert + ",\"fields\":null,\"fields_count\":\(statement.parameterCount)"
    }
    let fields = try fields(handle)
    return isInsert + Self.member(fields) + ",\"fields_count\":\(fields.count)"
  }

  private func fields(_ handle: Handle) throws -> [ParameterField] {
    guard let insert = handle.statement?.insert else { throw RestFailure("only an insert has fields") }
    return try session.remote.perform { try insert.fields(tableName: handle.tableName, in: $0) }
  }

  private static func member(_ fields: [ParameterField]) -> String {
    let objects = fields.map { field in
      "{\"field_type\":\(field.typeCode),\"precision\":\(field.precision),\"scale\":\(field.scale),"
        + "\"bytes\":\(field.bytes),\"bind_type\":\(field.role.rawValue)"
        + RestSocketRequest.member("name", field.name) + "}"
    }
    return ",\"fields\":[\(objects.joined(separator: ","))]"
  }

  private func bind(_ request: RestSocketRequest, _ handle: Handle) throws {
    var block = try session.remote.perform { _ in try request.parameters() }
    if request.action == "stmt2_bind_exec", handle.statement?.insert != nil {
      let roles = try fields(handle).map(\.role)
      guard roles.count == block.columns.count else {
        throw RestFailure("the statement has \(roles.count) parameters, and \(block.columns.count) are bound")
      }
      try block.separate(
        nameIndex: roles.firstIndex(of: .tableName), tagIndices: roles.indices.filter { roles[$0] == .tag })
    }
    if !block.tags.isEmpty { handle.tags = block.tags }
    if !block.tableNames.isEmpty { handle.tableName = block.tableNames.count == 1 ? block.tableNames[0] : nil }
    // A table and its tags may come before its rows.
    if request.action == "stmt2_bind", block.columns.isEmpty { return }
    // A query takes the values that were bound last.
    if handle.statement?.insert == nil { _ = takeBatches(of: handle) }
    guard byteCount < Self.waitingBytesMax else {
      throw RestFailure("\(Self.waitingBytesMax >> 20) MiB of parameters are bound: execute the statements first")
    }
    let names = block.tableNames.isEmpty ? handle.tableName.map { [$0] } ?? [] : block.tableNames
    var rows = BoundRows(tableNames: names, rowCounts: block.rowCounts, tags: handle.tags, columns: block.columns)
    rows.details = block.details
    handle.batches.append(rows)
    // A vector has some memory of its own, however short it is.
    let size = request.byteCount + 128 * (block.columns.count + 1)
    handle.byteCount += size
    byteCount += size
  }

  private func takeBatches(of handle: Handle) -> [BoundRows] {
    byteCount -= handle.byteCount
    handle.byteCount = 0
    defer { handle.batches = [] }
    return handle.batches
  }

  /// Runs the statement. The bound values are used up, even if it fails.
  /// - Returns: the number of changed rows.
  private func execute(_ statement: PreparedStatement, _ handle: Handle) throws -> Int {
    let batches = takeBatches(of: handle)
    handle.result = nil
    if let insert = statement.insert {
      guard !batches.isEmpty else { throw RestFailure("no values are bound") }
      return try session.remote.perform { context in
        try session.asJob(statement.text, in: context) { try insert.run(batches, in: context) }
      }
    }
    let result = try session.remote.perform { context in
      let codes: [Int?] = batches.last?.details.map(\.typeCode) ?? []
      return try statement.binding(batches.last?.columns ?? [], typeCodes: codes, in: context) {
        try session.run($0) { $0 }
      }
    }
    handle.result = result
    return if case .update(let count) = result { count } else { 0 }
  }
}
