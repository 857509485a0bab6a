import WeirRaft

/// Draws a `ClusterTimeline` as SVG: a lane for each node, leaders in the colour of their term, crashes and pauses as
/// gaps, and below them the nodes of stream graphs, cut links and commits.
struct TimelineChart {
  let timeline: ClusterTimeline
  let nodeNames: [String]
  /// The end of the picture, in nanoseconds.
  let end: Int64

  private static let width = 900.0
  private static let left = 90.0
  private static let laneHeight = 26.0
  private static let top = 30.0
  private static let termColours = ["#2a78b5", "#d1731f", "#3c9150", "#8a5ab0", "#b8442f", "#357f86"]

  private func x(_ time: Int64) -> Double {
    Self.left + (Self.width - Self.left - 10) * Double(time) / Double(max(end, 1))
  }

  /// With one digit behind the point, which makes files small.
  private static func number(_ value: Double) -> String {
    let tenths = Int((value * 10).rounded())
    return tenths % 10 == 0 ? "\(tenths / 10)" : "\(tenths / 10).\(tenths % 10)"
  }

  private func bar(_ start: Int64, _ stop: Int64, _ y: Double, _ colour: String, _ title: String) -> String {
    let (first, last) = (x(start), x(stop))
    return
      "<rect x=\"\(Self.number(first))\" y=\"\(Self.number(y + 3))\" width=\"\(Self.number(max(last - first, 0.5)))\" "
      + "height=\"\(Self.number(Self.laneHeight - 6))\" fill=\"\(colour)\"><title>\(title)</title></rect>\n"
  }

  private func text(_ text: String, _ x: Double, _ y: Double, _ attributes: String = "") -> String {
    "<text x=\"\(Self.number(x))\" y=\"\(Self.number(y))\"\(attributes)>\(text)</text>\n"
  }

  var svg: String {
    let lanes = timeline.lanes.sorted { ($0.node, $0.group) < ($1.node, $1.group) }
    let hasGroups = Set(lanes.map(\.group)).count > 1
    let graphs = Set(timeline.graphs.map(\.name)).sorted()
    let height = Self.top + Self.laneHeight * Double(lanes.count + graphs.count + 2) + 30
    var svg =
      "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 \(Self.number(Self.width)) \(Self.number(height))\" "
      + "font-family=\"sans-serif\" font-size=\"12\" fill=\"#333\">\n"
      + "<rect width=\"100%\" height=\"100%\" fill=\"#fff\"/>\n"
    svg += text(
      "leaders in the colour of their term; grey: followers; yellow: elections; gaps: nodes that are down", Self.left,
      18)
    for (place, lane) in lanes.enumerated() {
      let y = Self.top + Self.laneHeight * Double(place)
      let name = nodeNames[lane.node] + (hasGroups ? " / \(lane.group)" : "")
      svg += text(name, Self.left - 8, y + 17, " text-anchor=\"end\"") + bars(of: lane, y)
    }
    for (place, name) in graphs.enumerated() {
      svg += lane(ofGraph: name, Self.top + Self.laneHeight * Double(lanes.count + place))
    }
    let y = Self.top + Self.laneHeight * Double(lanes.count + graphs.count)
    svg += text("network", Self.left - 8, y + 17, " text-anchor=\"end\"") + networkBars(y)
    svg += text("commits", Self.left - 8, y + Self.laneHeight + 17, " text-anchor=\"end\"")
    return svg + commitBars(y + Self.laneHeight) + axis(y + Self.laneHeight * 2) + "</svg>\n"
  }

  private func bars(of lane: ClusterTimeline.Lane, _ y: Double) -> String {
    var bars = ""
    for (place, change) in lane.changes.enumerated() {
      let stop = place + 1 < lane.changes.count ? lane.changes[place + 1].time : end
      let span = "\(SimulatedTime(change.time)) to \(SimulatedTime(stop))"
      switch change.state {
      case .down: continue
      case .paused: bars += bar(change.time, stop, y, "#f3d9d6", "stands still, \(span)")
      case .follower: bars += bar(change.time, stop, y, "#d9dde1", "follower, \(span)")
      case .candidate: bars += bar(change.time, stop, y, "#e8c547", "candidate, \(span)")
      case .leader(let term):
        bars += bar(
          change.time, stop, y, Self.termColours[term % Self.termColours.count], "leader of term \(term), \(span)")
        if x(stop) - x(change.time) > 45 {
          bars += text("term \(term)", x(change.time) + 5, y + 17, " fill=\"#fff\"")
        }
      }
    }
    return bars
  }

  /// The name of a graph has only letters, digits, `_` and dots.
  private func lane(ofGraph name: String, _ y: Double) -> String {
    let label = "graph " + (name.split(separator: ".").last?.prefix(8) ?? "")
    var lane = text(label, Self.left - 8, y + 17, " text-anchor=\"end\"")
    for span in timeline.graphs where span.name == name {
      let (node, stop) = (nodeNames[span.node], span.end ?? end)
      let title = "\(name) runs on \(node), \(SimulatedTime(span.start)) to \(SimulatedTime(stop))"
      lane += bar(span.start, stop, y, "#55606b", title)
      if x(stop) - x(span.start) > 50 { lane += text(node, x(span.start) + 5, y + 17, " fill=\"#fff\"") }
    }
    return lane
  }

  private func networkBars(_ y: Double) -> String {
    var bars = ""
    for (place, change) in timeline.network.enumerated() where change.hasCuts {
      let stop = place + 1 < timeline.network.count ? timeline.network[place + 1].time : end
      bars += bar(change.time, stop, y, "#e0a9a2", "\(change.text), \(SimulatedTime(change.time))")
    }
    return bars
  }

  /// How many commits there were in each part of the time.
  private func commitBars(_ y: Double) -> String {
    let count = 200
    var counts = [Int](repeating: 0, count: count)
    for time in timeline.commits where time <= end {
      counts[min(count - 1, Int(time * Int64(count) / max(end, 1)))] += 1
    }
    let most = counts.max() ?? 0
    guard most > 0 else { return "" }
    let (width, full) = ((Self.width - Self.left - 10) / Double(count), Self.laneHeight - 6)
    return counts.enumerated().filter { $0.element > 0 }.map { place, commits in
      let height = max(2, full * Double(commits) / Double(most))
      return
        "<rect x=\"\(Self.number(Self.left + width * Double(place)))\" y=\"\(Self.number(y + 3 + full - height))\" "
        + "width=\"\(Self.number(width))\" height=\"\(Self.number(height))\" fill=\"#7fa86f\"/>\n"
    }.joined()
  }

  private func axis(_ y: Double) -> String {
    let seconds = Double(end) / 1e9
    let step = [0.1, 0.5, 1, 2, 5, 10, 20, 60, 120, 300, 600, 1800, 3600].first { seconds / $0 <= 12 } ?? seconds / 10
    var axis = ""
    for place in 0...max(0, Int(min(seconds / step, 20))) {
      let time = Double(place) * step
      axis += text("\(Self.number(time)) s", x(Int64(time * 1e9)), y + 16, " text-anchor=\"middle\"")
    }
    return axis
  }
}
