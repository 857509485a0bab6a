import WeirHost

/// Writes a random script whose loops stay in machine code for most of their turns.
///
/// In contrast to `RandomLoops`, nearly all statements have a typed form, and each one mixes its result into a record.
/// The special values are in the vectors, so that one instruction meets both ordinary and special operands.
struct NumericLoops {
  /// The loops of a script, without the inner ones.
  static let loopCount: Int = 4

  private static let ints = (
    usual: ["0", "1", "2", "3", "5", "31", "-1", "-7", "100", "46341"],
    special: ["int()", "2147483647", "-2147483647", "1073741824", "32"]
  )
  private static let longs = (
    usual: ["0l", "1l", "3l", "-2l", "63l", "1000003l", "-99999999977l"],
    special: ["long()", "9223372036854775807l", "-9223372036854775807l", "4611686018427387904l", "-2147483648l", "64l"]
  )
  private static let doubles = (
    usual: ["0.5", "-2.25", "3.0", "0.1", "1e-3", "-7.7", "123456.789", "0.0"],
    special: ["double()", "inf", "-inf", "inf * 0", "1.7976931348623157e308", "-1e308", "5e-324", "-1 * 0.0", "-4e38"]
  )
  private static let names = [
    "a", "b", "c", "k", "m", "n", "x", "y", "z", "u0", "u1", "u2", "u3", "u4", "u5", "u6", "p", "f", "any", "vi", "vl",
    "vd", "vb", "vf", "vh", "grid", "counts", "twin", "grown", "sums", "marks", "d", "fn",
  ]

  private var random: SeededRandom
  /// One in this many elements and statements is special.
  private let oddness: Int

  init(seed: UInt64) {
    random = SeededRandom(seed: seed)
    oddness = random.element(of: [6, 20, 100])
  }

  mutating func script() -> String {
    let setup = """
      def mixed(u, w) { if (u < w) return w - u; return u * 2 + w }
      setRandomSeed(\(random.below(1000) + 1)); inf = 1e308 * 10
      a = 1; b = 2; c = 3; k = 4l; m = 5l; n = 6l; x = 0.5; y = -1.5; z = 2.0; p = true; f = 1.5f; any = 0
      u0 = 0.1; u1 = 1.1; u2 = 2.1; u3 = 3.1; u4 = 4.1; u5 = 5.1; u6 = 6.1
      vi = \(vector(Self.ints)); vl = \(vector(Self.longs))
      vd = \(vector(Self.doubles))
      vb = vi > 1; vb[3] = \(isOdd() ? "NULL" : "true"); vf = float(vd); vh = short(vi % 100)
      \(one(of: "", "&"))twin = vd
      grid = matrix(vd[0:4], vd[4:8]); counts = matrix(vi[0:4], vi[4:8]); d = dict(0 1 2, 0.5 1.5 2.5)
      grown = array(DOUBLE, 1); sums = array(DOUBLE, 64); marks = array(LONG, 64)
      def closure(held) { return j -> held[j] }
      fn = closure(vl)

      """
    // An error of the last loop ends the script, so that its location is compared too.
    let caught = (1..<Self.loopCount).map { _ in "try { \(loop()) } catch (ex) { print(ex[1]) }\n" }
    let loops = caught.joined() + loop() + "\n"
    guard random.below(2) == 0 else { return setup + loops }
    // The second call has other types.
    let parameters = Self.names.map { "mutable \($0)" }.joined(separator: ", ")
    let others = Self.names.map { ["vl": "vi", "vi": "vl"][$0] ?? $0 }
    return setup + "def main(\(parameters)) {\n\(loops)}\n"
      + [Self.names, others].map { "main(\($0.joined(separator: ", ")))\n" }.joined()
  }

  private mutating func isOdd() -> Bool { random.below(oddness) == 0 }
  private mutating func one(of texts: String...) -> String { random.element(of: texts) }

  private mutating func vector(_ values: (usual: [String], special: [String])) -> String {
    "[" + (0..<8).map { _ in random.element(of: isOdd() ? values.special : values.usual) }.joined(separator: ", ") + "]"
  }

  // MARK: Statements

  private mutating func loop() -> String {
    let body = (0...random.below(4)).map { _ in statement(depth: 1) }.joined(separator: "\n")
    // The prints show the values before a later loop overwrites them.
    let record = "\nprint(sums); print(marks)"
    switch random.below(5) {
    case 0: return "i = -1\ndo { i += 1\n\(body) } while (i < 39)" + record
    case 1: return "for (i in \(one(of: "39..0", "0l:40", "0 + 0..39"))) {\n\(body) }" + record
    default: return "for (i in 0:40) {\n\(body) }" + record
    }
  }

  private mutating func statement(depth: Int) -> String {
    if isOdd() { return "if (i % 13 == \(random.below(13))) { \(oddStatement()) }" }
    switch random.below(depth > 0 ? 13 : 10) {
    case 0: return assignment(one(of: "a", "b", "c"), int(2), record: "marks")
    case 1: return assignment(one(of: "k", "m", "n"), long(2), record: "marks")
    case 2, 3: return assignment(doubleVariable(), double(3), record: "sums")
    case 4: return "p = \(truth(2)); marks[i] = marks[i] * 3 + iif(p, 1, 2)"
    case 5: return "\(one(of: "vd", "twin", "vf", "sums"))[\(index())] \(one(of: "=", "=", "+=")) \(double(1))"
    case 6: return "\(one(of: "vi", "vl", "vh"))[\(index())] = \(random.below(2) == 0 ? int(1) : long(1))"
    case 7: return one(of: "grid[i & 3, \(index()) / 4] = \(double(1))", "vb[\(index())] = \(truth(1))")
    case 8:
      // A loop over `vd` would double it in each turn, when `twin` is another name for it.
      let limited = "if (size(twin) < 30) { twin.append!(x) }"
      return one(of: "grown.append!(\(double(1)))", limited, "d[i % 5] = \(double(1))")
    case 9: return assignment("f", "f \(one(of: "+", "*", "-")) vf[\(index())]; f = -vf[\(index())]", record: "sums")
    case 10: return "if (\(truth(2))) { \(statement(depth: 0)) } else { \(statement(depth: 0)) }"
    case 11: return "for (any in \(one(of: "vi", "vd", "vb", "vf", "vl"))) { sums[i] += any; \(statement(depth: 0)) }"
    default: return "for (j in 0:(i % 7)) { marks[j] += j; if (\(truth(1))) continue; \(statement(depth: 0)) }"
    }
  }

  /// A null would stay in the variable for all further turns, so it is replaced after it was recorded.
  private mutating func assignment(_ name: String, _ value: String, record: String) -> String {
    let fresh = ["f": "0.5f"][name] ?? (record == "sums" ? "0.25" : "abc".contains(name) ? "3" : "3l")
    return "\(name) = \(value); \(record)[i + \(random.below(24))] = \(name); if (isNull(\(name))) \(name) = \(fresh)"
  }

  private mutating func oddStatement() -> String {
    switch random.below(7) {
    case 0: one(of: "a = 2.5", "x = 3", "k = 1", "any = 1 2", "any = `text", "b = 7l", "y = 1.5f")
    case 1: one(of: "twin = vd", "vd = twin", "any = sums", "any = grid", "twin = grown.take(8)")
    case 2: one(of: "vi = vl", "vl = vi", "vd = vf", "grid = counts", "vi = vi[0:5]")
    case 3: "vd[\(int(1))] = 1.0"
    case 4: "x = \(one(of: "vd[\(long(1))]", "grid[\(int(0)), \(int(0))]"))"
    case 5: "if (i > 20) \(one(of: "break", "throw \"stop\""))"
    default: "print(\(double(1)))"
    }
  }

  // MARK: Expressions

  private mutating func index() -> String { "((i + \(random.below(8))) \(one(of: "& 7", "% 8", "% 7")))" }
  private mutating func doubleVariable() -> String { one(of: "x", "y", "z", "u\(random.below(7))") }

  private mutating func int(_ depth: Int) -> String {
    switch random.below(depth > 0 ? 9 : 4) {
    case 0: one(of: "a", "b", "c", "i")
    case 1: "(\(random.element(of: Self.ints.usual)))"
    case 2, 3: one(of: "vi[\(index())]", "vi[\(index())]", "counts[i & 3, i & 1]", "size(\(one(of: "twin", "grown")))")
    case 4: "\(one(of: "abs", "-", "int"))(\(int(depth - 1)))"
    case 5: "\(one(of: "min(", "max(", "mixed(", "iif(p, "))\(int(depth - 1)), \(int(depth - 1)))"
    default: "(\(int(depth - 1)) \(integerOperator()) \(int(depth - 1)))"
    }
  }

  private mutating func long(_ depth: Int) -> String {
    switch random.below(depth > 0 ? 9 : 4) {
    case 0: one(of: "k", "m", "n")
    case 1: "(\(random.element(of: Self.longs.usual)))"
    case 2, 3: one(of: "vl[\(index())]", "vl[\(index())]", "fn(\(index()))", "long(\(int(0)))", "rand(9l, 1)[0]")
    case 4: random.below(2) == 0 ? "floor(\(double(depth - 1)))" : "\(one(of: "abs", "-"))(\(long(depth - 1)))"
    case 5: "\(one(of: "min", "max"))(\(long(depth - 1)), \(integer(depth - 1)))"
    default: "(\(long(depth - 1)) \(integerOperator()) \(integer(depth - 1)))"
    }
  }

  private mutating func integer(_ depth: Int) -> String { random.below(2) == 0 ? int(depth) : long(depth) }

  private mutating func integerOperator() -> String {
    one(of: "+", "-", "*", "/", "/", "%", "%", "&", "|", "^", "<<", ">>")
  }

  private mutating func double(_ depth: Int) -> String {
    switch random.below(depth > 0 ? 12 : 4) {
    case 0: doubleVariable()
    case 1: "(\(random.element(of: Self.doubles.usual)))"
    case 2: "\(one(of: "vd", "twin"))[\(index())]"
    case 3: one(of: "vd[\(index())]", "grid[i & 3, i & 1]", "grown[size(grown) - 1]", "d[i % 3]", "rand(1.0, 1)[0]")
    case 4: "\(one(of: "abs(", "-(", "sqrt(", "sqrt(", "exp(", "log(", "cdfNormal(0, 1, "))\(double(depth - 1)))"
    case 5: "\(one(of: "min(", "max(", "mixed(", "iif(p, "))\(double(depth - 1)), \(double(depth - 1)))"
    case 6: one(of: "pow(\(double(depth - 1)), \(one(of: "2", "2.0", "3")))", "double(\(integer(depth - 1)))")
    case 7: one(of: "(\(integer(depth - 1)) \\ \(integer(0)))", "(\(double(0)) * \(integer(depth - 1)))")
    default: "(\(double(depth - 1)) \(one(of: "+", "+", "-", "-", "*", "*", "/", "\\", "%")) \(double(depth - 1)))"
    }
  }

  private mutating func truth(_ depth: Int) -> String {
    let comparison = one(of: "<", "<=", "==", "!=", ">", ">=")
    return switch random.below(depth > 0 ? 7 : 4) {
    case 0: "(\(integer(depth)) \(comparison) \(integer(0)))"
    case 1: "(\(double(depth)) \(comparison) \(random.below(4) == 0 ? integer(0) : double(0)))"
    case 2: "\(one(of: "isNull", "isValid"))(\(random.below(2) == 0 ? integer(0) : double(0)))"
    case 3: one(of: "p", "vb[\(index())]")
    case 4: "(\(truth(depth - 1)) \(one(of: "==", "!=")) \(truth(depth - 1)))"
    default: "(\(truth(depth - 1)) \(one(of: "&&", "||")) \(one(of: "", "!"))\(truth(depth - 1)))"
    }
  }
}
