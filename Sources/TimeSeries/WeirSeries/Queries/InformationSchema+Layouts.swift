import WeirTables

// The columns of TDengine's system tables in TDengine's order, because programs read them by position.
extension InformationSchema {
  /// The column names of each table. A name ends in `#` for a number, `@` for a timestamp and `?` for a truth value.
  private static let layouts: [String: String] = [
    "ins_cluster": "id# name uptime# create_time@ version expire_time@",
    "ins_columns": "table_name db_name table_type col_name col_type col_length# col_precision# col_scale# "
      + "col_nullable#",
    "ins_configs": "name value",
    "ins_databases": """
    name create_time@ vgroups# ntables# replica# strict duration keep buffer# pagesize# pages# minrows# maxrows# \
    comp# precision status retentions single_stable? cachemodel cachesize# wal_level# wal_fsync_period# \
    wal_retention_period# wal_retention_size# stt_trigger# table_prefix# table_suffix# tsdb_pagesize# \
    keep_time_offset# s3_chunkpages# s3_keeplocal s3_compact# with_arbitrator# encrypt_algorithm compact_interval \
    compact_time_range compact_time_offset
    """,
    "ins_dnode_variables": "dnode_id# name value scope category info",
    "ins_dnodes": "id# endpoint vnodes# support_vnodes# status create_time@ reboot_time@ note",
    "ins_functions": "name comment aggregate# output_type create_time@ code_len# bufsize# func_language func_body "
      + "func_version#",
    "ins_indexes": "index_name db_name table_name vgroup_id# create_time@ column_name index_type index_extensions",
    "ins_mnodes": "id# endpoint role status create_time@ role_time@",
    "ins_qnodes": "id# endpoint create_time@",
    "ins_snodes": "id# endpoint create_time@",
    "ins_stables": "stable_name db_name create_time@ columns# tags# last_update@ table_comment watermark max_delay "
      + "rollup uid#",
    "ins_streams": "stream_name create_time@ stream_id history_id sql status source_db target_db target_table "
      + "watermark# trigger sink_quota checkpoint_interval checkpoint_backup history_scan_idle",
    "ins_subscriptions": "topic_name consumer_group vgroup_id# consumer_id user fqdn offset# rows#",
    "ins_tables": "table_name db_name create_time@ columns# stable_name uid# vgroup_id# ttl# table_comment type",
    "ins_tags": "table_name db_name stable_name tag_name tag_type tag_value",
    "ins_topics": "topic_name db_name create_time@ sql schema meta type",
    "ins_tsmas": "tsma_name db_name table_name target_db target_stb stream_name create_time@ interval create_sql "
      + "func_list",
    "ins_user_privileges": "user_name privilege db_name table_name condition notes",
    "ins_users": "name super# enable# sysinfo# createdb# create_time@ allowed_host",
    "ins_vgroups": "vgroup_id# db_name tables# v1_dnode# v1_status v2_dnode# v2_status v3_dnode# v3_status v4_dnode# "
      + "v4_status cacheload# cacheelements# tsma#",
    "ins_views": "view_name db_name effective_user create_time@ type query_sql parameters default_values target_table",
    "ins_virtual_tables_referencing": "",
    "perf_apps": "app_id# ip pid# name start_time@ insert_req# insert_row# insert_time# insert_bytes# fetch_bytes# "
      + "query_time# slow_query# total_req# current_req# last_access@",
    "perf_connections": "conn_id# user app pid# end_point login_time@ last_access@ user_app user_ip",
    "perf_consumers": "consumer_id consumer_group client_id user fqdn status topics up_time@ subscribe_time@ "
      + "rebalance_time@ parameters",
    "perf_queries": "kill_id query_id# conn_id# app pid# user end_point create_time@ exec_usec# stable_query? "
      + "sub_query? sub_num# sub_status sql",
    "perf_trans": "id# create_time@ stage oper db stable failed_times# last_exec_time@ last_action_info last_error",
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
    let types: [Character?: DataType] = ["#": .bigint, "@": .timestamp, "?": .bool]
    var columns = layout.split(separator: " ").map { word -> SeriesColumn in
      let type = types[word.last]
      return SeriesColumn(name: String(type == nil ? word : word.dropLast()), type: type ?? .text)
    }
    let names = Set(columns.map(\.name))
    columns += content.columns.filter { !names.contains($0.name) }
    let indices = columns.map { column in content.columns.firstIndex { $0.name == column.name } }
    return (columns, content.rows.map { row in indices.map { index in index.map { row[$0] } ?? .null } })
  }
}
