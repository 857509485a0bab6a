import WeirTables

/// Words that stand for a value wherever no variable has their name.
package enum ReservedConstants {
  package static func value(_ name: String) -> Cell? {
    if let number = numbers[name] { return .int(number) }
    if rights.contains(name) { return .string(name) }
    if let type = ElementType(named: name) { return .int(TypeDesignator.constant(type)) }
    switch name {
    case "pi": return .double(.pi)
    case "e": return .double(2.718281828459045)
    case "inf": return .double(.infinity)
    default: return nil
    }
  }

  static var names: [String] { ["pi"] + Array(numbers.keys) + rights.sorted() + ElementType.allCases.map(\.name) }

  /// What users may be allowed to do: arguments of `grant` and its kin, of which only the names matter.
  private static let rights = Set(
    """
    CATALOG_DELETE CATALOG_INSERT CATALOG_MANAGE CATALOG_READ CATALOG_UPDATE CATALOG_WRITE COMPUTE_GROUP_EXEC
    CREATE_SHARED_VAR CREATE_SHARED_VARS MAX_PARTITION_NUM_PER_QUERY SCHEMA_DELETE SCHEMA_INSERT SCHEMA_MANAGE
    SCHEMA_READ SCHEMA_UPDATE SCHEMA_WRITE SCHEMAOBJ_CREATE SCHEMAOBJ_DELETE
    DB_DELETE DB_INSERT DB_MANAGE DB_OWNER DB_READ DB_SENSITIVE_VIEW DB_UPDATE DB_WRITE DBOBJ_CREATE DBOBJ_DELETE
    MCP_DEVELOP MCP_EXEC MCP_MANAGE QUERY_RESULT_MEM_LIMIT SCRIPT_EXEC TABLE_DELETE TABLE_INSERT TABLE_READ
    TABLE_SENSITIVE_VIEW TABLE_UPDATE TABLE_WRITE TASK_GROUP_MEM_LIMIT TEST_EXEC VIEW_EXEC VIEW_OWNER
    ORCA_ENGINE_MANAGE ORCA_GRAPH_CONTROL ORCA_GRAPH_CREATE ORCA_GRAPH_DROP ORCA_MANAGE ORCA_TABLE_CREATE
    ORCA_TABLE_DROP ORCA_TABLE_READ ORCA_TABLE_WRITE
    """.split(whereSeparator: \.isWhitespace).map(String.init))

  /// The one that no variable may be called. Scripts do use `e` for an engine, an expression or an error.
  static func isBuiltIn(_ name: String) -> Bool { name == "pi" }

  /// Partition types, forms, positions and the kinds of `undef`.
  private static let numbers: [String: Int] = [
    "SEQ": 0, "VALUE": 1, "RANGE": 2, "LIST": 3, "COMPO": 4, "HASH": 5,
    "SCALAR": 0, "VECTOR": 1, "PAIR": 2, "MATRIX": 3, "SET": 4, "DICT": 5, "TABLE": 6,
    "VAR": 0, "SHARED": 1, "DEF": 2,
    "DEBUG": 0, "INFO": 1, "WARNING": 2, "ERROR": 3,
    "HEAD": 0, "CURRENT": 1, "TAIL": 2, "GROUPBY": 1,
    "HINT_LOCAL": 1, "HINT_HASH": 32, "HINT_SNAPSHOT": 64, "HINT_KEEPORDER": 128, "HINT_SEQ": 512,
    "HINT_EXPLAIN": 32768,
    "FIRST": 0, "LAST": 1, "NONE": 2, "ALL": 3,
    "AREA": 0, "BAR": 1, "COLUMN": 2, "HISTOGRAM": 3, "LINE": 4, "PIE": 5, "SCATTER": 6, "TREND": 7, "KLINE": 8,
    "SURFACE": 9,
  ]
}
