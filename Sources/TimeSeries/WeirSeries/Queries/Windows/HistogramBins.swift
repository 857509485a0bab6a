import WeirAnalytics
import WeirTables

/// The bins of `histogram(column, kind, description, normalized)`: a value lies in the one whose lower border is below
/// it and whose upper border is not.
struct HistogramBins: Hashable {
  private let borders: [Double]
  private let isNormalized: Bool

  /// As many as one call may ask for.
  private static let binsMax = 1000

  /// - Throws: `.value` for what describes no bins.
  init(_ parameters: [Scalar]) throws {
    guard case .text(let kind) = parameters[0], case .text(let text) = parameters[1] else {
      throw HistogramBins.wrong("the kind of bins and their description are texts")
    }
    let description = try JSONParser.document(text.lowercased())
    switch kind.lowercased() {
    case "user_input":
      guard let elements = description.elements else {
        throw HistogramBins.wrong("`user_input` takes a list of borders")
      }
      borders = elements.compactMap(\.double)
      guard borders.count == elements.count else { throw HistogramBins.wrong("borders are numbers") }
    case "linear_bin": borders = try HistogramBins.borders(description, step: "width")
    case "log_bin": borders = try HistogramBins.borders(description, step: "factor")
    default: throw HistogramBins.wrong("bins are `user_input`, `linear_bin` or `log_bin`")
    }
    guard borders.count > 1, zip(borders, borders.dropFirst()).allSatisfy({ $0 < $1 }) else {
      throw HistogramBins.wrong("borders ascend, and there are two at least")
    }
    isNormalized = parameters.count > 2 && parameters[2].number == 1
  }

  private static func wrong(_ text: String) -> KernelError { .value("`histogram`: \(text)") }

  private static func borders(_ description: JSONValue, step name: String) throws -> [Double] {
    guard let start = description.member("start")?.double, let step = description.member(name)?.double,
      let count = description.member("count")?.double, count >= 1, count <= Double(binsMax)
    else { throw wrong("`start`, `\(name)` and `count` (up to \(binsMax)) are needed") }
    var borders = [start]
    for number in 1...Int(count) {
      borders.append(name == "width" ? start + step * Double(number) : borders[number - 1] * step)
    }
    if case .bool(true)? = description.member("infinity") { return [-.infinity] + borders + [.infinity] }
    return borders
  }

  /// A line for each bin.
  func counts(_ values: [Double]) -> String {
    var counts = [Int](repeating: 0, count: borders.count - 1)
    for value in values {
      let bin = borders.partitionPoint(where: { $0 < value }) - 1
      if bin >= 0, bin < counts.count { counts[bin] += 1 }
    }
    let total = Double(max(1, counts.reduce(0, +)))
    return counts.indices.map { bin in
      let count = isNormalized ? NumberText.fixed(Double(counts[bin]) / total, digits: 6) : String(counts[bin])
      return "{\"lower_bin\":\(text(borders[bin])), \"upper_bin\":\(text(borders[bin + 1])), \"count\":\(count)}"
    }.joined(separator: "\n")
  }

  private func text(_ border: Double) -> String {
    border.isInfinite ? (border < 0 ? "-inf" : "inf") : NumberText.shortest(border)
  }
}

extension JSONValue {
  fileprivate var double: Double? { if case .number(let text) = self { Double(text) } else { nil } }
}

extension SeriesResult {
  /// Gives each bin of a histogram a row of its own; the other columns repeat their values.
  mutating func spreadBins(in columns: [Int]) throws {
    guard !columns.isEmpty else { return }
    var rows: [Int] = []
    var bins = [[Scalar]](repeating: [], count: columns.count)
    for row in 0..<count {
      let lines = columns.map { column -> [Scalar] in
        guard case .text(let text) = Scalar(values[column], at: row) else { return [.null] }
        return text.split(separator: "\n").map { .text(String($0)) }
      }
      let length = lines.map(\.count).max() ?? 1
      rows += repeatElement(row, count: length)
      for index in columns.indices {
        bins[index] += (0..<length).map { $0 < lines[index].count ? lines[index][$0] : .null }
      }
    }
    try keep(rows)
    for (index, column) in columns.enumerated() { values[column] = try Vector.of(bins[index], .text) }
  }
}
