import WeirTables

/// The elements of an SVG file, one after the other.
struct SVGCanvas {
  private var elements: [String] = []

  static let palette = [
    "#4477aa", "#ee6677", "#228833", "#ccbb44", "#66ccee", "#aa3377", "#ee8844", "#777777", "#44aa99", "#882255",
  ]
  static func colour(_ index: Int) -> String { palette[index % palette.count] }

  enum Anchor: String { case start, middle, end }

  /// A number with at most two digits behind the point.
  static func number(_ value: Double) -> String {
    let text = NumberText.fixed(value, digits: 2)
    let short = text.hasSuffix(".00") ? text.dropLast(3) : text.hasSuffix("0") ? text.dropLast() : text[...]
    return short == "-0" ? "0" : String(short)
  }

  private mutating func add(_ name: String, _ attributes: [(String, String)], content: String? = nil) {
    let list = attributes.map { " \($0.0)=\"\($0.1)\"" }.joined()
    elements.append(content.map { "<\(name)\(list)>\($0)</\(name)>" } ?? "<\(name)\(list)/>")
  }

  mutating func line(_ x1: Double, _ y1: Double, _ x2: Double, _ y2: Double, colour: String, width: Double = 1) {
    let points = zip(["x1", "y1", "x2", "y2"], [x1, y1, x2, y2]).map { ($0, SVGCanvas.number($1)) }
    add("line", points + [("stroke", colour), ("stroke-width", SVGCanvas.number(width))])
  }

  mutating func dashedLine(x: Double, from top: Double, to bottom: Double) {
    let path = "M \(SVGCanvas.number(x)) \(SVGCanvas.number(top)) V \(SVGCanvas.number(bottom))"
    add("path", [("d", path), ("stroke", "#bbbbbb"), ("stroke-dasharray", "3 3")])
  }

  mutating func rectangle(_ x: Double, _ y: Double, _ width: Double, _ height: Double, fill: String) {
    add(
      "rect",
      zip(["x", "y", "width", "height"], [x, y, max(width, 0), max(height, 0)]).map { ($0, SVGCanvas.number($1)) } + [
        ("fill", fill)
      ])
  }

  mutating func circle(_ x: Double, _ y: Double, radius: Double, fill: String) {
    add(
      "circle",
      zip(["cx", "cy", "r"], [x, y, radius]).map { ($0, SVGCanvas.number($1)) } + [
        ("fill", fill), ("fill-opacity", "0.7"),
      ])
  }

  /// - Parameter fill: nil for a line.
  mutating func polygon(_ points: [(Double, Double)], stroke: String, fill: String? = nil, opacity: Double = 1) {
    let list = points.map { "\(SVGCanvas.number($0.0)),\(SVGCanvas.number($0.1))" }.joined(separator: " ")
    var attributes = [("points", list), ("stroke", stroke), ("fill", fill ?? "none"), ("stroke-linejoin", "round")]
    if fill == nil { attributes.append(("stroke-width", "1.5")) }
    if opacity < 1 { attributes.append(("fill-opacity", SVGCanvas.number(opacity))) }
    add(fill == nil ? "polyline" : "polygon", attributes)
  }

  mutating func path(_ path: String, fill: String) { add("path", [("d", path), ("fill", fill), ("stroke", "white")]) }

  /// - Parameter degrees: by which the text is turned around its place.
  mutating func text(
    _ text: String, _ x: Double, _ y: Double, _ anchor: Anchor = .start, size: Int = 12, colour: String = "#444444",
    degrees: Int = 0
  ) {
    guard !text.isEmpty else { return }
    var attributes = [
      ("x", SVGCanvas.number(x)), ("y", SVGCanvas.number(y)), ("text-anchor", anchor.rawValue),
      ("font-size", String(size)), ("fill", colour),
    ]
    if degrees != 0 {
      attributes.append(("transform", "rotate(\(degrees) \(SVGCanvas.number(x)) \(SVGCanvas.number(y)))"))
    }
    add("text", attributes, content: XMLText.escaped(text))
  }

  func document(width: Double, height: Double) -> String {
    let size =
      "width=\"\(SVGCanvas.number(width))\" height=\"\(SVGCanvas.number(height))\" viewBox=\"0 0 "
      + "\(SVGCanvas.number(width)) \(SVGCanvas.number(height))\""
    let open = "<svg xmlns=\"http://www.w3.org/2000/svg\" \(size) font-family=\"sans-serif\">"
    return ([open, "<rect width=\"100%\" height=\"100%\" fill=\"white\"/>"] + elements + ["</svg>", ""]).joined(
      separator: "\n")
  }
}
