import WeirSyntax
import WeirTables

/// The structural identity of an expression. Two expressions of one query with equal keys compute the same.
///
///     binder.key(of: sum(t.Price * 2)) == binder.key(of: (price * 2).sum())
///
/// A column counts by its index, a function by its identity, an argument by its parameter, a scalar by its type and
/// bits, and a vector, tuple or set by its elements. Any other value counts by its identity, and any other name by its
/// spelling. When in doubt, keys differ: that costs time, and never an answer.
///
/// A volatile call has a key too, so that an item can repeat a key of `group by`. Code that computes equal parts once
/// must ask for the `Stability` itself.
package struct ExpressionKey: Hashable {
  /// The meaning of a part of an expression, by the rules of a dialect.
  package enum Meaning {
    case column(Int)
    case function(Function)
    /// A name in the spelling that the dialect compares: for example in small letters, where case does not matter.
    case word(String)
    /// A constant whose text has another value than in the script language.
    case literal
  }

  /// - Parameter isCalled: whether the part is the function of a call.
  /// - Returns: nil for a part that has no other meaning than its syntax shows.
  package typealias Resolver = (_ part: Expression, _ isCalled: Bool) -> Meaning?

  private let bytes: [UInt8]
  /// The vectors, which `bytes` only mentions, because they may be long.
  private let vectors: [Vector]
  /// Keeps the objects whose addresses are in `bytes`, so that no others get these addresses.
  private let objects: [AnyObject]

  /// - Parameter resolve: is not asked within subqueries, lambdas and metacode, which have names of their own.
  package init(_ expression: Expression, resolve: @escaping Resolver) {
    let writer = KeyWriter(resolve: resolve)
    writer.add(expression)
    self.init(writer)
  }

  /// The identity of an expression whose names are not resolved yet, and so count as they are written.
  package init(written expression: Expression) {
    let writer = KeyWriter { _, _ in nil }
    writer.knowsColumns = false
    writer.add(expression)
    self.init(writer)
  }

  package init(column: Int) { self.init(Expression(.star)) { _, _ in .column(column) } }

  /// The identity of metacode, whose names count as they are written.
  package init(_ content: Metacode) {
    let writer = KeyWriter { _, _ in nil }
    writer.knowsColumns = false
    writer.add(content)
    self.init(writer)
  }

  /// The identity of metacode in its canonical spelling, in which `a:b` is `pair(a, b)`, and all quotes are alike.
  init(sourceOf content: Metacode) {
    let writer = KeyWriter()
    writer.add(sourceOf: content)
    self.init(writer)
  }

  private init(_ writer: KeyWriter) {
    bytes = writer.bytes
    vectors = writer.vectors
    objects = writer.objects
  }

  package static func == (left: ExpressionKey, right: ExpressionKey) -> Bool {
    left.bytes == right.bytes && left.vectors.elementsEqual(right.vectors, by: haveSameElements)
  }

  package func hash(into hasher: inout Hasher) { bytes.withUnsafeBytes { hasher.combine(bytes: $0) } }

  /// - Precondition: both have one type and one length, which are in `bytes`.
  private static func haveSameElements(_ left: Vector, _ right: Vector) -> Bool {
    left === right
      || (0..<left.count).allSatisfy { row in
        let one = left.cell(at: row)
        let other = right.cell(at: row)
        return one.isHeap ? KeyHash.equals(one, other) : one.bits == other.bits
      }
  }
}
