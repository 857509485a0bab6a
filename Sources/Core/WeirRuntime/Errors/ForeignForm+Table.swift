import WeirSyntax

extension ForeignForm {
  /// The forms and their hints. They are text, because each element of an array literal would take machine code.
  ///
  /// - A `KINDS` line lists the kinds of error for the forms below it. `unknown` is the error for an unknown name.
  /// - An indented line is the hint for the patterns above it.
  /// - A pattern has tokens in lower case, with `/` between alternatives. `NAME`, `NUMBER`, `TIME`, `DURATION` and
  ///   `STRING` match one token of that class, and `...` matches any tokens with balanced brackets. `START` and `END`
  ///   match the ends of a statement, `HERE` the start of the error, and `PLAIN` a name that is not a keyword.
  static let table: String = """
    KINDS syntax unknown
    START set @ NAME = ... END
    START declare NAME/@ ... END
      a variable needs no declaration: write `x = 1`
    START switch ( ... ) ... END
    if ( ... ) HERE then
      write `if (condition) { … } else if (condition) { … } else { … }`
    START with open ( ... ) ... END
      write `loadText("t.csv")` for a table, or `file("a.txt").readLines()` for lines
    like NAME %
    like %
      put the pattern in quotes, as in `like "A%"`
    columns ( * )
      `columns(*)` is not supported: name each column, as in `select max(a), max(b) from t`
    group_concat ( ... separator STRING )
      write `concat(x, ",")`
    START show columns/fields from/in NAME
      write `schema(t).colDefs`, or `describe t` for a time-series table
    START show stable/table/database/stream/topic END
      write the plural, as in `show tables` or `show stables`
    with recursive NAME ... END
      \(SyntaxError.recursionHint)
    * exclude/except NAME
    * exclude/except ( ... )
      `*` cannot exclude columns: list the other columns, or write `t.copy().dropColumns!("x")`
    select * replace/rename ( ... )
      `*` cannot replace or rename columns: list them, as in `select a, b * 2 as c from t`
    distinct on ( ... )
      `distinct on` is not supported: write `select * from t context by x limit 1`
    START copy ... to STRING ... END
      `copy` is not supported: write `saveText(t, "t.csv")` or `parquet::saveParquet(t, "t.parquet")`
    START copy ... from STRING ... END
      `copy` is not supported: write `t.append!(loadText("t.csv"))`
    START pragma NAME ... END
      `pragma` is not supported: `schema(t)` describes a table, and `objs()` lists the variables
    START install/load NAME END
      built-in functions need no extension, and `use name` loads a module
    START attach STRING/database ... END
      `attach` is not supported: open a stored table with `loadTable("dfs://db", "t")`
    START set threads/memory_limit ... END
      put settings such as `maxMemSize` in a file, and start Weir with `--config FILE`
    explain analyze
      write `explain select …`, which also runs the query
    START pivot NAME on ... END
      write `select sum(x) from t pivot by rowKey, columnKey`
    START unpivot NAME on ... END
      write `unpivot(t, "key", ["a", "b"])`
    similar to STRING
    NAME ~/regexp/rlike STRING
      to match a regular expression, write `regexFind(x, "pattern") >= 0`
    using sample
    tablesample NUMBER/NAME
      for random rows, write `t[shuffle(til(size(t)))[0:n]]`
    ,/join lateral (
      `lateral` is not supported: use a join, or a subquery among the selected items
    at time zone
      write `convertTZ(ts, "UTC", "Asia/Tokyo")`
    is distinct from
    is not distinct from
      write `x != y` or `x == y`; in a script's tables, null equals null
    is true/false
      write `x == true` or `x == false`
    is none
      write `isNull(x)`
    is not none
    NAME notnull
      write `isValid(x)`, or `x is not null` in a query

    KINDS syntax type name
    group by all
      `group by all` is not supported: list the columns, as in `group by a, b`
    order by all
      `order by all` is not supported: list the columns, as in `order by a, b`

    KINDS syntax type
    group by time ( DURATION )
    group by interval ( DURATION/NUMBER )
    group by ... , interval ( DURATION/NUMBER )
      on time-series tables, write `interval(5m)`; on others, write `group by bar(ts, 5m)`

    KINDS syntax arguments
    START HERE values ( ... )
    START values ( ... ) HERE ,
    from ( values ... ) ... END
      to make a table of constants, write `table([1, 2] as a, [3, 4] as b)`

    KINDS syntax
    as PLAIN HERE PLAIN from/,
      put a comma between columns, and write an alias as one word, such as `total_qty`
    from dfs :
      write `from loadTable("dfs://db", "t")`
    create super table
    create supertable
      write `create stable`
    (/,/= < NAME ( ... ) HERE ,
    (/,/= < NAME ( ... ) as NAME HERE ,
      put several expressions in brackets, as in `<[sum(qty), max(price)]>`
    , HERE from
      remove the comma before `from`
    union by name
    union all by name
      write `unionAll(t, u, byColName=true)`
    first/last/list/array_agg/string_agg/concat ( ... order by
      an aggregate has no `order by`: sort in a subquery, or write `atImin(ts, x)` or `atImax(ts, x)`
    NUMBER second/seconds/minute/minutes/day/days/week/weeks
      write a duration such as `30s`, `5m`, `1d` or `2w`
    interval/sliding DURATION
      put the duration in parentheses, as in `interval(5m)`
    fill ( NUMBER
      write `fill(value, 0)`
    sort by
      write `order by`
    select from
      name the columns, or write `select * from`
    delete * from
      write `delete from t where …`
    limit NUMBER %/percent
      `limit` takes a number of rows
    create or replace table
    create temp/temporary table
      assign the table to a variable: `t = select …` or `t = table(1:0, ["a"], [INT])`
    create macro
      define a function: `def f(x) { return x + 1 }`
    insert or replace/ignore
      write `insert into`; a table made by `keyedTable` replaces the row with the same key
    alter column NAME type
      write `t.replaceColumn!("x", double(t.x))`
    =/</>/<=/>= ?
      `?` needs a value from a program; in a script, write the value or a variable
    =/</>/<=/>= $ NUMBER
      write the value or a variable; a program passes values for `?` or `$name`
    -> > STRING
      write `jsonExtract(x, "key", "string")`
    START del NAME [
      write `t.dropColumns!("x")` for a column, or `d.erase!(key)` for a key
    START if NAME/NUMBER
      write `if (condition) { … }`
    START for NAME
      write `for (x in values) { … }`
    } except
    catch {
      write `try { … } catch (ex) { … }`
    def NAME ( ... */** NAME )
      a function has a fixed number of parameters: pass a vector or a dictionary
    ==/!= =
      write `==` or `!=`
    | >
    % > %
      chain calls with a dot, as in `t.head(5)`
    ~
      write `!` to negate a condition

    KINDS unknown
    group by ... HERE interval/session/state_window/count_window (
      on time-series tables, a window is a clause without `group by`, as in `from t partition by key interval(1h)`
    select HERE top ( NUMBER )
      write `select top 5 * from t`
    HERE np/pd . nan/na/nat
      write `NULL`
    HERE np/pd . array/series (
      write a vector as `[1, 2, 3]`
    PLAIN HERE by NAME
      the word before `by` must be `group`, `order`, `context` or `pivot`
    HERE json . loads/dumps
      write `fromStdJson(text)` or `toStdJson(x)`
    HERE math/np . pi/e
      write `pi` or `e` without a prefix
    HERE pl/polars . col
      name columns directly in a query, as in `select a, b * 2 as c from t where a > 1`
    wj/pwj ( ... : ... , NAME ( HERE NAME
      write the aggregates as metacode, as in `<avg(price)>`
    select NAME :
      write the alias after the expression: `sum(x) as total`
    r STRING
      there are no raw strings: remove the `r`, and double each backslash
    . reset_index ( ... )
      tables have no index, so remove this call
    . dropcolumns!/sortby!/rename!/reordercolumns!/replacecolumn! ( HERE NAME ,/)
    dropcolumns!/sortby!/rename!/reordercolumns! ( ... , HERE NAME ,/)
    dropcolumns!/sortby!/rename!/reordercolumns!/ej/lj/fj/aj ( ... [ ... HERE NAME ,/]
    ej/lj/fj/aj ( NAME , NAME , HERE NAME ,/)
      if this is the name of a column, put it in quotes
    HERE pd/pandas . concat
      write `unionAll(t, u)` to add rows, or `join(t, u)` to add columns
    HERE pd/pandas . merge
      to join tables, write `ej(t, u, "key")` or `lj(t, u, "key")`
    . tolist/to_list ( )
      a vector or column needs no conversion, so remove this call
    console . log
      write `print(x)`
    (/,/from NAME . csv/txt/json/parquet/xlsx
      put the file name in quotes

    KINDS name
    from NAME . csv/tsv
      to query a file, write `select * from loadText("t.csv")`
    tags ( NAME =
      give only the values, in the order of the tags: `tags (1, 'a')`
    alter table NAME rename to NAME
      to rename a table, assign it to another variable, or write `renameTable(db, "old", "new")`
    information_schema . tables/columns
      `objs()` lists variables, `schema(t)` columns, and `information_schema.ins_tables` time-series tables
    . str/dt
      call the function on the column itself, as in `upper(t.name)` or `year(t.ts)`
    _wstart/_wend/_wduration
      this column needs a window clause such as `interval(5m)`, and cannot be used in `where`
    . loc
      write `t[t.x > 1]` or `select … from t where …`
    . columns
      write `columnNames(t)`

    KINDS arguments type unsupported
    HERE datetime/date/time . now/today/sleep (
      call the function without a prefix, as in `now()`, `today()` or `sleep(1000)`
    exists select
      put the subquery in parentheses: `exists (select …)`
    . groupby ( STRING )
    . groupby ( [ ... ] )
      write `select sum(x) from t group by key`
    . rolling ( NUMBER/STRING )
    . rolling ( window = ... )
      write `mavg(x, 3)`, `msum(x, 3)` or `moving(func, x, 3)`
    . resample ( STRING )
      write `select avg(x) from t group by bar(ts, 1H)`
    merge/join ( ... on/left_on = ... )
      to join tables, write `ej(t, u, "key")` or `lj(t, u, "key")`
    . drop ( ... columns/axis = ... )
      write `t.dropColumns!(["a", "b"])`
    . dropna ( ... )
      for a table, write `select * from t where x is not null`
    . sample ( NUMBER )
    . sample ( n/frac = ... )
      for random rows, write `t[shuffle(til(size(t)))[0:n]]`
    . items ( )
      write `d.keys()` and `d.values()`
    . get ( STRING ... )
      write `d[key]`, or `nullFill(d[key], fallback)`
    STRING . format ( ... )
      write `"n = " + n` or `stringFormat("n = %d", n)`
    savetext ( STRING , NAME )
      the table comes first: `saveText(t, "t.csv")`
    between NUMBER
      write `x between 1 and 2`

    KINDS arguments
    NAME . join ( ... how/on = ... )
      to join tables, write `ej(t, u, "key")` or `lj(t, u, "key")`
    count ( distinct NAME , ... )
      write `select count(*) from (select distinct a, b from t)`
    skipna = ... )
      aggregates always skip nulls, so remove that argument
    inplace = ... )
      remove that argument: functions whose names end in `!` work in place
    START truncate NAME END
      to remove all rows, write `delete from t`
    START drop NAME END
      write `drop table t`
    count ( )
      write `count(*)` in a query, or `size(t)`
    dict ( )
      write `dict(STRING, ANY)` for an empty dictionary, or `{"a": 1}`
    date/datetime ( NUMBER , NUMBER , ... )
      write a literal such as `2024.01.31` or `2024.01.31T09:30:00`
    loadtable ( STRING )
      write `loadTable("dfs://db", "t")` for a stored table, or `loadText("t.csv")` for a file
    sum/avg/min/max ( NUMBER , NUMBER ... )
      put the values in a vector: `[1, 2, 3]`
    axis = NUMBER )
      functions work on each column; for rows, use `rowSum`, `rowAvg` or `byRow(func, X)`
    sort ( ... reverse = ... )
      write `sort(x, false)` for descending order
    savetext ( ... index = ... )
      tables have no index column, so remove that argument
    loadtext ( ... nrows/usecols = ... )
      choose rows and columns with a query: `select a, b from "t.csv" limit 10`
    loadtext ( ... dtype/names/parse_dates = ... )
      change the names or types in the result of `extractTextSchema(file)`, and pass it as `schema`

    KINDS range
    NAME [ - NUMBER ] =
      positions count from 0, and the last element is `x[size(x) - 1]`

    KINDS shape
    select * NAME END
      write `from` before the table
    addcolumn ( ... )
      `addColumn` takes one type for each name; to add a column with values, write `t["z"] = values`

    KINDS operator
    DURATION +/- DURATION
      add each duration to the time in turn, as in `ts + 1d + 2H`
    - STRING
      write numbers, dates and durations without quotes, as in `2024.01.31` or `1d`
    STRING % NAME/NUMBER/(/STRING
      write `"n = " + n` or `stringFormat("n = %d", n)`

    KINDS unsupported
    create database STRING partition by
      write `partitioned by`
    alter table NAME modify/change PLAIN PLAIN END
      to change the type of a column, write `t.replaceColumn!("x", double(t.x))`

    KINDS type
    TIME NUMBER : NUMBER
      write a date with a time as `2024.01.31T09:30:00`
    HERE NUMBER : NUMBER : NUMBER END
      a time has two digits in each part, as in `09:30:00`
    values ( NUMBER - NUMBER - NUMBER ... )
      put the time in quotes, as in `'2024-01-31 09:30:00'`
    limit/top HERE STRING
      write the number without quotes
    replacecolumn! ( ... , int/long/double/float/string/symbol/date/timestamp )
      pass the converted values, as in `t.replaceColumn!("x", double(t.x))`
    merge ( ... , STRING ... )
      `merge` aligns indexed series; to join tables, write `ej(t, u, "key")` or `lj(t, u, "key")`
    select/distinct PLAIN PLAIN PLAIN
    select ... , HERE PLAIN PLAIN PLAIN
      if these are columns, put commas between them
    join ... on HERE PLAIN END
    join ... on HERE PLAIN where/group/order/limit
      compare the columns of both tables, as in `on t.key = u.key`
    rename! ( ... { ... } )
      write `t.rename!("old", "new")`, or pass two vectors of names
    schema = { ... } ... )
      write `schema=table(["a", "b"] as name, ["DOUBLE", "STRING"] as type)`
    hash , NUMBER )
      a HASH scheme has a type and a number of buckets, as in `[SYMBOL, 4]`
    year/monthofyear/dayofmonth/weekday ( STRING )
      write a date without quotes, as in `2024.01.31`, or convert the string with `date(x)`
    """
}
