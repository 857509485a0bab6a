import WeirRuntime

extension StandardCatalog {
  /// What SQL, pandas, numpy and kdb+ call the functions of this language. A name that this language has too means
  /// that; here it stands only for calls with more arguments than that takes.
  package static let foreignNames: [ForeignName] = foreignTable.split(separator: "\n")
    .filter { $0.first != "#" }.map { ForeignName(line: $0) }

  /// The lines for `ForeignName(line:)`. They are text, because each element of an array literal takes machine code.
  private static let foreignTable: String = """
    # Statistics and moving windows.
    expanding | cumsum(X) | cumavg(X)
    regr_slope | beta(Y, X)
    stddev stddev_samp stdev | std(X)
    stddev_pop stdevp | stdp(X)
    variance var_samp | var(X)
    var_pop | varp(X)
    average | avg(X)
    row_mean | rowAvg(X)
    covariance covar_samp | covar(X, Y)
    covar_pop | covarp(X, Y)
    correlation | corr(X, Y)
    percentile_cont quantile_cont percentile_disc quantile_disc approx_quantile | quantile(X, 0.95)
    kurt | kurtosis(X)
    nanmean | avg(X)
    nansum | sum(X)
    nanstd | std(X)
    vwap | wavg(price, quantity)
    moving_average moving_avg rolling_mean | mavg(X, 5)
    moving_sum rolling_sum | msum(X, 5)
    moving_std rolling_std | mstd(X, 5)
    moving_max rolling_max | mmax(X, 5)
    moving_min rolling_min | mmin(X, 5)
    cum_return cumulative_return | cumprod(1 + X) - 1
    mdev | mstdp(X, 5)
    ewm ewma | ewmMean(X, span=10)
    pct_change | percentChange(X)
    count_distinct approx_count_distinct n_unique | nunique(X)
    value_counts | groupby(count, X, X)
    sums cum_sum running_sum | cumsum(X)
    prds | cumprod(X)
    maxs cum_max | cummax(X)
    mins cum_min | cummin(X)
    avgs | cumavg(X)
    # Size, nulls and order.
    null_count | sum(isNull(X))
    backward_fill | bfill(X)
    bool_and | all(X)
    bool_or | any(X)
    array_length cardinality | size(X)
    arg_max max_by | atImax(key, X)
    arg_min min_by | atImin(key, X)
    nlargest | select * from t order by x desc limit 5
    nsmallest | select * from t order by x limit 5
    duplicated | isDuplicated(X)
    length len | size(X) | strlen(text)
    char_length character_length len_chars | strlenu(text)
    is_empty empty | size(X) == 0 | strlen(text) == 0
    nrow nrows | rows(t)
    ncol ncols | cols(t)
    dim | shape(X)
    nvl ifnull coalesce fillna combine_first fill_null fill_nan | nullFill(X, value)
    isna isnan is_null | isNull(X)
    notna notnull is_not_null | isValid(X)
    isinf isfinite | isNanInf(X)
    fills forward_fill locf | ffill(X)
    greatest | max(X, Y)
    least | min(X, Y)
    argmax idxmax | imax(X)
    argmin idxmin | imin(X)
    argsort iasc | isort(X)
    idesc | isort(X, false)
    sorted | sort(X)
    reversed | reverse(X)
    unique | distinct(X)
    drop_duplicates | select distinct * from t
    isin is_in | in(X, Y)
    nonzero flatnonzero | at(X)
    # Making and joining vectors.
    arange | til(n)
    range generate_series | til(n) | first..last
    linspace | start + til(n) * step
    zeros | take(0.0, n)
    ones | take(1.0, n)
    full | take(value, n)
    tile rep | take(X, n)
    concatenate | join(X, Y)
    extend append push | append!(X, Y)
    vstack | concatMatrix(X, false)
    hstack | concatMatrix(X)
    raze | flatten(X)
    matmul | dot(X, Y)
    trace | sum(diag(X))
    outer | cross(mul, X, Y)
    # Time.
    date_range | 2024.01.01..2024.01.31
    last_day eomonth | monthEnd(X)
    tz_convert convert_tz convert_time_zone timezone | convertTZ(X, "UTC", "Asia/Tokyo")
    dayname day_name isodow | weekday(X)
    monthname month_name | temporalFormat(X, "MMMM")
    quarter | quarterOfYear(X)
    to_char strftime date_format format_date | temporalFormat(ts, "yyyy-MM-dd HH:mm:ss")
    to_date to_timestamp to_datetime strptime str_to_date parse_date | temporalParse(text, "yyyy-MM-dd HH:mm:ss")
    date_trunc date_bin time_bucket xbar | bar(ts, 1H) | bar(ts, 5m) | date(ts) | month(ts)
    date_add dateadd timedelta to_timedelta date_sub timestampadd adddate | temporalAdd(ts, 1, "d")
    add_years | temporalAdd(X, n, "y")
    add_months | temporalAdd(X, n, "M")
    add_weeks | temporalAdd(X, n, "w")
    add_days | temporalAdd(X, n, "d")
    add_hours | temporalAdd(X, n, "H")
    add_minutes | temporalAdd(X, n, "m")
    add_seconds | temporalAdd(X, n, "s")
    is_trading_day | date in getMarketCalendar("XNYS", date, date)
    datediff date_diff timestampdiff timestamp_diff age | date(later) - date(earlier)
    extract date_part | year(X) | monthOfYear(X) | hour(X)
    day dayofmonth | dayOfMonth(X)
    current_date curdate | today()
    current_timestamp getdate sysdate clock | now()
    from_unixtime | datetime(seconds) | timestamp(milliseconds)
    unix_timestamp epoch | long(datetime(ts))
    epoch_ms | long(timestamp(ts))
    to_days | int(date(ts))
    total_seconds | datetime(later) - datetime(earlier)
    yearweek | weekBegin(ts) | weekOfYear(ts)
    make_date datefromparts | temporalParse(string(y * 10000 + m * 100 + d), "yyyyMMdd")
    utc_timestamp utcnow | gmtime(now())
    # Texts.
    lengthb octet_length | strlen(text)
    regexp_extract regexp_substr findall | regexFindStr(text, "[0-9]+")
    zfill rjust | lpad(text, length, "0")
    sprintf | stringFormat("%d", n)
    str_replace replace_all gsub | strReplace(text, old, new)
    substring mid | substr(text, 0, length)
    instr position charindex locate str_find | strpos(text, part)
    regexp_replace re_sub | regexReplace(text, "[0-9]+", new)
    regexp_like regexp_matches | regexFind(text, "[0-9]+")
    concat_ws string_agg listagg group_concat str_join join_strings | concat(X, ",")
    concat | X + Y + Z
    split_part string_split str_split substring_index | split(text, ",")
    btrim | trim(text)
    lstrip | ltrim(text)
    rstrip | rtrim(text)
    ucase toupper to_upper_case to_uppercase uppercase | upper(text)
    lcase tolower to_lower_case to_lowercase lowercase | lower(text)
    str to_string tostring | string(X)
    to_number to_numeric | double(text)
    to_int to_integer | int(X)
    to_float | float(X) | double(X)
    # Types and output.
    typeof gettype | typestr(X)
    isinstance | isInstanceOf(object, class)
    astype try_cast convert | cast(X, DOUBLE) | int(X) | string(X)
    printf println echo | print(X)
    # Rows of a window.
    lag | move(X, n)
    delay | move(X, n) | sleep(milliseconds)
    lead | move(X, -n)
    first_value any_value | first(X)
    last_value | last(X)
    row_number rownum | rowNo(X) | ALONE
    dense_rank | denseRank(X)
    percent_rank | rank(X, percent=true)
    nth_value | at(X, n - 1)
    width_bucket digitize | asof([0, 100, 200], X)
    ntile | qcut(X, n)
    array_agg list groupArray | toArray(X)
    countIf count_if | sum(condition)
    sumIf | sum(iif(condition, X, 0))
    avgIf | avg(iif(condition, X, NULL))
    uniqExact | nunique(X)
    # Random numbers.
    random | rand(1.0, n)
    randint | rand(n, count)
    uniform | randUniform(lower, upper, count)
    choice | rand(X, count)
    gen_random_uuid newid | rand(uuid(), n)
    seed | setRandomSeed(n)
    # Elements and texts.
    nvl2 | iif(isValid(X), Y, Z)
    diff | deltas(X)
    filter | X[X > 0] | select * from t where x > 0
    ifelse if where | iif(condition, X, Y)
    .where .query | select * from t where x > 0
    contains includes | in(value, X) | strpos(text, part) >= 0
    has_key contains_key | in(key, d)
    .get | X[key]
    .items | keys(d) | values(d)
    index indexOf | find(X, value)
    string_to_array | split(text, ",")
    array_to_string | concat(X, ",")
    toStartOfMonth | monthBegin(X)
    json_agg json_object row_to_json | toStdJson(X)
    # Files.
    read_parquet scan_parquet load_parquet | parquet::loadParquet("t.parquet")
    to_parquet write_parquet save_parquet | parquet::saveParquet(t, "t.parquet")
    extract_parquet_schema | parquet::extractParquetSchema("t.parquet")
    read_csv read_csv_auto read_excel read_table load_csv import_csv scan_csv read_text | loadText("t.csv")
    to_csv to_excel write_csv save_csv export_csv | saveText(t, "t.csv")
    read_json | parseJsonTable(text)
    to_json json_dumps | toStdJson(X)
    json_loads parse_json | fromStdJson(text)
    json_extract | jsonExtract(text, "key", "int")
    open | file("t.txt", "r")
    hopen | xdb(host, port)
    # Databases and streams.
    create_database | database("dfs://db", VALUE, 2024.01.01..2024.01.31)
    list_databases show_databases | getClusterDFSDatabases()
    table_exists has_table | existsTable("dfs://db", "t")
    create_stream_table | streamTable(100:0, ["ts", "x"], [TIMESTAMP, DOUBLE])
    subscribe | subscribeTable(tableName="t", actionName="a", handler=func, msgAsTable=true)
    unsubscribe | unsubscribeTable(tableName="t", actionName="a")
    # Tables.
    with_columns with_column mutate | update t set z = x * 2
    .select | select a, b from t
    drop_nulls | select * from t where x is not null
    drop_column drop_columns | dropColumns!(t, ["a", "b"])
    colnames | columnNames(t)
    rbind bind_rows | unionAll(t, u)
    get_dummies | oneHot(t, "x")
    to_sql | append!(loadTable("dfs://db", "t"), t)
    to_dict | transpose(t)
    DataFrame | table(X as a, Y as b)
    .agg .aggregate group_by | select sum(x) from t group by key
    .iterrows .itertuples | each(row -> row.x * 2, t)
    .to_numpy | t.column | matrix(t)
    describe summarize | summary(t)
    iloc | t[0] | t[0:5]
    dtypes info meta | schema(t)
    sort_values sort_index xasc sort_by order_by arrange | sortBy!(t, "x") | select * from t order by x desc
    xdesc | sortBy!(t, "x", false)
    xkey set_index | keyedTable("key", t)
    xcols | reorderColumns!(t, ["b", "a"])
    xcol rename | rename!(t, "old", "new")
    assign | update!(t, "z", <x * 2>)
    melt stack | unpivot(t, "key", ["a", "b"])
    pivot_table unstack crosstab | pivot(sum, t.x, t.a, t.b) | select sum(x) from t pivot by a, b
    explode unnest arrayJoin | ungroup(t)
    # Functions of functions.
    enumerate | til(size(X))
    pipe | call(func, t)
    zip | loop(func, X, Y) | table(X as a, Y as b)
    apply map applymap | each(x -> x * 2, X)
    fold over | reduce(add, X)
    scan | accumulate(add, X)
    fby transform | contextby(avg, t.x, t.key)
    # Joins.
    ij inner_join equi_join | ej(t, u, "key")
    left_join | lj(t, u, "key")
    merge_asof asof_join as_of_join join_asof | aj(t, u, ["key", "ts"])
    left_semi_join | lsj(t, u, "key")
    right_join | rj(t, u, "key")
    prefix_join | pj(t, u, "key")
    uj | unionAll(t, u)
    window_join | wj(t, u, -5:0, <avg(x)>, ["key", "ts"])
    cross_join | cj(t, u)
    full_join outer_join | fj(t, u, "key")
    # Mathematics.
    arcsin | asin(X)
    arccos | acos(X)
    arctan | atan(X)
    radians | deg2rad(X)
    degrees | rad2deg(X)
    ln | log(X)
    trunc | signum(X) * floor(abs(X))
    ceiling | ceil(X)
    sqr | square(X)
    # Words of the language.
    varchar nvarchar | STRING
    bigint int64 | LONG
    integer int32 | INT
    float64 | DOUBLE
    boolean | BOOL
    none nan nil null undefined | NULL
    true | true
    false | false
    elif elsif elseif | else if
    raise | throw text
    is | isNull(X) | X == Y
    ascending | asc
    descending | desc
    group | group by
    order orderby | order by
    begin commit rollback | transaction { … }
    """
}
