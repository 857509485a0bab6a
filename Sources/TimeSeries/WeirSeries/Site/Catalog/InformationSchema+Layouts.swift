import WeirTables

// The columns of TDengine's system tables in TDengine's order, because programs read them by position.
extension InformationSchema {
  /// The column names of each table. A name ends in `#` for a number, `@` for a timestamp and `?` for a truth value.
  /// After `#` stands the type that TDengine's clients get: its bytes, with `u` if it is unsigned, or `s` for a string.
  private static let layouts: [String: String] = [
    "ins_cluster": "id# name uptime#4 create_time@ version expire_time@",
    "ins_columns": """
    table_name db_name table_type col_name col_type col_length#4 col_precision#4 col_scale#4 col_nullable#4
    """,
    "ins_configs": "name value",
    "ins_databases": """
    name create_time@ vgroups#4 ntables# replica#1 strict duration keep buffer#4 pagesize#4 pages#4 minrows#4 \
    maxrows#4 comp#1 precision status retentions single_stable? cachemodel cachesize#4 wal_level#1 \
    wal_fsync_period#4 wal_retention_period#4 wal_retention_size# stt_trigger#2 table_prefix#2 table_suffix#2 \
    tsdb_pagesize#4 keep_time_offset#4 s3_chunkpages#4 s3_keeplocal s3_compact#1 with_arbitrator#1 encrypt_algorithm \
    compact_interval compact_time_range compact_time_offset
    """,
    "ins_dnode_variables": "dnode_id#4 name value scope category info",
    "ins_dnodes": "id#4 endpoint vnodes#2 support_vnodes#2 status create_time@ reboot_time@ note",
    "ins_functions": """
    name comment aggregate#4 output_type create_time@ code_len#4 bufsize#4 func_language func_body func_version#4
    """,
    "ins_indexes": "index_name db_name table_name vgroup_id#4 create_time@ column_name index_type index_extensions",
    "ins_mnodes": "id#4 endpoint role status create_time@ role_time@",
    "ins_qnodes": "id#4 endpoint create_time@",
    "ins_snodes": "id#4 endpoint create_time@",
    "ins_stables": """
    stable_name db_name create_time@ columns#4 tags#4 last_update@ table_comment watermark max_delay rollup uid#
    """,
    "ins_streams": """
    stream_name create_time@ stream_id history_id sql status source_db target_db target_table watermark# trigger \
    sink_quota checkpoint_interval checkpoint_backup history_scan_idle
    """,
    "ins_subscriptions": "topic_name consumer_group vgroup_id#4 consumer_id user fqdn offset#s rows#",
    "ins_tables": "table_name db_name create_time@ columns#4 stable_name uid# vgroup_id#4 ttl#4 table_comment type",
    "ins_tags": "table_name db_name stable_name tag_name tag_type tag_value",
    "ins_topics": "topic_name db_name create_time@ sql schema meta type",
    "ins_tsmas": """
    tsma_name db_name table_name target_db target_stb stream_name create_time@ interval create_sql func_list
    """,
    "ins_user_privileges": "user_name privilege db_name table_name condition notes",
    "ins_users": "name super#1 enable#1 sysinfo#1 createdb#1 create_time@ allowed_host",
    "ins_vgroups": """
    vgroup_id#4 db_name tables#4 v1_dnode#2 v1_status v2_dnode#2 v2_status v3_dnode#2 v3_status v4_dnode#2 v4_status \
    cacheload#4 cacheelements#4 tsma#1
    """,
    "ins_views": "view_name db_name effective_user create_time@ type query_sql parameters default_values target_table",
    "ins_virtual_tables_referencing": "",
    "perf_apps": """
    app_id#u8 ip pid#4 name start_time@ insert_req#u8 insert_row#u8 insert_time#u8 insert_bytes#u8 fetch_bytes#u8 \
    query_time#u8 slow_query#u8 total_req#u8 current_req#u8 last_access@
    """,
    "perf_connections": "conn_id#u4 user app pid#u4 end_point login_time@ last_access@ user_app user_ip",
    "perf_consumers": """
    consumer_id consumer_group client_id user fqdn status topics up_time@ subscribe_time@ rebalance_time@ parameters
    """,
    "perf_queries": """
    kill_id query_id#u8 conn_id#u4 app pid#4 user end_point create_time@ exec_usec# stable_query? sub_query? \
    sub_num#4 sub_status sql
    """,
    "perf_trans": "id#4 create_time@ stage oper db stable failed_times#4 last_exec_time@ last_action_info last_error",
  ]

  /// The tables of `information_schema` or `performance_schema`, in the order of their names.
  static func tableNames(in database: String) -> [String] {
    layouts.keys.filter { $0.hasPrefix(database == name ? "ins_" : "perf_") }.sorted()
  }

  /// Puts the columns that Weir has values for at their positions. TDengine's other columns are null, and Weir's own
  /// come last.
  /// - Throws: `.name` for a table that does not exist.
  static func arranged(_ content: Content, as table: String) throws -> Content {
    guard let layout = layouts[table] else {
      throw KernelError(missing: .table, "Table does not exist: \(name).\(table)")
    }
    var columns = layout.split(separator: " ").map { word -> SeriesColumn in
      let name = word.prefix { !"#@?".contains($0) }
      return SeriesColumn(name: String(name), type: type(marked: word[name.endIndex...]))
    }
    let names = Set(columns.map(\.name))
    columns += content.columns.filter { !names.contains($0.name) }
    let indices = columns.map { column in content.columns.firstIndex { $0.name == column.name } }
    let rows = content.rows.map { row in
      zip(columns, indices).map { column, index -> Scalar in
        guard let index else { return .null }
        guard case .integer(let number) = row[index] else { return row[index] }
        if column.type.form == .unsigned { return Scalar(whole: Int128(UInt64(truncatingIfNeeded: number))) }
        return column.type.form == .text ? .text(String(number)) : row[index]
      }
    }
    return (columns, rows)
  }

  private static func type(marked mark: Substring) -> DataType {
    guard mark.first == "#" else { return mark == "@" ? .timestamp : mark == "?" ? .bool : .text }
    guard DeclaredColumns.isRecording, mark != "#" else { return .bigint }
    return mark.last?.wholeNumberValue.map { DataType(.integer(bytes: $0, isSigned: !mark.contains("u"))) } ?? .text
  }
}
