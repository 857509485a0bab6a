import WeirRuntime

/// A word of the language that `.help` explains. Functions have a `FunctionHelp` instead.
package struct LanguageTopic: Sendable {
  package let name: String
  /// Words that belong to it.
  let otherNames: [String]
  /// How it is written.
  let form: String
  let summary: String
  package let example: Example?

  static func named(_ name: String) -> LanguageTopic? { all(named: name).first }

  /// The topics of a word, which may have a meaning in each dialect.
  static func all(named name: String) -> [LanguageTopic] {
    let lowered = name.lowercased().split(separator: " ").joined(separator: " ")
    let own = all.filter { $0.name == lowered }
    return own.isEmpty ? all.filter { $0.otherNames.contains(lowered) } : own
  }

  /// What most examples are about.
  private static let table = "t = table(`a`b`a as sym, 1 2 3 as v)\n"

  package static let all = scriptLanguage + seriesClauses

  private static let scriptLanguage: [LanguageTopic] = [
    LanguageTopic(
      name: "select", otherNames: [], form: "select [distinct] ITEMS from TABLE [where …] [group by …] [order by …]",
      summary: "Returns rows or aggregates of a table, as a new table.",
      example: Example(
        table + "select sym, v * 2 as w from t where v > 1",
        gives: "sym w\n--- -\nb   4\na   6")),
    LanguageTopic(
      name: "exec", otherNames: [], form: "exec ITEMS from TABLE [where …] [group by …]",
      summary: "Works like `select`, but returns a single column as a vector, and a single value as a scalar.",
      example: Example(
        table + "exec sum(v) from t",
        gives: "6")),
    LanguageTopic(
      name: "where", otherNames: [], form: "where CONDITION [and CONDITION], …",
      summary: "Keeps the rows that meet all conditions. Write a string in quotes or after a backquote.",
      example: Example(
        table + "select * from t where sym = `a, v > 1",
        gives: "sym v\n--- -\na   3")),
    LanguageTopic(
      name: "group by", otherNames: ["group"], form: "group by KEYS",
      summary: "Returns one row for each value of the keys, with the aggregates of that group.",
      example: Example(
        table + "select sum(v) from t group by sym",
        gives: "sym sum_v\n--- -----\na   4\nb   2")),
    LanguageTopic(
      name: "context by", otherNames: ["context"], form: "context by KEYS [csort …] [limit …]",
      summary:
        "Forms groups like `group by`, but keeps every row. Functions such as `prev` see only their own group.",
      example: Example(
        table + "select sym, v, cumsum(v) from t context by sym",
        gives: "sym v cumsum_v\n--- - --------\na   1 1\na   3 4\nb   2 2")),
    LanguageTopic(
      name: "pivot by", otherNames: ["pivot"], form: "pivot by ROWS, COLUMNS",
      summary: "Returns a row for each value of the first key, and a column for each value of the second.",
      example: Example(
        table + "select sum(v) from t pivot by v, sym",
        gives: "v a b\n- - -\n1 1\n2   2\n3 3")),
    LanguageTopic(
      name: "order by", otherNames: ["order", "asc", "desc"], form: "order by ITEM [asc|desc], …",
      summary: "Sorts the rows of the result.",
      example: Example(
        table + "select * from t order by v desc",
        gives: "sym v\n--- -\na   3\nb   2\na   1")),
    LanguageTopic(
      name: "csort", otherNames: [], form: "context by KEYS csort ITEM [asc|desc]",
      summary: "Sorts the rows of each group before functions see them.",
      example: Example(
        table + "select * from t context by sym csort v desc limit 1",
        gives: "sym v\n--- -\na   3\nb   2")),
    LanguageTopic(
      name: "having", otherNames: [], form: "group by KEYS having CONDITION",
      summary: "Keeps the groups for which a condition holds.",
      example: Example(
        table + "select sum(v) as total from t group by sym having sum(v) > 2",
        gives: "sym total\n--- -----\na   4")),
    LanguageTopic(
      name: "limit", otherNames: ["top"], form: "limit [OFFSET,] COUNT, or select top COUNT …",
      summary: "Returns the first rows of the result. After `context by`, it returns the first rows of each group.",
      example: Example(
        table + "select * from t limit 2",
        gives: "sym v\n--- -\na   1\nb   2")),
    LanguageTopic(
      name: "from", otherNames: ["inner join", "left join"],
      form: "from TABLE [[inner|left|right|full] join TABLE on CONDITION]",
      summary: "Names the table of a query. Asof joins and window joins are functions: see `.search join`.",
      example: Example(
        table + "u = table(`a`b as sym, 10 20 as w)\nselect v, w from t inner join u on t.sym = u.sym",
        gives: "v w\n- --\n1 10\n2 20\n3 10")),
    LanguageTopic(
      name: "update", otherNames: ["set"], form: "update TABLE set COLUMN = VALUE, … [where …]",
      summary: "Changes rows of a table, or adds a column.",
      example: Example(
        table + "update t set v = v * 10 where sym = `a\nt",
        gives: "sym v\n--- --\na   10\nb   2\na   30")),
    LanguageTopic(
      name: "insert into", otherNames: ["insert", "values"], form: "insert into TABLE values(VALUE, …)",
      summary: "Adds rows to a table.",
      example: Example(
        table + "insert into t values(`c, 9)\nexec v from t",
        gives: "[1,2,3,9]")),
    LanguageTopic(
      name: "delete", otherNames: [], form: "delete from TABLE [where …]",
      summary: "Removes rows of a table.",
      example: Example(
        table + "delete from t where sym = `a\nt",
        gives: "sym v\n--- -\nb   2")),
    LanguageTopic(
      name: "case", otherNames: ["when", "then", "end"], form: "case when CONDITION then VALUE … [else VALUE] end",
      summary: "Returns the value of the first branch whose condition holds.",
      example: Example(
        table + "select case when v > 2 then \"large\" else \"small\" end as size from t",
        gives: "size\n-----\nsmall\nsmall\nlarge")),
    LanguageTopic(
      name: "if", otherNames: ["else"], form: "if (CONDITION) { … } else { … }",
      summary: "Runs one of two blocks.",
      example: Example(
        "x = 3\nif (x > 2) { print(\"large\") } else { print(\"small\") }",
        gives: "large")),
    LanguageTopic(
      name: "for", otherNames: ["in"], form: "for (NAME in VALUES) { … }",
      summary: "Runs a block for each element of a vector, or row of a table.",
      example: Example(
        "for (i in 1..2) { print(i) }",
        gives: "1\n2")),
    LanguageTopic(
      name: "do", otherNames: ["while"], form: "do { … } while (CONDITION)",
      summary: "Runs a block until the condition fails.",
      example: Example(
        "i = 0\ndo { i += 1 } while (i < 3)\ni",
        gives: "3")),
    LanguageTopic(
      name: "try", otherNames: ["catch", "throw"], form: "try { … } catch (NAME) { … }",
      summary: "Catches an error. The variable holds its code and message. `throw` raises an error.",
      example: Example(
        "try { throw \"no\" } catch (e) { print(e[1]) }",
        gives: "no")),
    LanguageTopic(
      name: "def", otherNames: ["return", "lambda", "function", "->"], form: "def NAME(PARAMETERS) { … return VALUE }",
      summary:
        "Defines a function. It sees its parameters, not the variables of the session. `x -> x * x` is one without a name.",
      example: Example(
        "def area(w, h = 2) { return w * h }\narea(3)",
        gives: "6")),
    LanguageTopic(
      name: "defg", otherNames: [], form: "defg NAME(PARAMETERS) { … return VALUE }",
      summary: "Defines an aggregate: a function that gives one value for each group of a query.",
      example: Example(
        table + "defg spread(x) { return max(x) - min(x) }\nselect spread(v) from t group by sym",
        gives: "sym spread_v\n--- --------\na   2\nb   0")),
    LanguageTopic(
      name: "share", otherNames: ["undef"], form: "share TABLE as NAME",
      summary: "Makes a table visible to functions, jobs and other sessions. `undef(\"NAME\", SHARED)` takes it back.",
      example: Example(
        table + "share t as trades\nexec count(*) from trades",
        gives: "3")),
    LanguageTopic(
      name: "timer", otherNames: [], form: "timer [COUNT] { … }",
      summary: "Prints how long a block takes.",
      example: nil),
    LanguageTopic(
      name: "null", otherNames: ["00i"], form: "NULL, or with its type: 00i for INT, 00F for DOUBLE, 00d for DATE, …",
      summary: "A value that is missing. Aggregates leave it out; `isNull` finds it, `nullFill` replaces it.",
      example: Example("avg([1, NULL, 3])", gives: "2")),
    LanguageTopic(
      name: "=", otherNames: [], form: "NAME = VALUE",
      summary: "Gives a value to a variable or column. `==` compares; in the conditions of a query `=` does, too.",
      example: Example("x = 3\nx == 4", gives: "false")),
    LanguageTopic(
      name: "go", otherNames: [], form: "go",
      summary:
        "Ends a part of a script. The next part is parsed after this one has run, so it sees the new names.",
      example: nil),
    LanguageTopic(
      name: "interval", otherNames: ["sliding"],
      form: "group by interval(COLUMN, LENGTH, FILL), or interval(LENGTH) [sliding(STEP)] [fill(MODE)]",
      summary:
        "One row for each window of time, also for windows without rows. The second form is for time-series tables.",
      example: Example(
        "t = table(09:00:01 09:00:05 as ts, 1 3 as v)\nselect sum(v) from t group by interval(ts, 2s, \"null\")",
        gives: "interval_ts sum_v\n----------- -----\n09:00:00    1\n09:00:02\n09:00:04    3")),
    LanguageTopic(
      name: "create stream", otherNames: ["stream"],
      form: "create stream NAME into TABLE as select … from TABLE [partition by …] interval(LENGTH)",
      summary:
        "In a time-series database: keeps a table up to date with the results of a query, as rows come, change and go.",
      example: Example(
        database + "create table d(ts timestamp, v int)\ncreate stream s into sums as select _wstart, sum(v) total from d interval(1m)\ninsert into d values ('2024-05-01 08:00:01', 1) ('2024-05-01 08:00:02', 2)\nselect total from sums",
        gives: "total\n-----\n3")),
    LanguageTopic(
      name: "@state", otherNames: ["@jit"], form: "@state def NAME(PARAMETERS) { … }",
      summary:
        "Declares a metric of a reactive state engine. Functions such as `mavg` in it keep a state for each key.",
      example: nil),
    LanguageTopic(
      name: "assert", otherNames: [], form: "assert [LABEL,] CONDITION",
      summary: "Fails unless the condition holds, or all elements of a vector do. A failure shows both sides of a "
        + "comparison or of `eqObj`. In a test case the statements after it still run.",
      example: Example("try { assert 1, sum(1 2) == 4 } catch (e) { print(e[1]) }", gives: "Testing case 1 failed")),
    LanguageTopic(
      name: "@testing", otherNames: ["testing"], form: "@testing: case=\"NAME\" [, exception=1] [, syntaxError=1]",
      summary: "Begins a test case, which ends at the next one. `exception=1` expects an error. `weir test PATH` runs "
        + "the cases of files and folders: see `.manual testing`.",
      example: nil),
    LanguageTopic(
      name: "use", otherNames: ["module", "#include"], form: "use FOLDER::MODULE",
      summary:
        "Makes the functions of a module known: the file FOLDER/MODULE.dos, which begins with `module FOLDER::MODULE`.",
      example: nil),
  ]
}
