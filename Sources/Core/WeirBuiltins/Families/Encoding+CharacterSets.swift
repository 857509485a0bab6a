import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

// Texts of files that are not UTF-8.
extension StandardCatalog {
  static let characterSets: [Builtin] = [
    Builtin("convertEncode(str, srcEncode, destEncode)", rowwiseFrom: 1) { call in
      let source = try CharacterSet(call, 1)
      return try source.convert(call, to: try CharacterSet(call, 2))
    },
    Builtin("toUTF8(str, encode)", rowwiseFrom: 1) { call in try CharacterSet(call, 1).convert(call, to: .utf8) },
    Builtin("fromUTF8(str, encode)", rowwiseFrom: 1) { call in
      try CharacterSet.utf8.convert(call, to: try CharacterSet(call, 1))
    },
  ]
}

/// The name of a character set, as `iconv` knows it.
struct CharacterSet {
  static let utf8 = CharacterSet(name: "UTF-8")

  let name: String

  private init(name: String) { self.name = name }

  init(_ call: borrowing Call, _ index: Int) throws {
    let given = try call.string(index)
    let name = given.uppercased()
    guard !name.isEmpty, name.utf8.allSatisfy({ $0 > 32 && $0 < 127 && $0 != UInt8(ascii: "/") }) else {
      throw call.invalid(index, "names no character set: '\(given)'")
    }
    self.name = name == "UTF8" ? "UTF-8" : name
    guard self.name == "UTF-8" || CharacterConverter(from: self.name, to: "UTF-8") != nil else {
      throw call.invalid(
        index, "'\(given)' is not a character set that this system has a table for (`iconv -l` lists them)")
    }
  }

  /// Converts through UTF-8. An invalid byte stays unchanged; a character that the target set does not have is an
  /// error.
  func convert(_ call: borrowing Call, to target: CharacterSet) throws -> Cell {
    try mappingTextsInPieces(call) { try convert($0, to: target) }
  }

  /// Opens converters of its own: they have a state, which threads cannot share.
  private func convert(_ texts: Vector, to target: CharacterSet) throws -> Vector {
    let decoder = name == "UTF-8" ? nil : CharacterConverter(from: name, to: "UTF-8")
    let encoder = target.name == "UTF-8" ? nil : CharacterConverter(from: "UTF-8", to: target.name)
    let convertedLead = decoder.flatMap(CharacterSet.convertedLead)
    let ownEncoder = convertedLead == nil ? nil : CharacterConverter(from: "UTF-8", to: name)
    let keepsPrintable =
      texts.count > 16 && [decoder, encoder].allSatisfy { $0.map(CharacterSet.keepsPrintable) ?? true }
    var text: [UInt8] = []
    return try TextRows.strings(texts, keepsType: texts.type == .symbol) { bytes, result in
      if keepsPrintable, bytes.allSatisfy(CharacterSet.printable.contains) { return result += bytes }
      guard let decoder else { return try CharacterSet.append(bytes, encoder, target, to: &result) }
      if let convertedLead, let ownEncoder, CharacterSet.isConverted(bytes, lead: convertedLead) {
        text = CharacterSet.recovered(Array(bytes), ownEncoder, decoder)
      } else {
        text.removeAll(keepingCapacity: true)
        CodePageText.appendUTF8(of: bytes, decoder, to: &text)
      }
      try text.withUnsafeBufferPointer { try CharacterSet.append($0, encoder, target, to: &result) }
    }
  }

  /// The bytes of ASCII that no character set uses to change its state.
  private static var printable: Range<UInt8> { 32..<127 }

  private static func keepsPrintable(_ converter: CharacterConverter) -> Bool {
    whole(Array(printable), converter) == Array(printable)
  }

  /// Whether a text that is said to be in this set is UTF-8 already, because `loadText` has converted its file: it is
  /// valid UTF-8 with a byte from `lead` on, or with three characters of Latin-1.
  private static func isConverted(_ bytes: TextBytes, lead: UInt8) -> Bool {
    (bytes.contains { $0 >= lead } || bytes.count { $0 & 0xFE == 0xC2 } >= 3)
      && String(validating: bytes, as: UTF8.self) != nil
  }

  /// The least byte that shows a text to be converted. In a double-byte set, two bytes are often UTF-8 by chance.
  /// - Returns: nil for a set that does not contain ASCII, such as UTF-16.
  private static func convertedLead(_ decoder: CharacterConverter) -> UInt8? {
    guard whole([0x61], decoder) == [0x61] else { return nil }
    return whole([0xE1], decoder) == nil ? 0xE0 : 0x80
  }

  /// A text that `loadText` has converted. When the set lacks its characters, the guess was wrong and is undone.
  private static func recovered(
    _ text: [UInt8], _ encoder: CharacterConverter, _ decoder: CharacterConverter
  ) -> [UInt8] {
    guard whole(text, encoder) == nil else { return text }
    for guess in CodePageText.guessable {
      guard let original = CharacterConverter(from: "UTF-8", to: guess).flatMap({ whole(text, $0) }) else { continue }
      return whole(original, decoder) ?? text
    }
    return text
  }

  /// Nil unless all bytes can be converted.
  private static func whole(_ bytes: [UInt8], _ converter: CharacterConverter) -> [UInt8]? {
    var result: [UInt8] = []
    return bytes.withUnsafeBufferPointer { converter.convert($0, into: &result) } == bytes.count ? result : nil
  }

  /// - Parameter encoder: nil for UTF-8.
  private static func append(
    _ text: TextBytes, _ encoder: CharacterConverter?, _ target: CharacterSet, to result: inout [UInt8]
  ) throws {
    guard let encoder else { return result += text }
    let count = encoder.convert(text, into: &result)
    guard count == text.count else {
      let character = String(decoding: text[count...], as: UTF8.self).prefix(1)
      throw KernelError.value("'\(character)' cannot be written in \(target.name)")
    }
  }
}
