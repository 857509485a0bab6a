import WeirHost
import WeirTables

/// The files that look like data, and that a query on their folder would leave out because of their endings.
struct SkippedFiles {
  enum Format { case parquet, delimited, other }

  private let disk: any Disk
  /// The format of the files that the query reads; nil if there are none.
  private let readFormat: Format?
  private var paths: [String] = []
  /// Whether all other files have that format too, so that one pattern reads the whole folder.
  private var areAllAlike: Bool = true
  private var probeCount: Int = 0

  private static let probeBytes: Int = 4096
  /// Each probe of an object is a request. Further objects count as data.
  private static let remoteProbesMax: Int = 16
  private static let documentNames: [Substring] = ["readme", "license", "licence", "notice", "changelog", "makefile"]
  private static let documentEndings: [Substring] =
    "md rst html pdf docx pptx png jpg jpeg svg py r sh dos sql ipynb yaml yml toml log crc md5 sha1 sha256 metadata"
    .split(separator: " ")
  /// Formats that have no plain text or mark to be told by, or whose mark other files share.
  private static let dataEndings: [Substring] = "jsonl ndjson xlsx xls zip snappy deflate br".split(separator: " ")
  /// The first bytes of Arrow files and streams, ORC, Avro, zstd, xz, bzip2 and LZ4.
  private static let marks: [[UInt8]] = [
    Array("ARROW1".utf8), [0xFF, 0xFF, 0xFF, 0xFF], Array("ORC".utf8), DecodedText.avro.mark, [0x28, 0xB5, 0x2F, 0xFD],
    [0xFD, 0x37, 0x7A, 0x58], Array("BZh".utf8), [0x04, 0x22, 0x4D, 0x18],
  ]

  init(on disk: any Disk, beside readFormat: Format?) {
    self.disk = disk
    self.readFormat = readFormat
  }

  /// Keeps the files that look like data.
  mutating func add(_ others: [String]) throws {
    for path in others {
      try Interruption.check()
      let format: Format? = format(of: path)
      if format != nil { paths.append(path) }
      if format != readFormat { areAllAlike = false }
    }
  }

  /// Nil if no file looks like data.
  /// - Parameter patternRoot: a pattern for the folders.
  func refusal(of name: String, patternRoot: String) -> (text: String, hint: String)? {
    guard !paths.isEmpty else { return nil }
    let shown: String = paths.prefix(3).map { "'\($0)'" }.joined(separator: ", ") + (paths.count > 3 ? ", ..." : "")
    let count: String = paths.count == 1 ? "1 file that looks" : "\(paths.count) files that look"
    let patterns: [String] = (areAllAlike ? ["*"] : namePatterns).map {
      "\"\(FilePath.join(patternRoot, "**/" + $0))\""
    }
    let object: String = areAllAlike ? "all files" : paths.count == 1 ? "it" : "them"
    return (
      "'\(name)' has \(count) like data (\(shown)), but only the endings of Parquet and CSV are read",
      "read \(object) with \(patterns.prefix(8).joined(separator: " and "))"
    )
  }

  /// A pattern for each ending. Names without one get a pattern for each first character, from their common start.
  private var namePatterns: [String] {
    var patterns: [String] = []
    var starts: [String] = []
    for name in paths.map(FilePath.name) {
      if let point = name.lastIndex(of: "."), name[point...].contains(where: \.isLetter) {
        let pattern: String = "*" + FileSources.escaped(String(name[point...]))
        if !patterns.contains(pattern), patterns.count < 8 { patterns.append(pattern) }
      } else if let index = starts.firstIndex(where: { $0.first == name.first }) {
        starts[index] = String(name.prefix(zip(name, starts[index]).prefix { $0 == $1 }.count))
      } else {
        starts.append(name)
      }
    }
    return patterns + starts.map { FileSources.escaped($0) + "*" }
  }

  /// Nil for a file that is no data.
  private mutating func format(of path: String) -> Format? {
    let words: [Substring] = FilePath.name(of: path).lowercased().split(separator: ".")
    let endings: ArraySlice<Substring> = words.dropFirst()
    guard let stem = words.first, !Self.documentNames.contains(stem), !Self.documentEndings.contains(endings.last ?? "")
    else { return nil }
    if Self.dataEndings.contains(endings.last ?? "") { return .other }
    // A file that is not or cannot be looked into may be data.
    guard let head = try? head(of: path) else { return .other }
    if head.starts(with: ParquetFooter.magic) { return .parquet }
    if head.starts(with: [0x1F, 0x8B]) || Self.marks.contains(where: head.starts) { return .other }
    if let format = Self.format(ofText: head) { return format }
    // Writers number their files, as in `000000_0`, and people keep copies such as `a.csv.1`.
    let isNumbered: Bool = endings.isEmpty && stem.contains(where: \.isNumber)
    return isNumbered || endings.contains { $0 == "csv" || $0 == "tsv" } ? .delimited : nil
  }

  private mutating func head(of path: String) throws -> [UInt8]? {
    probeCount += 1
    let remote: (any URLDisk)? = disk as? any URLDisk
    guard remote == nil || probeCount <= Self.remoteProbesMax else { return nil }
    let file: any OpenFile = try remote?.openRanges(path) ?? disk.open(path, .read)
    var bytes: [UInt8] = [UInt8](repeating: 0, count: Self.probeBytes)
    let count: Int = try bytes.withUnsafeMutableBytes { try file.read(into: $0, at: 0) }
    return Array(bytes.prefix(count))
  }

  /// Recognises JSON records, lines with equally many delimiters, and a column of numbers.
  private static func format(ofText head: [UInt8]) -> Format? {
    // Without its zeros, UTF-16 has the delimiters and line breaks of ASCII.
    guard DecodedText.wideEncoding(of: head) != nil || !head.contains(0) else { return nil }
    let text: [UInt8] = head.filter { $0 != 0 && $0 < 0x80 }
    var lines: [ArraySlice<UInt8>] = text.split { $0 == 10 || $0 == 13 }
    if head.count == probeBytes, lines.count > 1 { lines.removeLast() }
    let signs: [UInt8] = text.filter { $0 > 32 }
    if signs.starts(with: "[{".utf8) || signs.starts(with: "[[".utf8) { return .other }
    // One object describes the data, as a schema does.
    if signs.first == UInt8(ascii: "{") { return lines.count { $0.first == signs.first } > 1 ? .other : nil }
    for delimiter in ",\t;|\u{1}".utf8 {
      let counts: [Int] = lines.map { line in
        var isQuoted: Bool = false
        return line.count {
          if $0 == UInt8(ascii: "\"") { isQuoted.toggle() }
          return $0 == delimiter && !isQuoted
        }
      }
      // Titles and short rows have other counts.
      guard let most = counts.max(), most > 0, 2 * counts.count(where: { $0 == most }) > counts.count else { continue }
      if lines.count > 1 || head.count == probeBytes { return .delimited }
    }
    let areNumbers: Bool = lines.dropFirst().allSatisfy { $0.allSatisfy { $0 >= 43 && $0 <= 58 } }
    return lines.count > 1 && areNumbers ? .delimited : nil
  }
}
