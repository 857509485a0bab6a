import Weir
import WeirHost
import WeirRuntime
import WeirSeries
import WeirTables

/// `weir-bench functions [ROWS] [WORD]`: times every built-in that goes row by row and has WORD in its name, of both
/// languages, on columns of each kind that its example takes. Moving, cumulative and row functions also get a matrix of
/// 1,000 rows, and windows of 20. Prints nanoseconds for a row or cell, slowest first.
///
/// The calls come from the samples of the help texts, with a column in place of one argument. Other vectors of
/// that argument's length are repeated beside it.
func benchmarkFunctions(_ words: [String]) throws {
  // The command sets up `malloc` in this way.
  BufferPool.keepFreedMemory()
  var sweep = try FunctionSweep(rows: max(1, words.first.flatMap { Int($0) } ?? 1_000_000))
  let isWanted = { (name: String) in words.count < 2 || name.contains(words[1]) }
  for function in LanguageCatalog.declarations
  where function.goesRowByRow && function.running == nil && !function.isAggregate && isWanted(function.name) {
    sweep.time(function)
  }
  for function in LanguageCatalog.declarations where isWanted(function.name) && !function.isElementwise {
    let isRowFunction = function.name.hasPrefix("row") && function.name.dropFirst(3).first?.isUppercase == true
    if isRowFunction || function.running != nil && !function.isAggregate {
      sweep.timeAlongLines(function, takesVectors: !isRowFunction)
    }
  }
  for function in SeriesFunctionDeclaration.rowByRow where isWanted(function.name) { sweep.time(function) }
  sweep.report()
}

private struct FunctionSweep {
  private struct Timing {
    let function: String
    let kind: String
    let nanoseconds: Double

    /// The goal: 100 ns for a row of short strings, 30 ns for any other.
    var isSlow: Bool { nanoseconds > (["STRING", "SYMBOL", "VARCHAR"].contains { kind.hasSuffix($0) } ? 100 : 30) }
  }

  private let rows: Int
  /// A session for each language: `use` changes how queries are read.
  private let script = Session()
  private let series = Session()
  private var timings: [Timing] = []
  private var untimed: [String] = []

  init(rows: Int) throws {
    self.rows = rows
    let columns = """
      setRandomSeed(1); rowCount = \(rows)
      ofINT = rand(1000, rowCount) + 1; ofDOUBLE = rand(1.0, rowCount)
      ofSTRING = "ab c" + string(rand(1000000, rowCount)); ofSYMBOL = symbol("ab c" + string(rand(1000, rowCount)))
      ofDATE = 2020.01.01 + rand(2000, rowCount)
      ofTIMESTAMP = 2020.01.01T00:00:00.000 + rand(2000000000, rowCount) * 50l
      """
    try script.evaluate(columns)
    try script.evaluate(
      """
      besideDOUBLE = rand(1.0, rowCount); lines = min(1000, rowCount); cells = rowCount / lines * lines
      ofMatrix = ofDOUBLE[0:cells]$lines:(rowCount / lines)
      besideMatrix = besideDOUBLE[0:cells]$lines:(rowCount / lines)
      timesDOUBLE = 1..rowCount; timesMatrix = 1..lines
      """)
    try series.evaluate(columns)
    try series.evaluate(
      """
      create database sweep; use sweep;
      create table t (ts timestamp, of_int int, of_double double, of_varchar varchar(20), of_timestamp timestamp);
      """)
    try series.evaluate(
      """
      seriesTable(`t).append!(table(timestamp(1..rowCount) as ts, ofINT as of_int, ofDOUBLE as of_double,
        ofSTRING as of_varchar, ofTIMESTAMP as of_timestamp))
      """)
  }

  mutating func time(_ function: Builtin) {
    let index = function.rowArguments?.lowerBound ?? 0
    guard var arguments = arguments(of: function.name, in: function.help?.sampleScript ?? ""), index < arguments.count,
      let model = try? script.evaluate("ofExample = take(\(arguments[index]), rowCount); ofExample[0]")
    else { return untimed.append(function.name) }
    let first = arguments[index]
    for other in arguments.indices
    where other != index && function.tests == nil && function.rowArguments?.contains(other) ?? true {
      // An error says that the argument is not such a vector.
      let test = "form(\(arguments[other])) == VECTOR and size(\(arguments[other])) == size(\(first))"
      let repeating = "if (!(\(test))) throw \"no column\"; beside\(other) = take(\(arguments[other]), rowCount)"
      do { try script.evaluate(repeating) } catch { continue }
      arguments[other] = "beside\(other)"
    }
    let type = model.cell.elementType
    let kinds =
      type.isNumeric
      ? ["INT", "DOUBLE"] : type.isLiteral ? ["STRING", "SYMBOL"] : type.hasDate ? ["DATE", "TIMESTAMP"] : []
    let columns = kinds.map { ($0, "of" + $0) } + [("example " + type.name, "ofExample")]
    time(function.name, in: script, columns) { column in
      var own = arguments
      own[index] = column
      return "assert size(\(function.name)(\(own.joined(separator: ", ")))) == rowCount"
    }
  }

  /// Puts columns in place of the parameters `X`, `Y` and `T`.
  mutating func timeAlongLines(_ function: Builtin, takesVectors: Bool) {
    guard let written = arguments(of: function.name, in: function.help?.sampleScript ?? ""),
      let parameters = arguments(of: function.name, in: function.signature)
    else { return untimed.append(function.name) }
    time(function.name, in: script, (takesVectors ? [("DOUBLE", "DOUBLE")] : []) + [("matrix", "Matrix")]) { kind in
      var hasColumn = false
      let further = parameters.last?.hasPrefix("args") == true ? "args" : ""
      let own = zip(written, parameters + repeatElement(further, count: written.count)).map { argument, parameter in
        if argument.contains("other=") { return "other=beside" + kind }
        switch parameter.filter(\.isLetter) {
        case "X", "Y", "S", "obj", "args", "funcArgs", "high", "low", "close":
          defer { hasColumn = true }
          return (hasColumn ? "beside" : "of") + kind
        case "T": return "times" + kind
        case "window": return "20"
        default: return argument
        }
      }
      return "assert \(hasColumn); result = \(function.name)(\(own.joined(separator: ", ")))"
    }
  }

  mutating func time(_ function: SeriesFunctionDeclaration) {
    let name = "\(function.name) (time series)"
    let call = function.help?.sampleScript?.split(separator: "select ").last?.dropLast(" x;".count) ?? ""
    guard !function.signature.hasSuffix("()") else { return }
    guard let arguments = arguments(of: function.name, in: String(call)), let written = arguments.first else {
      return untimed.append(name)
    }
    // The column takes the place of the last string in `position('i' in 'weir')`.
    let start =
      written.hasSuffix("'") ? written.dropLast().lastIndex(of: "'") ?? written.startIndex : written.startIndex
    let (keywords, first) = (String(written[..<start]), written[start...])
    let isTime = function.signature.contains("(time") && first.hasPrefix("'")
    let kinds =
      isTime ? ["TIMESTAMP"] : first.hasPrefix("'") ? ["VARCHAR"] : Double(first) != nil ? ["INT", "DOUBLE"] : []
    let example = ("example" + (first.contains("'") ? " VARCHAR" : ""), "e")
    time(name, in: series, kinds.map { ($0, "of_" + $0.lowercased()) } + [example]) { column in
      let source = column == "e" ? "(select \(first) e from t)" : "t"
      let all = ([keywords + column] + arguments.dropFirst()).joined(separator: ", ")
      return "select count(\(function.name)(\(all))) from \(source);"
    }
  }

  /// Records the best of three runs for each column that the function takes; one run where it takes a second.
  private mutating func time(
    _ function: String, in session: Session, _ columns: [(kind: String, name: String)], _ statement: (String) -> String
  ) {
    let before = timings.count
    for (kind, name) in columns {
      var best: Int64?
      for _ in 0..<3 where best ?? 0 < 1_000_000_000 {
        let start = host.clock.monotonicNanoseconds()
        // An error says that the function does not take this kind.
        do { try session.evaluate(statement(name)) } catch { break }
        best = min(best ?? .max, host.clock.monotonicNanoseconds() - start)
      }
      if let best { timings.append(Timing(function: function, kind: kind, nanoseconds: Double(best) / Double(rows))) }
    }
    if timings.count == before { untimed.append(function) }
  }

  /// The arguments of the first call of a function in an example of one statement; nil for other examples.
  private func arguments(of name: String, in example: String) -> [String]? {
    let isWordPart = { (letter: Character?) in letter?.isLetter == true || letter?.isNumber == true || letter == "." }
    guard let call = example.ranges(of: name + "(").first(where: { !isWordPart(example[..<$0.lowerBound].last) }),
      !example[..<call.lowerBound].contains(where: { $0 == ";" || $0 == "\n" })
    else { return nil }
    var (arguments, depth, quote) = ([""], 0, Character?.none)
    for letter in example[call.upperBound...] {
      if quote != nil {
        if letter == quote { quote = nil }
      } else if letter == "\"" || letter == "'" {
        quote = letter
      } else if "([{".contains(letter) {
        depth += 1
      } else if ")]}".contains(letter) {
        guard depth > 0 else { return arguments == [""] ? [] : arguments }
        depth -= 1
      } else if letter == ",", depth == 0 {
        arguments.append("")
        continue
      }
      arguments[arguments.count - 1].append(letter)
    }
    return nil
  }

  func report() {
    for timing in timings.sorted(by: { $0.nanoseconds > $1.nanoseconds }) {
      print("\((timing.nanoseconds * 10).rounded() / 10)\t\(timing.function)\t\(timing.kind)")
    }
    let slow = Set(timings.filter(\.isSlow).map(\.function)).sorted()
    print("above 30 ns, or 100 ns for strings: \(slow.count) of \(Set(timings.map(\.function)).count) functions")
    print(slow.joined(separator: ", "))
    print("not timed, for want of an example with a column: \(untimed.joined(separator: ", "))")
  }
}
