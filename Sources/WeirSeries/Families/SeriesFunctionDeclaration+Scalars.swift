// The functions that give a value for each row, from that row alone.
extension SeriesFunctionDeclaration {
  private static let square = "st_geomfromtext('POLYGON ((0 0, 2 0, 2 2, 0 2, 0 0))')"

  static let numbers: [SeriesFunctionDeclaration] = [
    .scalar("abs(x)", "The absolute value.", "abs(-2)", gives: "2"),
    .scalar("sign(x)", "-1, 0 or 1, as the number is negative, zero or positive.", "sign(-2)", gives: "-1"),
    .scalar("ceil(x)", "The smallest whole number that is not less than `x`.", "ceil(1.2)", gives: "2"),
    .scalar("floor(x)", "The greatest whole number that is not greater than `x`.", "floor(1.8)", gives: "1"),
    .scalar(
      "round(x, [digits=0])", "Rounds to a number of decimal places, halves away from zero.", "round(1.25, 1)",
      gives: "1.3"),
    .scalar(
      "truncate(x, digits)", "Cuts a number off after a number of decimal places.", "truncate(1.29, 1)", gives: "1.2"),
    .scalar("trunc(x, digits)", "Another name for `truncate`.", "trunc(1.29, 1)", gives: "1.2"),
    .scalar("sqrt(x)", "The square root.", "sqrt(9)", gives: "3"),
    .scalar("pow(x, y)", "`x` to the power of `y`.", "pow(2, 3)", gives: "8"),
    .scalar("exp(x)", "e to the power of `x`.", "exp(0)", gives: "1"),
    .scalar("ln(x)", "The natural logarithm.", "ln(1)", gives: "0"),
    .scalar("log(x, [base])", "The logarithm; without a base the natural one.", "log(8, 2)", gives: "3"),
    .scalar("mod(x, y)", "The remainder of `x / y`, with the sign of `x`.", "mod(-7, 3)", gives: "-1"),
    .scalar("pi()", "The number π.", "round(pi(), 2)", gives: "3.14"),
    .scalar("sin(x)", "The sine of an angle in radians.", "sin(0)", gives: "0"),
    .scalar("cos(x)", "The cosine of an angle in radians.", "cos(0)", gives: "1"),
    .scalar("tan(x)", "The tangent of an angle in radians.", "tan(0)", gives: "0"),
    .scalar("asin(x)", "The inverse sine, in radians.", "asin(0)", gives: "0"),
    .scalar("acos(x)", "The inverse cosine, in radians.", "acos(1)", gives: "0"),
    .scalar("atan(x)", "The inverse tangent, in radians.", "atan(0)", gives: "0"),
    .scalar("degrees(x)", "Converts radians to degrees.", "degrees(pi())", gives: "180"),
    .scalar("radians(x)", "Converts degrees to radians.", "radians(180) / pi()", gives: "1"),
    .scalar("rand([seed])", "A random number from 0 to 1 for each row.", "floor(rand())", gives: "0"),
    .scalar("greatest(x, y, …)", "The greatest argument; null if one is null.", "greatest(1, 3, 2)", gives: "3"),
    .scalar("least(x, y, …)", "The smallest argument; null if one is null.", "least(3, 1, 2)", gives: "1"),
    .scalar("bit_count(x)", "The number of bits that are set.", "bit_count(7)", gives: "3"),
    .scalar("if(condition, x, y)", "`x` if the condition holds, else `y`.", "if(1 < 2, 'a', 'b')", gives: "a"),
    .scalar("ifnull(x, y)", aliases: ["nvl"], "`x`, or `y` if `x` is null.", "ifnull(null, 2)", gives: "2"),
    .scalar("nvl2(x, y, z)", "`y` if `x` is not null, else `z`.", "nvl2(null, 1, 2)", gives: "2"),
    .scalar("nullif(x, y)", "Null if the two are equal, else `x`.", "nullif(1, 2)", gives: "1"),
    .scalar("coalesce(x, …)", "The first argument that is not null.", "coalesce(null, null, 3)", gives: "3"),
    .scalar("isnull(x)", "Whether a value is null.", "isnull(null)", gives: "true"),
    .scalar("isnotnull(x)", "Whether a value is not null.", "isnotnull(null)", gives: "false"),
  ]

  static let strings: [SeriesFunctionDeclaration] = [
    .scalar("lower(s)", "The string in lower case.", "lower('AB')", gives: "ab"),
    .scalar("upper(s)", "The string in upper case.", "upper('ab')", gives: "AB"),
    .scalar("ltrim(s)", "Removes leading blanks.", "ltrim('  a')", gives: "a"),
    .scalar("rtrim(s)", "Removes trailing blanks.", "length(rtrim('a  '))", gives: "1"),
    .scalar(
      "trim([both | leading | trailing] [part from] s)", "Removes blanks, or repetitions of `part`, from the ends.",
      "trim(leading 'x' from 'xxax')", gives: "ax"),
    .scalar("length(s)", "The length in bytes; four for each character of an NCHAR.", "length('né')", gives: "3"),
    .scalar("char_length(s)", "The length in characters.", "char_length('né')", gives: "2"),
    .scalar("ascii(s)", "The first byte as a number.", "ascii('A')", gives: "65"),
    .scalar("char(code, …)", "The string with these bytes.", "char(72, 105)", gives: "Hi"),
    .scalar("concat(s, t, …)", "Joins up to eight strings; null if one is null.", "concat('a', 'b')", gives: "ab"),
    .scalar(
      "concat_ws(separator, s, t, …)", "Joins up to eight strings with a separator.", "concat_ws('-', 'a', 'b')",
      gives: "a-b"),
    .scalar(
      "substr(s, start, [length])", aliases: ["substring"],
      "A part of a string. Characters count from 1, or backwards from -1.", "substr('weir', 2, 2)", gives: "ei"),
    .scalar(
      "substring_index(s, separator, n)",
      "The part before the nth separator; after it, counted from the end, for a negative `n`.",
      "substring_index('a.b.c', '.', 2)", gives: "a.b"),
    .scalar("replace(s, old, new)", "Replaces all occurrences of a string.", "replace('a-b', '-', '+')", gives: "a+b"),
    .scalar("repeat(s, n)", "The string `n` times.", "repeat('ab', 2)", gives: "abab"),
    .scalar(
      "position(part in s)", "The position of the first occurrence, from 1; 0 if there is none.",
      "position('i' in 'weir')", gives: "3"),
    .scalar("strcmp(s, t)", "-1, 0 or 1, as `s` sorts before, with or after `t`.", "strcmp('a', 'b')", gives: "-1"),
    .scalar(
      "find_in_set(s, list, [separator])",
      "The position of a string in a comma-separated list, from 1; 0 if it is missing.", "find_in_set('b', 'a,b')",
      gives: "2"),
    .scalar(
      "like_in_set(pattern, list, [separator])", "The position of the first list member that is `like` a pattern.",
      "like_in_set('b%', 'a,bc')", gives: "2"),
    .scalar(
      "regexp_in_set(pattern, list, [separator])",
      "The position of the first list member that matches a regular expression.", "regexp_in_set('^b', 'ab,bc')",
      gives: "2"),
    .scalar(
      "regexp_extract(s, pattern, [group=1])", "The part that a group of a regular expression matches.",
      "regexp_extract('m42', '([0-9]+)')", gives: "42"),
    .scalar(
      "to_json(s)", "Checks that a string is JSON, and gives it the type JSON.", "to_json('{\"a\":1}')",
      gives: "{\"a\":1}"),
    .scalar("to_base64(s)", aliases: ["base64"], "Encodes a string in Base64.", "to_base64('abc')", gives: "YWJj"),
    .scalar("from_base64(s)", "Decodes a string from Base64.", "from_base64('YWJj')", gives: "abc"),
    .scalar("crc32(s)", "The CRC-32 checksum.", "crc32('abc')", gives: "891568578"),
    .scalar("md5(s)", "The MD5 digest, in hexadecimal.", "substr(md5('abc'), 1, 8)", gives: "90015098"),
    .scalar(
      "sha1(s)", aliases: ["sha"], "The SHA-1 digest, in hexadecimal.", "substr(sha1('abc'), 1, 8)", gives: "a9993e36"),
    .scalar(
      "sha2(s, bits)", "The SHA-2 digest of 224, 256, 384 or 512 bits, in hexadecimal.",
      "substr(sha2('abc', 256), 1, 8)", gives: "ba7816bf"),
    .scalar("mask_full(s, mask)", "Replaces the whole string by a mask.", "mask_full('secret', '*')", gives: "*"),
    .scalar(
      "mask_partial(s, first, last, mask)", "Replaces the first and the last characters by a mask.",
      "mask_partial('secret', 1, 2, '*')", gives: "*ecr**"),
    .scalar("mask_none(s)", "The string unchanged.", "mask_none('secret')", gives: "secret"),
  ]

  static let times: [SeriesFunctionDeclaration] = [
    .scalar("now()", "The time of the statement. The parentheses are optional.", "now() > '2020-01-01'", gives: "true"),
    .scalar("today()", "The last midnight in the session's time zone.", "today() <= now()", gives: "true"),
    .scalar(
      "timezone()", "The name of the session's time zone, which `set timezone` changes.", "length(timezone()) > 0",
      gives: "true"),
    .scalar(
      "timetruncate(time, unit, [usesZone=1])",
      "Rounds a timestamp down to a unit, from `1b` to `1y`. Days and longer units begin at midnight in "
        + "the session's time zone.", "timetruncate('2025-05-15 10:00:00', 1q)", gives: "2025.04.01T00:00:00.000"),
    .scalar(
      "timediff(time, other, [unit])", "`time - other` in whole units; without a unit in ticks of the database.",
      "timediff('2025-01-03', '2025-01-01', 1d)", gives: "2"),
    .scalar(
      "to_iso8601(time, [offset])", "A timestamp as an ISO 8601 string.", "to_iso8601(0, '+08:00')",
      gives: "1970-01-01T08:00:00.000+08:00"),
    .scalar(
      "to_unixtimestamp(s, [asTimestamp=0])", "The ticks since 1970 of a date and time.",
      "to_unixtimestamp('1970-01-01T00:00:01Z')", gives: "1000"),
    .scalar(
      "to_char(time, format)", "Formats a timestamp.", "to_char('2025-05-15', 'dd.mm.yyyy')", gives: "15.05.2025"),
    .scalar(
      "to_timestamp(s, format)", "Parses a timestamp.", "to_timestamp('15.05.2025', 'dd.mm.yyyy')",
      gives: "2025.05.15T00:00:00.000"),
    .scalar("date(time)", "The date, as a string.", "date('2025-05-15 10:00:00')", gives: "2025-05-15"),
    .scalar("quarter(time)", "The quarter of the year, 1 to 4.", "quarter('2025-05-15')", gives: "2"),
    .scalar(
      "week(time, [mode=0])", "The week of the year. The modes 0 to 7 are those of MySQL.", "week('2025-01-05')",
      gives: "1"),
    .scalar("weekofyear(time)", "The ISO 8601 week of the year.", "weekofyear('2025-01-06')", gives: "2"),
    .scalar("weekday(time)", "The day of the week, from 0 for Monday.", "weekday('2025-01-06')", gives: "0"),
    .scalar("dayofweek(time)", "The day of the week, from 1 for Sunday.", "dayofweek('2025-01-06')", gives: "2"),
  ]

  static let shapes: [SeriesFunctionDeclaration] = [
    .scalar(
      "st_geomfromtext(wkt)", "The geometry of a Well-Known Text.", "st_astext(st_geomfromtext('POINT (1 1)'))",
      gives: "POINT (1.000000 1.000000)"),
    .scalar(
      "st_astext(shape)", "The Well-Known Text of a geometry.", "st_astext(st_makepoint(1, 2))",
      gives: "POINT (1.000000 2.000000)"),
    .scalar(
      "st_makepoint(x, y)", "A point.", "st_equals(st_makepoint(1, 1), st_geomfromtext('POINT (1 1)'))", gives: "true"),
    .scalar(
      "st_equals(a, b)", "Whether two geometries have the same points.", "st_equals(\(square), st_makepoint(1, 1))",
      gives: "false"),
    .scalar(
      "st_intersects(a, b)", "Whether two geometries have a point in common.",
      "st_intersects(\(square), st_makepoint(1, 1))", gives: "true"),
    .scalar(
      "st_touches(a, b)", "Whether two geometries meet only at their boundaries.",
      "st_touches(\(square), st_makepoint(0, 1))", gives: "true"),
    .scalar(
      "st_covers(a, b)", "Whether no point of `b` lies outside of `a`.", "st_covers(\(square), st_makepoint(0, 1))",
      gives: "true"),
    .scalar(
      "st_contains(a, b)", "Whether `a` covers `b`, and their interiors meet.",
      "st_contains(\(square), st_makepoint(0, 1))", gives: "false"),
    .scalar(
      "st_containsproperly(a, b)", "Whether `b` lies in the interior of `a`.",
      "st_containsproperly(\(square), st_makepoint(1, 1))", gives: "true"),
  ]

  static let system: [SeriesFunctionDeclaration] = [
    .scalar("database()", "The name of the database in use.", "database()", gives: "demo"),
    .scalar("current_user()", aliases: ["user"], "The name of the session's user.", "current_user()", gives: "admin"),
    .scalar(
      "server_version()", aliases: ["client_version"], "The version of TDengine whose statements Weir has.",
      "server_version()", gives: "3.3.7.0"),
    .scalar("server_status()", "1: the server runs.", "server_status()", gives: "1"),
    .scalar("sleep(seconds)", "Waits before the query runs, and gives 0.", "sleep(0.001)", gives: "0"),
  ]
}
