/// A part of the terminal that is drawn on: whole characters, and dots of which each character has two columns of four.
struct TextCanvas {
  let width: Int
  let height: Int
  private var characters: [Character?]
  private var dots: [UInt8]

  init(width: Int, height: Int) {
    (self.width, self.height) = (width, height)
    characters = Array(repeating: nil, count: width * height)
    dots = Array(repeating: 0, count: width * height)
  }

  /// From the top.
  func row(_ row: Int) -> String {
    var text = ""
    for place in (row * width)..<((row + 1) * width) {
      if let character = characters[place] {
        text.append(character)
      } else {
        text.unicodeScalars.append(dots[place] == 0 ? " " : TextCanvas.braille(dots[place]))
      }
    }
    return text
  }

  private static func braille(_ dots: UInt8) -> Unicode.Scalar { Unicode.Scalar(0x2800 + UInt32(dots)) ?? " " }

  /// - Parameter row: from the top.
  mutating func put(_ character: Character, _ column: Int, _ row: Int) {
    if column >= 0, column < width, row >= 0, row < height { characters[row * width + column] = character }
  }

  /// Puts a character behind those that are there.
  mutating func putIfEmpty(_ character: Character, _ column: Int, _ row: Int) {
    guard column >= 0, column < width, row >= 0, row < height, characters[row * width + column] == nil else { return }
    put(character, column, row)
  }

  /// The bits of a character's dots, column after column.
  ///
  /// - Source: Unicode, block Braille Patterns.
  private static let bits: [UInt8] = [0x01, 0x02, 0x04, 0x40, 0x08, 0x10, 0x20, 0x80]

  mutating func putDot(_ x: Int, _ y: Int) {
    guard x >= 0, x < width * 2, y >= 0, y < height * 4 else { return }
    dots[y / 4 * width + x / 2] |= TextCanvas.bits[x % 2 * 4 + y % 4]
  }

  /// The points of a line between two points, both included.
  ///
  /// - Source: Bresenham, "Algorithm for computer control of a digital plotter" (1965).
  static func line(from start: (x: Int, y: Int), to end: (x: Int, y: Int), _ body: (Int, Int) -> Void) {
    let (width, height) = (abs(end.x - start.x), -abs(end.y - start.y))
    var (x, y, error) = (start.x, start.y, width + height)
    while true {
      body(x, y)
      if x == end.x, y == end.y { return }
      let doubled = 2 * error
      if doubled >= height {
        error += height
        x += start.x < end.x ? 1 : -1
      }
      if doubled <= width {
        error += width
        y += start.y < end.y ? 1 : -1
      }
    }
  }

  /// Fills columns between two heights, which are shares of the canvas from its bottom, as exactly as eighths of a
  /// character can.
  mutating func fill(_ columns: Range<Int>, from low: Double, to high: Double, with character: Character) {
    let (low, high) = (Int((low * Double(height * 8)).rounded()), Int((high * Double(height * 8)).rounded()))
    for row in 0..<height {
      let start = (height - 1 - row) * 8
      let covered = min(high, start + 8) - max(low, start)
      guard covered > 0, let part = TextCanvas.part(covered, atBottom: low <= start, character) else { continue }
      for column in columns { put(part, column, row) }
    }
  }

  private static let eighths: [Character] = ["▁", "▂", "▃", "▄", "▅", "▆", "▇"]

  private static func part(_ covered: Int, atBottom: Bool, _ character: Character) -> Character? {
    if covered >= 8 { return character }
    if character == "█", atBottom { return eighths[covered - 1] }
    return covered < 4 ? nil : character == "█" ? "▀" : character
  }
}
