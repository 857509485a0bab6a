import WeirHost

/// Writes a random script of nested loops that ends.
struct RandomLoops {
  static let integers = [
    "0", "1", "2", "3", "7", "-1", "-5", "1l", "-3l", "1000003l", "2147483647", "-2147483647", "9223372036854775807l",
    "int()", "long()",
  ]
  static let doubles = ["0.0", "0.5", "-2.25", "3.0", "1e308", "double()"]
  static let others = ["true", "false", "bool()", "2h", "short()", "'a'", "1.5f", "2020.01.01", "date()", "NULL"]

  private static let scalars = ["a", "b", "c", "x", "y", "p"]
  private static let containers = ["vi", "vl", "vd", "vb", "vf", "di", "ds", "grid"]
  private static let setup = """
    a = 1; b = 2; c = 3l; x = 0.5; y = -1.5; p = true; z = 1; key = "k"; late = 0
    vi = 3 1 NULL 4 1; vl = long(5 9 2 NULL 6); vd = 0.5 NULL 2.5 -1.0 8.0; vb = true false NULL true false
    vf = float(vd * 0.1); vs = symbol(["k", "m", "", "k", "m"]); grown = array(DOUBLE, 0)
    grid = matrix(1.5 2 NULL 4, 5.0 6 7 8)
    di = dict(0 1 2, long(4 5 6)); ds = dict(`k`m, 1.5 2.5); fn = def(u, w) { return u * 2 + w }

    """
  private static let functions = """
    def mixed(u, w = 3) { return u - w * 2 }
    def limited(u, w) { if (u < w) { return w } else if (u > 100) { u = u % 7 }; u += 1; return u }
    def checked(u, w) { if (u == 3 && w > 2) throw "three"; return w }
    def loud(u, w) { print(u); return w }
    def total(u, w) { for (k in 0:3) { w = w + u; if (w > 50) return k }; return w }
    def bump(mutable u, w) { u = w; return 1 }

    """

  private var random: SeededRandom
  /// Whether the script interrupts itself. Then it calls no functions: the nodes notice Ctrl-C in a call, typed
  /// loops at the next turn.
  private let isInterrupted: Bool
  private let isInFunction: Bool
  /// One in this many choices is an odd value or statement.
  private let oddness: Int
  private var counters: [String] = []
  private var loopCount = 0

  init(seed: UInt64, isInterrupted: Bool) {
    random = SeededRandom(seed: seed)
    self.isInterrupted = isInterrupted
    isInFunction = random.below(2) == 0
    oddness = random.element(of: [8, 30, 200])
  }

  mutating func script() -> String {
    let loops = "for (round in 0:4) {\n\(loop(depth: 2))\n\(loop(depth: 1))\n}\n"
    guard isInFunction else { return Self.functions + Self.setup + loops }
    // Mutable parameters show their values after an error.
    let names = Self.scalars + Self.containers + ["z", "key", "late", "fn", "vs", "grown"]
    let parameters = names.map { "mutable \($0)" }.joined(separator: ", ")
    return Self.functions + "def main(\(parameters)) {\n\(loops)}\n" + Self.setup
      + "result = main(\(names.joined(separator: ", ")))\n"
  }

  private mutating func isOdd() -> Bool { random.below(oddness) == 0 }
  private mutating func one(of texts: String...) -> String { random.element(of: texts) }

  // MARK: Statements

  private mutating func loop(depth: Int) -> String {
    loopCount += 1
    let name = "i\(loopCount)"
    let bound = "(\(random.element(of: counters + ["round", "5"])) % 6)"
    counters.append(name)
    defer { counters.removeLast() }
    let body = block(depth: depth)
    switch random.below(8) {
    case 0, 1: return "\(name) = 0\ndo { \(name) += 1\n\(body) } while (\(name) < 5)"
    case 2: return "\(name) = 0\ndo { \(name) += 1; if (\(name) > 4) break\n\(body) } while (true)"
    case 3: return "for (\(name) in \(one(of: "vi", "vl", "keys(di)", "(1, 2l, 3h)", "3"))) {\n\(body) }"
    case 4 where isOdd(): return "for (other, \(name) in di) {\n\(body) }"
    default: return "for (\(name) in \(one(of: "0", "4", "1l", "0"))\(one(of: ":", ".."))\(bound)) {\n\(body) }"
    }
  }

  private mutating func block(depth: Int) -> String {
    (0...random.below(4)).map { _ in statement(depth: depth) }.joined(separator: "\n")
  }

  private mutating func statement(depth: Int) -> String {
    if isOdd() { return "if (\(condition(1))) { \(oddStatement()) }" }
    switch random.below(depth > 0 ? 12 : 8) {
    case 0, 1: return "\(one(of: "a", "b", "c")) = \(integer(2))"
    case 2: return "\(one(of: "x", "y")) = \(number(2))"
    case 3: return "\(one(of: "a", "c", "x")) \(one(of: "+=", "-=", "*=", "/=")) \(integer(1))"
    case 4 where !isInterrupted && random.below(3) == 0: return "grown.append!(\(number(1)))"
    case 4: return "p = \(condition(2))"
    case 5: return "\(element(isWritten: true)) \(one(of: "=", "=", "+=", "*=")) \(number(1))"
    case 6: return "if (\(condition(1))) { \(one(of: "break", "continue", "continue")) }"
    case 7 where isInterrupted: return "late += 1; if (late > \(random.below(20))) { z = interrupt(0) }"
    case 7: return "print(\(number(2)))"
    case 8, 9: return loop(depth: depth - 1)
    case 10: return "if (\(condition(2))) {\n\(block(depth: depth - 1)) } else {\n\(block(depth: 0)) }"
    default:
      return "if (\(condition(1))) {\n\(block(depth: 0)) } else if (\(condition(1))) {\n\(block(depth: depth - 1)) }"
    }
  }

  private mutating func oddStatement() -> String {
    let variable = random.element(of: Self.scalars)
    switch random.below(9) {
    case 0: return "throw \"stop\""
    case 1: return "\(variable) = \(random.element(of: Self.others + Self.doubles + ["\"text\"", "1 2", "1..1"]))"
    case 2: return "undef(\"\(variable)\")"
    case 3: return "\(one(of: "vi", "vd", "di")) = \(one(of: "vl", "vd", "float(vi)", "(1, 2.5, 3l, 4, 5)"))"
    case 4: return "vi[\(integer(1))] = \(number(1))"
    case 5 where isInFunction: return "return \(number(1))"
    case 6: return "fn = \(one(of: "mixed", "limited", "add", "def(u, w) { return u + a + vl[1] }"))"
    case 7: return "key = \(one(of: "`m", "`new"))"
    default: return "try {\n\(block(depth: 0)) } catch (ex) { print(ex[1]) }"
    }
  }

  // MARK: Expressions

  private mutating func element(isWritten: Bool) -> String {
    let container = random.element(of: Self.containers)
    if container == "ds" { return "ds[\(one(of: "key", "`m"))]" }
    let counter = random.element(of: counters)
    if container == "grid" { return "grid[\(counter) & 3, \(isOdd() ? integer(0) : "1")]" }
    return "\(container)[\(isWritten ? "(\(counter) & 3)" : isOdd() ? integer(1) : counter)]"
  }

  private mutating func integer(_ depth: Int) -> String {
    if isOdd() { return random.below(2) == 0 ? number(depth) : "(\(random.element(of: Self.integers + Self.others)))" }
    switch random.below(depth > 0 ? 12 : 4) {
    case 0: return one(of: "a", "b", "c")
    case 1: return random.element(of: counters)
    case 2: return "(\(random.element(of: Array(Self.integers.dropLast(2)))))"
    case 3: return "\(one(of: "vi", "vl", "di"))[\(random.element(of: counters))]"
    case 4: return "\(one(of: "int", "long", "-", "abs"))(\(integer(depth - 1)))"
    case 5: return "(\(condition(depth - 1)) ? \(integer(depth - 1)) : \(integer(depth - 1)))"
    case 7 where !isInterrupted:
      return "\(one(of: "min(", "max(", "mod(", "iif(p, "))\(integer(depth - 1)), \(integer(depth - 1)))"
    case 6 where !isInterrupted: return call(integer(depth - 1), integer(depth - 1))
    default:
      let operation = one(of: "+", "+", "-", "-", "*", "*", "/", "%", "%", "&", "|", "^", "<<", ">>")
      return "(\(integer(depth - 1)) \(operation) \(integer(depth - 1)))"
    }
  }

  private mutating func number(_ depth: Int) -> String {
    switch random.below(depth > 0 ? 9 : 4) {
    case 0: return one(of: "x", "y")
    case 1: return "(\(random.element(of: Self.doubles)))"
    case 2: return integer(depth)
    case 3: return element(isWritten: false)
    case 4:
      let call = one(of: "sqrt(", "double(", "float(", "-(", "floor(", "abs(", "signum(", "cdfNormal(0, 1, ")
      return random.below(8) == 0 ? "round(\(number(depth - 1)), b)" : "\(call)\(number(depth - 1)))"
    case 5 where !isInterrupted: return call(number(depth - 1), number(depth - 1))
    default: return "(\(number(depth - 1)) \(one(of: "+", "-", "*", "/", "\\", "%")) \(number(depth - 1)))"
    }
  }

  private mutating func call(_ first: String, _ second: String) -> String {
    if isOdd() { return one(of: "bump(a, \(second))", "mixed(\(first))", "mixed(w = \(first), u = \(second))") }
    return "\(one(of: "mixed", "limited", "limited", "checked", "loud", "total", "fn", "fn"))(\(first), \(second))"
  }

  private mutating func condition(_ depth: Int) -> String {
    switch random.below(depth > 0 ? 9 : 5) {
    case 0 where random.below(4) == 0: return "(vs[\(random.element(of: counters))] \(one(of: "==", "!=", "<")) key)"
    case 0: return one(of: "p", "vb[\(random.element(of: counters))]", "(a % 2)", "isNull(x)", "(key == `k)")
    case 1, 2: return "(\(integer(depth)) \(one(of: "<", "<=", "==", "!=", ">", ">=")) \(integer(0)))"
    case 3, 4: return "(\(number(depth)) \(one(of: "<", "<=", "==", "!=", ">", ">=")) \(number(0)))"
    case 5: return "(!\(condition(depth - 1)))"
    default: return "(\(condition(depth - 1)) \(one(of: "&&", "||", "or")) \(condition(depth - 1)))"
    }
  }
}
