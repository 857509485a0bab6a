import WeirTables

/// A shape in well-known text, such as `POINT (1.000000 2.000000)`.
struct ShapeText {
  /// In the one spelling that shapes are stored in.
  private(set) var text = ""
  /// The points, lines and areas that the shape has.
  private(set) var figures: [ShapeFigure] = []
  /// Bytes of the shape in well-known binary.
  private var size = 0
  private var rest: Substring

  /// - Throws: `.value` for text that is no shape, or one of more than `sizeMax` bytes.
  init(_ written: String, sizeMax: Int) throws {
    rest = written[...]
    skipBlanks()
    guard readShape(), rest.isEmpty else { throw KernelError.value("`\(written)` is not a shape such as POINT(1 2)") }
    guard size <= sizeMax else {
      throw KernelError.value("a shape of \(size) bytes is longer than the \(sizeMax) allowed")
    }
  }

  /// What stands in the parentheses of a shape.
  private enum Part: Sendable {
    case pair, points, line
    /// An area's border, and those of its holes.
    case rings
    /// The last pair of a ring is its first one.
    case ring
    indirect case list(Part)
    case shapes
  }

  private static let parts: [String: Part] = [
    "POINT": .pair, "LINESTRING": .line, "POLYGON": .rings, "MULTIPOINT": .points, "MULTILINESTRING": .list(.line),
    "MULTIPOLYGON": .list(.rings), "GEOMETRYCOLLECTION": .shapes,
  ]

  /// The word for a shape without points, as in `POINT EMPTY`.
  static let empty = "EMPTY"

  private mutating func readShape() -> Bool {
    let name = rest.prefix { $0.isLetter }.uppercased()
    guard let part = ShapeText.parts[name] else { return false }
    rest = rest.dropFirst(name.count)
    skipBlanks()
    text += name + " "
    size += 5
    guard rest.prefix(while: \.isLetter).uppercased() == ShapeText.empty else { return read(part) }
    rest = rest.dropFirst(ShapeText.empty.count)
    skipBlanks()
    text += ShapeText.empty
    // An empty point has two NaNs, and any other shape a count of 0.
    size += name == "POINT" ? 16 : 4
    return true
  }

  /// - Returns: false where something else stands.
  private mutating func read(_ part: Part) -> Bool {
    guard take("(") else { return false }
    text += "("
    switch part {
    case .pair:
      guard let pair = readPair() else { return false }
      figures.append(ShapeFigure(kind: .point, paths: [[pair]]))
    case .points:
      guard let pairs = readPairs() else { return false }
      figures += pairs.map { ShapeFigure(kind: .point, paths: [[$0]]) }
    case .line:
      guard let pairs = readPairs(), pairs.count >= 2 else { return false }
      figures.append(ShapeFigure(kind: .line, paths: [pairs]))
    case .rings:
      figures.append(ShapeFigure(kind: .area, paths: []))
      guard readMembers({ $0.read(.ring) }) else { return false }
    case .ring:
      guard let pairs = readPairs(), pairs.count >= 4, pairs.first == pairs.last else { return false }
      figures[figures.count - 1].paths.append(pairs)
    case .list(let member): guard readMembers({ $0.read(member) }) else { return false }
    case .shapes: guard readMembers({ $0.readShape() }) else { return false }
    }
    text += ")"
    return take(")")
  }

  private mutating func readMembers(_ read: (inout ShapeText) -> Bool) -> Bool {
    size += 4
    repeat {
      if text.last != "(" { text += ", " }
      guard read(&self) else { return false }
    } while take(",")
    return true
  }

  private mutating func readPairs() -> [ShapeCorner]? {
    var pairs: [ShapeCorner] = []
    let isDone = readMembers { shape in
      let isWrapped = shape.take("(")
      guard let pair = shape.readPair(), !isWrapped || shape.take(")") else { return false }
      pairs.append(pair)
      return true
    }
    return isDone ? pairs : nil
  }

  private mutating func readPair() -> ShapeCorner? {
    guard let first = readNumber(), let second = readNumber() else { return nil }
    text += "\(NumberText.fixed(first, digits: 6)) \(NumberText.fixed(second, digits: 6))"
    size += 16
    return ShapeCorner(x: millionths(first), y: millionths(second))
  }

  private func millionths(_ number: Double) -> Int64 { Int64((number * 1e6).rounded()) }

  /// The distance between any two numbers below it has fewer than 2^63 millionths.
  private static let numberEnd = 4e12

  private mutating func readNumber() -> Double? {
    let digits = rest.prefix { $0.isNumber || "+-.eE".contains($0) }
    guard let number = Double(digits), number.magnitude < ShapeText.numberEnd else { return nil }
    rest = rest.dropFirst(digits.count)
    skipBlanks()
    return number
  }

  private mutating func take(_ letter: Character) -> Bool {
    guard rest.first == letter else { return false }
    rest.removeFirst()
    skipBlanks()
    return true
  }

  private mutating func skipBlanks() { rest = rest.drop(while: \.isWhitespace) }
}
