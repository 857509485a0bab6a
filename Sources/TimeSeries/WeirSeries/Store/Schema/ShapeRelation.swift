import WeirTables

/// A corner of a shape, in millionths of a unit: the digits that shapes are stored with.
struct ShapeCorner: Hashable {
  let x: Int64
  let y: Int64
}

/// A point, a line or an area.
struct ShapeFigure {
  enum Kind { case point, line, area }

  let kind: Kind
  /// One for a point or line; for an area its ring, then those of its holes. A ring ends where it begins.
  var paths: [[ShapeCorner]]
}

/// Where two shapes lie to each other: which parts of one meet which parts of the other.
///
/// The edges of both are cut where they meet. Each piece, each side of a piece and each corner then lies in one part of
/// either shape as a whole. (DE-9IM, Clementini and others 1993)
struct ShapeRelation {
  enum Part { case interior, boundary, exterior }

  private struct Meeting: Hashable {
    let first: Part
    let second: Part
  }

  private var meetings: Set<Meeting> = []

  init(_ first: [ShapeFigure], _ second: [ShapeFigure]) {
    let shapes = (LocatedShape(first), LocatedShape(second))
    for corner in Set(shapes.0.corners + shapes.1.corners) {
      meetings.insert(Meeting(first: shapes.0.part(at: corner), second: shapes.1.part(at: corner)))
    }
    for edge in shapes.0.edges {
      for (own, other) in edge.parts(beside: shapes.1) { meetings.insert(Meeting(first: own, second: other)) }
    }
    for edge in shapes.1.edges {
      for (own, other) in edge.parts(beside: shapes.0) { meetings.insert(Meeting(first: other, second: own)) }
    }
  }

  private func meets(_ first: Part, _ second: Part) -> Bool { meetings.contains(Meeting(first: first, second: second)) }

  /// They share a point.
  var intersects: Bool { meetings.contains { $0.first != .exterior && $0.second != .exterior } }
  /// The second has points, and none of them lies outside of the first.
  var covers: Bool { intersects && !meets(.exterior, .interior) && !meets(.exterior, .boundary) }
  /// The same, and their interiors share a point.
  var contains: Bool { covers && meets(.interior, .interior) }
  /// The second lies in the interior of the first.
  var containsProperly: Bool { contains && !meets(.boundary, .interior) && !meets(.boundary, .boundary) }
  /// They have the same points, as two empty shapes do.
  var equals: Bool { meetings.isEmpty || contains && !meets(.interior, .exterior) && !meets(.boundary, .exterior) }
  /// They share points, but none of their interiors.
  var touches: Bool { intersects && !meets(.interior, .interior) }
}

/// A shape that can tell in which part of it something lies.
private struct LocatedShape {
  let edges: [ShapeEdge]
  let corners: [ShapeCorner]
  private let points: Set<ShapeCorner>
  /// Ends at which an odd number of lines end.
  private let lineEnds: Set<ShapeCorner>
  private let areas: [[[ShapeCorner]]]

  init(_ figures: [ShapeFigure]) {
    corners = figures.flatMap { $0.paths.joined() }
    points = Set(figures.filter { $0.kind == .point }.flatMap { $0.paths.joined() })
    let lines = figures.filter { $0.kind == .line }.flatMap(\.paths)
    lineEnds = lines.flatMap { [$0[0], $0[$0.count - 1]] }.reduce(into: []) { $0.formSymmetricDifference([$1]) }
    areas = figures.filter { $0.kind == .area }.map(\.paths)
    edges =
      lines.flatMap { ShapeEdge.edges(of: $0, isRing: false) }
      + areas.flatMap { rings in
        // The area lies on the left of each of its edges.
        rings.enumerated().flatMap { index, ring in
          ShapeEdge.edges(of: LocatedShape.isLeftTurning(ring) == (index == 0) ? ring : ring.reversed(), isRing: true)
        }
      }
  }

  private static func isLeftTurning(_ ring: [ShapeCorner]) -> Bool {
    var area: Int128 = 0
    for (start, end) in zip(ring, ring.dropFirst()) {
      area += Int128(start.x - ring[0].x) * Int128(end.y - ring[0].y)
      area -= Int128(end.x - ring[0].x) * Int128(start.y - ring[0].y)
    }
    return area > 0
  }

  func part(at corner: ShapeCorner) -> ShapeRelation.Part {
    let own = edges.filter { $0.has(corner) }
    if own.contains(where: \.isRing) { return .boundary }
    if !own.isEmpty { return lineEnds.contains(corner) ? .boundary : .interior }
    return points.contains(corner) ? .interior : part(x: Double(corner.x), y: Double(corner.y))
  }

  /// - Precondition: no edge has the point.
  func part(x: Double, y: Double) -> ShapeRelation.Part {
    let isInside = areas.contains { rings in
      rings.count { ring in
        zip(ring, ring.dropFirst()).count { from, to in
          (Double(from.y) > y) != (Double(to.y) > y)
            && x < Double(from.x) + Double(to.x - from.x) * (y - Double(from.y)) / Double(to.y - from.y)
        } % 2 == 1
      } % 2 == 1
    }
    return isInside ? .interior : .exterior
  }
}

/// The straight edge of a line or ring. A ring's area lies on its left.
private struct ShapeEdge {
  let start: ShapeCorner
  let end: ShapeCorner
  let isRing: Bool

  static func edges(of path: [ShapeCorner], isRing: Bool) -> [ShapeEdge] {
    zip(path, path.dropFirst()).filter { $0 != $1 }.map { ShapeEdge(start: $0, end: $1, isRing: isRing) }
  }

  /// 1 for a corner on the left, -1 on the right, 0 on the straight line through the edge.
  private func side(of corner: ShapeCorner) -> Int128 {
    (Int128(end.x - start.x) * Int128(corner.y - start.y) - Int128(end.y - start.y) * Int128(corner.x - start.x))
      .signum()
  }

  func has(_ corner: ShapeCorner) -> Bool {
    min(start.x, end.x) <= corner.x && corner.x <= max(start.x, end.x) && min(start.y, end.y) <= corner.y
      && corner.y <= max(start.y, end.y) && side(of: corner) == 0
  }

  /// Where a corner on the straight line lies: 0 at the start, 1 at the end.
  private func place(of corner: ShapeCorner) -> Double {
    let (width, height) = (Double(end.x - start.x), Double(end.y - start.y))
    return width.magnitude > height.magnitude
      ? Double(corner.x - start.x) / width : Double(corner.y - start.y) / height
  }

  /// What lies together with the pieces of the edge and, beside a ring, on their sides.
  func parts(beside other: LocatedShape) -> [(own: ShapeRelation.Part, other: ShapeRelation.Part)] {
    var parts: [(own: ShapeRelation.Part, other: ShapeRelation.Part)] = []
    let own: ShapeRelation.Part = isRing ? .boundary : .interior
    var cuts: Set<Double> = [0, 1]
    var shared: [(places: ClosedRange<Double>, edge: ShapeEdge)] = []
    for edge in other.edges {
      let (first, last) = (side(of: edge.start), side(of: edge.end))
      let ends = [edge.start, edge.end].filter(has).map(place)
      cuts.formUnion(ends)
      if first == 0, last == 0 {
        let places = [place(of: edge.start), place(of: edge.end)].sorted()
        if places[0] < 1, places[1] > 0 { shared.append((places[0]...places[1], edge)) }
      } else if first * last < 0, edge.side(of: start) * edge.side(of: end) < 0 {
        cuts.insert(crossing(edge))
        parts.append((own, edge.isRing ? .boundary : .interior))
      }
    }
    let sorted = cuts.sorted()
    for (from, to) in zip(sorted, sorted.dropFirst()) {
      let middle = (from + to) / 2
      let edge = shared.first { $0.places.contains(middle) }?.edge
      let around = other.part(
        x: Double(start.x) + Double(end.x - start.x) * middle, y: Double(start.y) + Double(end.y - start.y) * middle)
      parts.append((own, edge.map { $0.isRing ? .boundary : .interior } ?? around))
      guard isRing else { continue }
      guard let edge, edge.isRing else {
        parts += [(.interior, around), (.exterior, around)]
        continue
      }
      let isAlike = edge.place(of: end) > edge.place(of: start)
      parts += [(.interior, isAlike ? .interior : .exterior), (.exterior, isAlike ? .exterior : .interior)]
    }
    return parts
  }

  /// The place at which another edge crosses this one.
  private func crossing(_ edge: ShapeEdge) -> Double {
    func distance(_ corner: ShapeCorner) -> Double {
      Double(edge.end.x - edge.start.x) * Double(corner.y - edge.start.y)
        - Double(edge.end.y - edge.start.y) * Double(corner.x - edge.start.x)
    }
    return distance(start) / (distance(start) - distance(end))
  }
}
