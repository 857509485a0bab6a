// The functions that read several rows.
extension SeriesFunctionDeclaration {
  static let aggregates: [SeriesFunctionDeclaration] = [
    .aggregate("count(x | *)", "The number of values that are not null, or of rows.", "count(*)", gives: "4"),
    .aggregate("sum(x)", "The sum.", "sum(v)", gives: "16"),
    .aggregate("avg(x)", "The mean.", "avg(v)", gives: "4"),
    .aggregate("spread(x)", "The greatest value less the smallest.", "spread(v)", gives: "6"),
    .aggregate("variance(x)", aliases: ["var_pop"], "The variance of a population.", "variance(v)", gives: "4.5"),
    .aggregate("var_samp(x)", "The variance of a sample.", "var_samp(v)", gives: "6"),
    .aggregate(
      "stddev(x)", aliases: ["std", "stddev_pop"], "The standard deviation of a population.", "round(stddev(v), 2)",
      gives: "2.12"),
    .aggregate("stddev_samp(x)", "The standard deviation of a sample.", "round(stddev_samp(v), 2)", gives: "2.45"),
    .aggregate("median(x)", "The median.", "median(v)", gives: "4"),
    .aggregate(
      "percentile(x, percent, …)", "The percentile, interpolated between the nearest values.", "percentile(v, 25)",
      gives: "3.25"),
    .aggregate(
      "apercentile(x, percent, [method])",
      "An estimated percentile. It is exact with 't-digest', and for more than 500 distinct values.",
      "apercentile(v, 50, 't-digest')", gives: "4"),
    .aggregate(
      "hyperloglog(x)", "The number of distinct values. Weir counts them exactly.", "hyperloglog(v)", gives: "3"),
    .aggregate("mode(x)", "The most frequent value.", "mode(v)", gives: "4"),
    .aggregate(
      "group_concat(s, …, separator)", "Joins the strings of all rows.", "group_concat(cast(v as varchar(2)), '-')",
      gives: "1-4-4-7"),
    .aggregate(
      "histogram(x, kind, bins, [normalized])",
      "A row for each bin, with the count of its values. `kind` is 'user_input', 'linear_bin' or 'log_bin'.",
      "histogram(v, 'user_input', '[0, 5]', 0)", gives: "{\"lower_bin\":0, \"upper_bin\":5, \"count\":3}"),
    .aggregate(
      "leastsquares(y, start, step)", "The regression line, for x values that begin at `start` and grow by `step`.",
      "leastsquares(v, 0, 1)", gives: "{slop:1.800000, intercept:1.300000}"),
    .aggregate("twa(x)", "The time-weighted average of the line through the values.", "twa(v)", gives: "4"),
    .aggregate("elapsed(ts, [unit])", "The time from the first row to the last.", "elapsed(ts, 1s)", gives: "30"),
    .aggregate("irate(x)", "The increase per second between the last two rows.", "irate(v)", gives: "0.3"),
    .aggregate("min(x)", "The smallest value. Plain columns beside it come from its row.", "min(v)", gives: "1"),
    .aggregate("max(x)", "The greatest value. Plain columns beside it come from its row.", "max(v)", gives: "7"),
    .aggregate("first(x | *, …)", "The earliest value that is not null.", "first(v)", gives: "1"),
    .aggregate("last(x | *, …)", "The latest value that is not null.", "last(v)", gives: "7"),
    .aggregate("last_row(x | *, …)", "The value in the latest row, also if it is null.", "last_row(v)", gives: "7"),
    .aggregate(
      "cols(selection, x, …)", "Columns of the row that a function such as `max` or `last` selects.",
      "cols(min(v), v * 10)", gives: "10"),
  ]

  static let sequences: [SeriesFunctionDeclaration] = [
    .sequence("top(x, n)", "The `n` greatest values.", "top(v, 2)", gives: "[4,7]"),
    .sequence("bottom(x, n)", "The `n` smallest values.", "bottom(v, 2)", gives: "[1,4]"),
    .sequence(
      "tail(x, n, [offset=0])", "The last `n` values, before the last `offset` rows; the latest first.", "tail(v, 2)",
      gives: "[7,4]"),
    .sequence("unique(x)", "Each distinct value, from its first row.", "unique(v)", gives: "[1,4,7]"),
    .sequence("sample(x, n)", "`n` of the values, chosen at random.", "sample(v, 4)", gives: "[1,4,4,7]"),
    .sequence("csum(x)", "The cumulative sum.", "csum(v)", gives: "[1,5,9,16]"),
    .sequence(
      "diff(x, [option=0])", "The difference from the previous value. With option 1 a negative difference is null.",
      "diff(v)", gives: "[3,0,3]"),
    .sequence("mavg(x, n)", "The mean of each `n` consecutive values.", "mavg(v, 2)", gives: "[2.5,4,5.5]"),
    .sequence(
      "derivative(x, unit, ignoreNegative)", "The change per unit of time since the previous value.",
      "derivative(v, 10s, 0)", gives: "[3,0,3]"),
    .sequence("lag(x, n, [default])", "The value `n` rows earlier.", "lag(v, 1, 0)", gives: "[0,1,4,4]"),
    .sequence("lead(x, n, [default])", "The value `n` rows later.", "lead(v, 1, 0)", gives: "[4,4,7,0]"),
    .sequence(
      "fill_forward(x)", "Replaces each null by the last value before it.", "fill_forward(nullif(v, 4))",
      gives: "[1,1,1,7]"),
    .sequence(
      "statecount(x, comparison, value)",
      "The number of consecutive rows for which a comparison ('LT', 'LE', 'GT', 'GE', 'EQ', 'NE') has "
        + "held; -1 if it does not hold.", "statecount(v, 'GT', 2)", gives: "[-1,1,2,3]"),
    .sequence(
      "stateduration(x, comparison, value, [unit])",
      "The time for which a comparison has held; -1 if it does not hold.", "stateduration(v, 'GT', 2, 1s)",
      gives: "[-1,0,10,20]"),
    .sequence(
      "interp(x, [ignoreNull=0])", "The values at the times that `range` and `every` name, found as `fill` says.",
      "interp(v)", clauses: "range(0, 10000) every(5s) fill(linear)", gives: "[1,2,4]"),
    .sequence(
      "_group_key(key)", "The value of an expression of `partition by`.", "_group_key(v > 2)",
      clauses: "partition by v > 2", gives: "[false,true,true,true]"),
  ]
}
