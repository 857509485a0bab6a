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
    let keepsPrintable =
      texts.count > 16 && [decoder, encoder].allSatisfy { $0.map(CharacterSet.keepsPrintable) ?? true }
    var text: [UInt8] = []
    return try TextRows.strings(texts, keepsType: texts.type == .symbol) { bytes, result in
      if keepsPrintable, bytes.allSatisfy(CharacterSet.printable.contains) { return result += bytes }
      guard let decoder else { return try CharacterSet.append(bytes, encoder, target, to: &result) }
      text.removeAll(keepingCapacity: true)
      DecodedText.appendUTF8(of: bytes, decoder, to: &text)
      try text.withUnsafeBufferPointer { try CharacterSet.append($0, encoder, target, to: &result) }
    }
  }

  /// The bytes of ASCII that no character set uses to change its state.
  private static var printable: Range<UInt8> { 32..<127 }

  private static func keepsPrintable(_ converter: CharacterConverter) -> Bool {
    var result: [UInt8] = []
    _ = Array(printable).withUnsafeBufferPointer { converter.convert($0, into: &result) }
    return result.elementsEqual(printable)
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
