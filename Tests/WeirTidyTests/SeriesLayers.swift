/// The layers of `WeirSeries`, which are its folders. A file may use its own layer and the lower ones.
///
/// The check reads names, and not types. It finds each top-level type of a higher layer, and each member after a dot
/// whose name only a higher layer declares. It misses a member that shares its name with another declaration.
struct SeriesLayers {
  static let folder: String = "Sources/TimeSeries/WeirSeries/"
  private static let names: [Substring] = ["Store", "Queries", "Streams", "Site"]
  private static let declaring: Set<Substring> = ["func", "var", "let", "struct", "class", "enum", "typealias"]

  private struct Use {
    let name: Substring
    let followsDot: Bool
    let layer: Int
    let path: String
    let line: Int
  }

  private var uses: [Use] = []
  private var strayPaths: [String] = []
  private var topLevelTypes: [Substring: Int] = [:]
  /// The lowest layer that declares each name.
  private var declared: [Substring: Int] = [:]
  /// The lowest layer that has each name without a dot before it, which may declare a case or a label.
  private var written: [Substring: Int] = [:]
  /// A name that the core has may belong to it, or to the standard library.
  private var coreWords: Set<Substring> = []

  init(_ files: [RepositoryFile]) {
    for file in files where file.isSwift {
      if file.path.hasPrefix("Sources/Core/") { coreWords.formUnion(CodeLine(number: 0, code: file.text).words) }
      guard file.path.hasPrefix(Self.folder) else { continue }
      let folder = file.path.dropFirst(Self.folder.count).prefix { $0 != "/" }
      if let layer = Self.names.firstIndex(of: folder) { read(file, layer) } else { strayPaths.append(file.path) }
    }
  }

  private mutating func read(_ file: RepositoryFile, _ layer: Int) {
    for name in file.declaredTypes { topLevelTypes[name[...]] = layer }
    for line in CodeLine.lines(of: file.text) {
      var previous: Substring = ""
      for name in line.words {
        let followsDot: Bool = line.code.utf8[..<name.startIndex].last == UInt8(ascii: ".")
        uses.append(Use(name: name, followsDot: followsDot, layer: layer, path: file.path, line: line.number))
        if !followsDot { written[name] = min(written[name] ?? layer, layer) }
        if Self.declaring.contains(previous) { declared[name] = min(declared[name] ?? layer, layer) }
        previous = name
      }
    }
  }

  /// The layer that a name belongs to; nil if that is uncertain.
  private func owner(of use: Use) -> Int? {
    guard use.followsDot else { return topLevelTypes[use.name].map { min($0, declared[use.name] ?? $0) } }
    guard !coreWords.contains(use.name), written[use.name, default: 0] > use.layer else { return nil }
    return declared[use.name]
  }

  var violations: [String] {
    let upward: [String] = uses.compactMap { use in
      guard let owner = owner(of: use), owner > use.layer else { return nil }
      return "\(use.path):\(use.line): `\(use.name)` belongs to the layer \(Self.names[owner])"
    }
    return strayPaths.map { "\($0) is in no layer" } + upward
  }
}
