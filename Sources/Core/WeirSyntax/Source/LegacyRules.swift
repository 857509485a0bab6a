/// The former meanings that stored code needs. Streams, views, function views and partition functions are stored as
/// text with a format number. They keep a former meaning only if the text would not load without it, or if stored
/// rows or states would be misread. Otherwise they get corrected answers like any script.
///
///     let legacy = LegacyRules(format: record.rules)
///     if legacy.sortsNullsAsGreatest { … }
///
/// Only this file compares the number. Each option names one former meaning, and is false for new code. A release that
/// needs a new option raises `currentFormat`.
package struct LegacyRules: Sendable, Equatable {
  /// The number to store with code that has these rules.
  package let format: UInt8

  /// The format with which code is stored now.
  package static let currentFormat: UInt8 = 10
  /// The rules of new code.
  package static let current = LegacyRules(format: currentFormat)
  /// The rules of functions that were stored before functions had a format mark.
  package static let unmarkedFunctions = LegacyRules(format: 4)
  /// The rules of engines whose snapshots have no format mark.
  package static let unmarkedSnapshots = LegacyRules(format: 5)

  package init(format: UInt8) { self.format = format }

  /// The former meanings of both.
  package func combined(with other: LegacyRules) -> LegacyRules { format <= other.format ? self : other }

  /// The rules that a session applies to all code. The options of format 2 belong to single statements instead.
  package var ofSession: LegacyRules { isUpTo2 ? .unmarkedFunctions : self }
  /// The rules that a syntax tree records for its statement, and for the stream or view that the statement makes.
  package var ofStatement: LegacyRules { isUpTo2 ? self : .current }
  /// The rules of the subqueries among the values of a stream or view. Up to format 6, they followed each new release.
  package var ofSubqueries: LegacyRules { isUpTo6 ? LegacyRules(format: 6) : self }
  /// The rules of the windows of a time-series query that reads only tables of the script, which no server has.
  package var ofScriptTables: LegacyRules { combined(with: LegacyRules(format: 8)) }
  /// Whether code outside of SQL statements may run without these rules in its session, as it does when it is inlined.
  /// The options of format 9 allow that, because they are found by the source location.
  package var concernsOnlySQL: Bool { !isUpTo6 }

  private var isUpTo2: Bool { format <= 2 }
  private var isUpTo4: Bool { format <= 4 }
  private var isUpTo5: Bool { format <= 5 }
  private var isUpTo6: Bool { format <= 6 }
  private var isUpTo7: Bool { format <= 7 }
  private var isUpTo8: Bool { format <= 8 }
  private var isUpTo9: Bool { format <= 9 }
}

// MARK: Syntax

extension LegacyRules {
  /// Time-series statements are split into tokens like the rest of a script, so `--` begins no comment.
  package var lexesSQLAsScript: Bool { isUpTo2 }
  /// The query of a stream or view is not fixed to the time-series reading.
  package var readsDefinitionsAsScript: Bool { isUpTo2 }
  /// Ambiguous texts such as `f -x` are neither recorded nor reported.
  package var ignoresAmbiguities: Bool { isUpTo2 }
  /// The options of a statement end with its line.
  package var endsOptionsAtLineEnd: Bool { isUpTo2 }
  /// The column of `t.a` is always called `t.a`.
  package var keepsColumnQualifiers: Bool { isUpTo2 }

  /// The parser's guess whether a name is a function is final, so a member does not hide a function before a minus.
  package var keepsAssumedNames: Bool { isUpTo4 }
  /// `distinct` before a sign or a name in an argument is no keyword, as in `count(distinct - a)`.
  package var readsDistinctAsName: Bool { isUpTo4 }
  /// `all` after `select` is a function or a column.
  package var readsAllAsName: Bool { isUpTo4 }
  /// `not` binds more tightly than `in`, `like` and `between`.
  package var bindsNotBeforeTests: Bool { isUpTo4 }
  /// `count (*)` among the items is a prefix call, which takes everything to its right.
  package var readsSpacedCallAsPrefix: Bool { isUpTo4 }

  /// `update` and `delete` are not checked for layouts, names and numbers that may select unexpected rows.
  package var skipsChangeChecks: Bool { isUpTo5 }
  /// `update` and `delete` have no rules of their own for `--`, so `set v = v -- w` adds `w`.
  package var lacksCommentsInChanges: Bool { isUpTo5 }
  /// A line that begins with a minus does not continue a query.
  package var endsQueryBeforeLeadingMinus: Bool { isUpTo5 }

  /// A blank outside of ASCII, such as a no-break space, does not end a string that begins with a backquote.
  package var keepsWideBlanksInWords: Bool { isUpTo9 }
}

// MARK: Functions of scripts

extension LegacyRules {
  /// A function that changes its argument gets a copy of a vector in a tuple.
  package var copiesTupleMembers: Bool { isUpTo5 }
  /// Window sums of DECIMAL64 are DECIMAL64, engines compute them in doubles, and `TopN` sums and streaks of decimals
  /// are DOUBLE.
  package var narrowsDecimalSums: Bool { isUpTo5 }
  /// A decimal is converted to DOUBLE before it is rounded to an integer.
  package var roundsDecimalsAsDoubles: Bool { isUpTo5 }
  /// `string`, `symbol` and `blob` of a tuple of scalars give a vector.
  package var joinsTextsOfTuples: Bool { isUpTo5 }
  /// Several scalars that a function with `@jit` returns are a vector.
  package var joinsResultsOfJIT: Bool { isUpTo5 }
  /// `table` calls the columns of a matrix `C0`, `C1`, and not after its variable.
  package var numbersMatrixColumns: Bool { isUpTo5 }
  /// A bar that ends after midnight has a time of day beyond 24 hours.
  package var overflowsBarsOfDay: Bool { isUpTo5 }
  /// `businessMonthEnd` and similar functions keep a weekend at the border of a period in that period.
  package var keepsWeekendsInPeriod: Bool { isUpTo5 }
  /// Kernels have the results that `FormerKernels` lists.
  package var usesFormerKernels: Bool { isUpTo5 }
  /// `exec distinct` of an aggregate is a scalar.
  package var hasDistinctScalars: Bool { isUpTo5 }
  /// Anomaly metrics and `keyPurgeFilter` need not be BOOL.
  package var acceptsNumericConditions: Bool { isUpTo5 }
  /// `keyPath` of a backup, `encryptMode` of `create table` and `keepDuplicates` under PKEY are no errors.
  package var ignoresStorageOptions: Bool { isUpTo5 }

  /// A function view has no copies of modules, and calls those that its caller uses.
  package var usesModulesOfCaller: Bool { isUpTo6 }
  /// `iif` with a scalar condition returns `NULL` without the type of the other alternative.
  package var choosesUntypedNull: Bool { isUpTo6 }
  /// Nulls count for the `minPeriods` of `mfirst` and `mlast`.
  package var countsNullsAtWindowEnds: Bool { isUpTo6 }
  /// Equal parts of an engine or stream share a state only if they are spelt alike. Its saved state has that layout.
  package var sharesStatesBySpelling: Bool { isUpTo6 }

  /// A position in `order by` also counts the keys that `group by` adds before the written items.
  package var positionsCountAddedKeys: Bool { isUpTo7 }
  /// The metacode of a job was stored as the text that `print` showed, which may mean something else.
  package var storesDisplayedMetacode: Bool { isUpTo7 }
  /// A window engine keeps the rows of an aggregate over `iif` or `case`, and not a state.
  package var keepsRowsOfChoices: Bool { isUpTo7 }

  /// In a partition function, `%` of DOUBLE scalars is computed from the rounded quotient, so `10.5 % 0.05` is 0,
  /// `-x` of the scalar 0 is the negative zero, and the conversion of the string `nan` gives null.
  package var partitionsByFormerScalars: Bool { isUpTo9 }
  /// `group by` does not add its keys to a result if the query has a window function.
  package var omitsKeysBesideWindows: Bool { isUpTo9 }
  /// `mimaxLast` and `miminLast` give null instead of -1 for a window without values.
  package var hasNullWindowPositions: Bool { isUpTo9 }
}

// MARK: Time-series statements and expressions

extension LegacyRules {
  /// `keep` and the other retention options remove no rows.
  package var ignoresRetention: Bool { isUpTo2 }
  /// Table options are neither checked nor stored.
  package var ignoresTableOptions: Bool { isUpTo2 }
  /// `create index` does not check its table and tag.
  package var skipsIndexCheck: Bool { isUpTo5 }
  /// A JSON tag may hold lists and objects, and may stand beside other tags.
  package var acceptsAnyJSONTag: Bool { isUpTo2 }
  /// A computed time such as `datetime(x)` is stored as a number of ticks, whatever its unit.
  package var storesTimeUnitsAsTicks: Bool { isUpTo2 }
  /// A choice among times of different units, such as `coalesce(ts, datetime(x))`, gives integers.
  package var choosesTimesAsIntegers: Bool { isUpTo6 }
  /// The name of a stream is unique among all databases.
  package var hasGlobalStreamNames: Bool { isUpTo2 }
  /// A query without a time-series table of its own counts in milliseconds.
  package var assumesMilliseconds: Bool { isUpTo2 }
  /// The name of a computed column has no blanks, not even between two words.
  package var joinsWordsOfColumnNames: Bool { isUpTo2 }
  /// A number that is compared with a FLOAT is not rounded to a FLOAT first.
  package var comparesFloatsAsDoubles: Bool { isUpTo2 }

  /// Literals above the range of BIGINT are DOUBLE, and the smallest BIGINT and DOUBLE are null.
  package var losesExtremeLiterals: Bool { isUpTo4 }
  /// Each `+` of two strings joins them, whatever the rest of the expression is.
  package var alwaysJoinsStrings: Bool { isUpTo4 }
  /// `case`, `if` and their kin do not turn a truth value into a word beside strings.
  package var keepsTruthValuesNumeric: Bool { isUpTo4 }
  /// The logarithm to the base 0 is 0 instead of null.
  package var acceptsLogarithmBaseZero: Bool { isUpTo4 }
  /// A string column gets the value of an unquoted literal instead of its spelling.
  package var evaluatesUnquotedText: Bool { isUpTo4 }
  /// `_qstart` and `_qend` are the extreme timestamps instead of null where the query has no bound.
  package var showsExtremeBounds: Bool { isUpTo4 }

  /// `||` means `or` between strings too.
  package var readsBarsAsOr: Bool { isUpTo6 }
  /// A column beside an aggregate shows the first row of its group, also where the other rows differ.
  package var takesBareColumnsUnchecked: Bool { isUpTo6 }

  /// In a stream, `any` and `all` of a vector are the functions of these names, and `(a, b)` is a tuple of columns.
  package var streamsCallQuantifiers: Bool { isUpTo7 }
  /// An integer that is added to a DATE or DATETIME of the script counts ticks, and not days or seconds.
  package var shiftsDatesByTicks: Bool { isUpTo7 }

  /// A FLOAT is widened before it is rounded or written as a string, and `cast` writes all digits of a DOUBLE.
  package var widensFloatDigits: Bool { isUpTo8 }
  /// A string with the second 60, or with several spaces before its time of day, is no timestamp.
  package var readsTimesStrictly: Bool { isUpTo8 }
  /// A member that is JSON's `null` does not match `is null`.
  package var hasNonNullJSONNull: Bool { isUpTo8 }
  /// `ins_columns` has the declared lengths of strings, and `ins_tags` has a JSON tag as it was written.
  package var showsColumnsAsDeclared: Bool { isUpTo8 }
}

// MARK: Time-series queries

extension LegacyRules {
  /// Windows do not treat the tags of a partition with one table as constants.
  package var lacksFixedTags: Bool { isUpTo2 }
  /// A row with a null among its states has no state, and belongs to no window unless windows are extended.
  package var skipsNullStates: Bool { isUpTo2 }
  /// A stream writes the windows of the zeroth state too.
  package var writesZerothState: Bool { isUpTo2 }
  /// Partitions without rows never appear in the result of `count`.
  package var omitsEmptyPartitions: Bool { isUpTo2 }

  /// Null is the greatest value of a key without `nulls first` or `nulls last`.
  package var sortsNullsAsGreatest: Bool { isUpTo4 }
  /// `limit` counts the rows of all groups of `group by` together.
  package var limitsAcrossGroups: Bool { isUpTo4 }
  /// `limit` counts the points of `interp` in each partition.
  package var limitsPointsByPartition: Bool { isUpTo4 }
  /// A `NULL` column of a union does not take the type of the other query.
  package var keepsNullColumnType: Bool { isUpTo4 }
  /// The time of a joined row is its first timestamp, even where the other table drives the join.
  package var ignoresDrivingTime: Bool { isUpTo4 }
  /// Functions such as `diff` run across the windows of a window join.
  package var runsSequencesAcrossJoinWindows: Bool { isUpTo4 }
  /// `jlimit 0` does not make the result of a join empty.
  package var ignoresZeroJoinLimit: Bool { isUpTo4 }
  /// Among rows with one timestamp and a second key, functions choose a row for each table.
  package var choosesRowsByTable: Bool { isUpTo4 }
  /// Without rows or values, only counts decide whether a query or partition has a result row.
  package var settlesEmptyInputByCounts: Bool { isUpTo4 }
  /// `fill` leaves the nulls of windows that have rows.
  package var fillsOnlyEmptyWindows: Bool { isUpTo4 }
  /// `fill` begins with the last sliding window over the lower bound instead of the first.
  package var fillsFromLastSlidingWindow: Bool { isUpTo4 }
  /// Linear interpolation of truth values gives null.
  package var interpolatesTruthAsNull: Bool { isUpTo4 }
  /// `unique` and `sample` never show null.
  package var hidesNullSamples: Bool { isUpTo4 }
  /// The plain columns beside `mode` do not come from the row that it chooses.
  package var ignoresModeRow: Bool { isUpTo4 }
  /// A function that chooses rows shows none for a window that has only nulls.
  package var omitsNullWindows: Bool { isUpTo4 }
  /// `irate` is null instead of 0 where it has too few rows.
  package var hasNullRates: Bool { isUpTo4 }
  /// The default method of `apercentile` gives the exact percentile.
  package var hasExactPercentiles: Bool { isUpTo4 }
  /// `hyperloglog` is null instead of 0 without values.
  package var hasNullCardinality: Bool { isUpTo4 }

  /// `interp` uses the last row of a subquery with one timestamp, instead of the first.
  package var interpolatesLastDuplicate: Bool { isUpTo5 }

  /// A query that reads time-series tables through `with` compares and divides as the script language does.
  package var readsCommonTablesAsOrdinary: Bool { isUpTo6 }

  /// A window of days that begins in a skipped hour ends an hour late, and so do those that follow from it.
  package var shiftsWindowsAfterSkippedHour: Bool { isUpTo7 }

  /// An interval of whole days follows the time zone in any unit, so `24h` is `1d`.
  package var alignsWholeDaysLocally: Bool { isUpTo8 }
  /// A condition on `a.ts` does not bound the time of a join or subquery, so `fill` stops at its first and last row.
  package var ignoresQualifiedBounds: Bool { isUpTo8 }
  /// A window in which `first` or `last` finds only nulls has a row.
  package var showsWindowsWithoutValues: Bool { isUpTo8 }
  /// `select distinct` of tags lists child tables without rows, and `group by tbname` does not.
  package var listsEmptyTablesByDistinct: Bool { isUpTo8 }
  /// `fill(linear)` leaves timestamps null.
  package var interpolatesTimesAsNull: Bool { isUpTo8 }
  /// `leastsquares` of one row has the slope 0 instead of being null.
  package var fitsLineToOneRow: Bool { isUpTo8 }
  /// `histogram` of a window of nulls is one null instead of empty bins.
  package var hasNullHistograms: Bool { isUpTo8 }
}

// MARK: Streams

extension LegacyRules {
  /// Count windows ignore late rows, even where each row begins a window.
  package var ignoresLateCountRows: Bool { isUpTo2 }
  /// Periods of a day or more count from the day of the stream's creation.
  package var countsPeriodsFromCreation: Bool { isUpTo2 }
  /// A row at the moment of a `sliding` trigger belongs to the next event.
  package var excludesSlidingEnd: Bool { isUpTo2 }

  /// `max_delay` applies to a `sliding` trigger too.
  package var delaysSlidingEvents: Bool { isUpTo4 }
  /// Each source of a virtual table moves the watermark, even one that the trigger does not read.
  package var watchesAllVirtualSources: Bool { isUpTo4 }
  /// State and interval windows of a trigger close only with a row after the one that ends them.
  package var closesWithLaterRow: Bool { isUpTo4 }
  /// Only the first of several windows with one start is an event.
  package var mergesEqualStarts: Bool { isUpTo4 }
  /// The windows of a trigger are written like those of the older `create stream`: see `EventRules.writesAsWindows`.
  package var writesTriggersAsWindows: Bool { isUpTo4 }
  /// A window opens with its first row, before `true_for` holds, and empty intervals do not open.
  package var opensWindowsAtOnce: Bool { isUpTo4 }
  /// `%%trows` of an opening has all rows of the window so far, not only those of its first timestamp.
  package var opensWithAllRows: Bool { isUpTo4 }
  /// Rows before the start of `fill_history` trigger events too.
  package var triggersBeforeHistory: Bool { isUpTo4 }
  /// The last interval of the history gives no result until it closes.
  package var withholdsLastHistoryInterval: Bool { isUpTo4 }
  /// Each inserted row makes its partition active, even one that the trigger does not count.
  package var countsIgnoredRows: Bool { isUpTo4 }
  /// Partitions to which `subtable` gives one name share that table.
  package var sharesSubtables: Bool { isUpTo4 }
  /// The status of a stream is `ready`, `paused` or `failed`, whatever its syntax is.
  package var showsFormerStatus: Bool { isUpTo4 }

  /// The last state or count window of a partition is not written when the watermark passes its last row.
  package var withholdsLastWindows: Bool { isUpTo8 }
  /// `ignore expired 1` drops the rows of a table that lags, and `ignore update 1` counts values that a statement has
  /// not written. Unlike the other options, this one holds only until the journal records the change of the rules.
  package var beginsWithFormerRowRules: Bool { isUpTo8 }
}
