import WeirAnalytics
import WeirTables

/// A function of single values: how its arguments are read, and what it gives. A null argument gives null.
struct ValueFunction: Sendable {
  let counts: ClosedRange<Int>
  /// The types of the arguments; the last one is that of all further arguments.
  let takes: [DataType]
  /// Makes the call of the converted arguments.
  private let call: @Sendable ([VectorExpression]) -> VectorExpression

  init(
    _ counts: ClosedRange<Int>, taking takes: [DataType],
    call: @escaping @Sendable ([VectorExpression]) -> VectorExpression
  ) {
    (self.counts, self.takes, self.call) = (counts, takes, call)
  }

  fileprivate init(
    _ counts: ClosedRange<Int>, _ takes: [DataType], gives: DataType = .text,
    _ body: @escaping @Sendable ([Scalar]) throws -> Scalar
  ) {
    self.init(counts, taking: takes) { .scalars($0, gives) { $0.contains(.null) ? .null : try body($0) } }
  }

  /// A string keeps its own type, which may be NCHAR.
  func applied(to arguments: [VectorExpression], _ clock: SeriesClock) -> VectorExpression {
    call(
      arguments.enumerated().map { index, argument in
        let type = takes[min(index, takes.count - 1)]
        return type == .text && argument.type.form == .text ? argument : argument.converted(to: type, clock)
      })
  }

  static let all = [texts, members, digests, documents, masks, shapes].reduce(into: [:]) { all, some in
    all.merge(some) { first, _ in first }
  }

  // MARK: Lists and positions in a text

  private static let members: [String: ValueFunction] = [
    "find_in_set": inSet { wanted in { $0.hasSameBytes(as: wanted) } },
    "like_in_set": inSet { wanted in
      let pattern = WildcardPattern(like: wanted)
      return { pattern.matches(lowering: $0) }
    },
    "regexp_in_set": inSet { wanted in
      try RegexMatcher.validate(wanted)
      return { text in try RegexMatcher.with(wanted) { try $0.occurs(in: text) } }
    },
  ]

  /// The place of the first member for which a condition holds, counted from 1; 0 for none.
  private static func inSet(
    _ condition: @escaping @Sendable (String) throws -> (String) throws -> Bool
  ) -> ValueFunction {
    ValueFunction(2...3, [.text], gives: .bigint) { values in
      let separator = values.count > 2 ? values.letters(2) : ","
      guard !separator.isEmpty else { throw KernelError.value("the separator of a list is not empty") }
      let holds = try condition(values.letters(0))
      let place = try values.letters(1).parts(between: separator).firstIndex { try holds($0) }
      return .integer(Int64(place.map { $0 + 1 } ?? 0))
    }
  }

  // MARK: Shapes

  private static let shape = DataType(.geometry, length: DataType.lengthMax)

  private static let shapes: [String: ValueFunction] = [
    "st_geomfromtext": ValueFunction(1...1, [.text], gives: shape) { try shape.normalized($0[0]) },
    "st_astext": ValueFunction(1...1, [shape]) { $0[0] },
    "st_makepoint": ValueFunction(2...2, [.double], gives: shape) { values in
      try shape.normalized(.text("POINT(\(values[0].number ?? 0) \(values[1].number ?? 0))"))
    },
    "st_intersects": relation(\.intersects), "st_equals": relation(\.equals), "st_touches": relation(\.touches),
    "st_covers": relation(\.covers), "st_contains": relation(\.contains),
    "st_containsproperly": relation(\.containsProperly),
  ]

  private static func relation(_ holds: @escaping @Sendable (ShapeRelation) -> Bool) -> ValueFunction {
    ValueFunction(2...2, [shape], gives: .bool) { values in
      let figures = try [0, 1].map { try ShapeText(values.letters($0), sizeMax: shape.length).figures }
      return .integer(holds(ShapeRelation(figures[0], figures[1])) ? 1 : 0)
    }
  }

  // MARK: Digests and encodings

  private static let digests: [String: ValueFunction] = [
    "md5": ValueFunction(1...1, [.text]) { values in
      var digest = MD5()
      digest.update(values.letters(0).utf8)
      return .text(WideText.format(digest.finish(), .int128))
    },
    "sha": sha1, "sha1": sha1,
    "sha2": ValueFunction(2...2, [.text, .bigint]) { values in
      guard let hash = SecureHash(rawValue: "sha\(values[1].tick)"), hash != .sha1 else {
        throw KernelError.value("the length of `sha2` is 224, 256, 384 or 512")
      }
      return .text(hexadecimal(hash.digest(Array(values.letters(0).utf8))))
    },
    "to_base64": toBase64, "base64": toBase64,
    "from_base64": bytes(1...1, [.text]) { row, result in
      try Base64.decode(row.text(0), to: &result)
      if !result.withUnsafeBufferPointer(\.isASCII) { result = Array(String(decoding: result, as: UTF8.self).utf8) }
    },
  ]

  private static let sha1 = ValueFunction(1...1, [.text]) { values in
    .text(hexadecimal(SecureHash.sha1.digest(Array(values.letters(0).utf8))))
  }

  private static let toBase64 = bytes(1...1, [.text]) { try Base64.encode($0.text(0), to: &$1) }

  private static func hexadecimal(_ bytes: [UInt8]) -> String {
    bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
  }

  /// `to_json('{"a":1}')`: a text as the JSON that it is.
  private static let documents: [String: ValueFunction] = [
    "to_json": ValueFunction(1...1, [.text], gives: DataType(.json)) { values in
      _ = try JSONParser.document(values.letters(0))
      return values[0]
    }
  ]

  // MARK: Masks

  private static let masks: [String: ValueFunction] = [
    "mask_full": bytes(2...2, [.text]) { $1 += $0.text(1) },
    "mask_none": bytes(1...1, [.text]) { $1 += $0.text(0) },
    "mask_partial": ValueFunction(4...4, [.text, .bigint, .bigint, .text]) { values in
      let letters = Array(values.letters(0))
      let (first, last) = (Int(clamping: max(0, values[1].tick)), Int(clamping: max(0, values[2].tick)))
      let mask = values.letters(3)
      return .text(
        letters.indices.map {
          $0 < first || $0 >= letters.count - min(last, letters.count) ? mask : String(letters[$0])
        }
        .joined())
    },
  ]
}

extension [Scalar] {
  /// The text at an index; empty for any other value.
  fileprivate func letters(_ index: Int) -> String { self[index].letters ?? "" }
}
