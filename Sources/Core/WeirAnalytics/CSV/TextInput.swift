import CKernels
import WeirHost
import WeirTables

/// The decoded text of a data file that is known not to be binary.
package struct TextInput: Sendable {
  package let path: String
  let text: DecodedText
  /// Whether the text was converted to a copy. Otherwise the file is mapped.
  let isCopy: Bool
  /// The sheet that the text was made of; nil for a text file.
  let sheet: SheetText?

  /// The name whose ending tells the format: the path, or the name of the file in a zip archive.
  private let name: String

  /// The number of bytes from which the kind of the file is guessed.
  private static let probeBytes = 64 << 10

  /// - Parameter format: gives the encoding, and chooses the sheet and the rows of a workbook.
  /// - Throws: `.io` when the file is no text.
  package init(_ original: MappedFile, path: String, format: TextFormat? = nil) throws {
    original.watch()
    let archive: ZipArchive? = ZipArchive.begins(original.bytes) ? try ZipArchive(original, path: path) : nil
    let packed: (name: String, file: MappedFile)? = archive?.isDocument == false ? try archive?.onlyDataFile() : nil
    let file: MappedFile = packed?.file ?? original
    if let advice = TextInput.advice(file.bytes.bindMemory(to: UInt8.self), packed?.name ?? path) {
      throw KernelError(.io, "'\(path)' is no text file: \(advice)")
    }
    self.path = path
    name = packed?.name ?? path
    sheet = ZipArchive.begins(file.bytes) ? try SheetText(file, path: path, format ?? TextFormat()) : nil
    if sheet == nil, format?.sheet != nil { throw KernelError.value("'\(path)' is not a workbook, so it has no `sheet`") }
    text = try DecodedText(sheet?.file ?? file, path: path, encoding: sheet == nil ? format?.encoding : nil)
    isCopy = text.file !== original
    guard let start = text.bytes.baseAddress, memchr(start, 0, probe.count) != nil, let nul = probe.firstIndex(of: 0)
    else { return }
    if original.hasLostBytes { throw DecodedText.shorterError(path) }
    throw KernelError(
      .io, "'\(path)' is no text file: line \(probe[..<nul].count { $0 == 10 } + 1) has a NUL character (byte 0x00)",
      hint: "if it is UTF-16, pass `encoding=\"UTF-16\(nul % 2 == 0 ? "BE" : "LE")\"` to `loadText`; if it is another "
        + "text, remove these bytes with `tr -d '\\000'`")
  }

  private var probe: Slice<TextBytes> { text.bytes.prefix(TextInput.probeBytes) }

  /// Checks all bytes of the text; see `invalidBytes(inLine:)`.
  package func checkEncoding(_ format: TextFormat) throws -> TextWarning? {
    guard let start = text.bytes.baseAddress else { return nil }
    return try TextPieces.invalidLine(from: start, to: start + text.bytes.count)
      .map { try invalidBytes(inLine: $0 + 1, format) }
  }

  /// The note about bytes that are invalid in the encoding.
  /// - Throws: that note as an error, if the format refuses such bytes.
  func invalidBytes(inLine line: Int, _ format: TextFormat) throws -> TextWarning {
    let fault: String = "'\(path)', line \(line): the text is not valid \(text.encoding)"
    let remedy: String =
      "name the file's encoding, as in `loadText(…, encoding=\"gbk\")` or `\"windows-1252\"`, or in the setting "
      + "`defaultEncoding`"
    if format.refusesInvalidBytes { throw KernelError(refusing: .invalidBytes, fault, spelling: remedy) }
    return TextWarning(kind: .invalidBytes, text: fault + ", and its bytes are kept unchanged", hint: remedy)
  }

  /// Whether the text has neither columns nor rows. For an empty frame, pandas and Polars write a line break, or `""`.
  /// Several files are read without such ones.
  package var isBlank: Bool {
    isWhitespace || text.bytes.count <= 8 && text.bytes.filter { $0 > 32 }.elementsEqual("\"\"".utf8)
  }

  package var isWhitespace: Bool { text.bytes.allSatisfy { $0 == 10 || $0 == 13 || $0 == 32 } }

  /// Whether the text is an array of JSON objects, or a sequence of such objects.
  package var isJSON: Bool {
    let body = probe.drop { $0 <= 32 }
    let signs = Array(body.lazy.filter { $0 > 32 }.prefix(3))
    if signs.starts(with: "[{".utf8) || signs.elementsEqual("[]".utf8) { return true }
    guard signs.starts(with: "{\"".utf8) else { return false }
    // A CSV record may begin with a JSON object, but then it ends with another cell.
    let line = body.prefix { $0 != 10 }
    return line.endIndex == TextInput.probeBytes || "{}[,".utf8.contains(line.last { $0 > 32 } ?? 0)
  }

  /// Whether the text is JSON with arrays for rows: an array of arrays, or an array on each line.
  package var isJSONArrays: Bool {
    let body = probe.drop { $0 <= 32 }
    guard body.first == UInt8(ascii: "["), !isJSON else { return false }
    if hasEnding("json") || hasEnding("jsonl") || hasEnding("ndjson") { return true }
    // A CSV record may begin with brackets too: `[id],[name]` or `[1,2],[3,4]`.
    let line = body.prefix { $0 != 10 }
    if line.endIndex == TextInput.probeBytes { return line.dropFirst().first { $0 > 32 } == UInt8(ascii: "[") }
    // An array that goes on in the next line is closed here.
    let opened = Array(line.reversed().drop { $0 <= 32 || $0 == UInt8(ascii: ",") }.reversed())
    let end = ["", "]", "]]"].first { end in
      (try? JSONParser.documents(opened + Array(end.utf8), path: path))?.count == 1
    }
    guard let end else { return false }
    // The further lines have to be JSON too, as far as the probe holds whole values.
    if body.endIndex < TextInput.probeBytes { return areArrays(Array(body)) }
    return !end.isEmpty || areArrays(Array(body[..<(body.lastIndex(of: 10) ?? body.endIndex)]))
  }

  private func areArrays(_ bytes: [UInt8]) -> Bool {
    guard let documents = try? JSONParser.documents(ForeignBytes.escaped(bytes), path: path) else { return false }
    return documents.allSatisfy { $0.elements != nil }
  }

  /// Whether the name of the file has this extension, alone or before `.gz`.
  package func hasEnding(_ ending: String) -> Bool {
    let name = name.lowercased()
    return name.hasSuffix(".\(ending)") || name.hasSuffix(".\(ending).gz")
  }

  /// Whether `name` occurs in double quotes near the beginning of the text.
  package func hasKey(_ name: String) -> Bool {
    let (probe, key) = (probe, Array("\"\(name)\"".utf8))
    return probe.indices.contains { probe[$0...].starts(with: key) }
  }

  /// The documents of a JSON text.
  /// - Throws: `.value` with the line of invalid JSON.
  package func jsonDocuments() throws -> [JSONValue] {
    let bytes = ForeignBytes.escaped(Array(text.bytes))
    if text.file.hasLostBytes { throw DecodedText.shorterError(path) }
    return try JSONParser.documents(bytes, path: path)
  }

  /// What to do with a file of another kind that people have beside their texts.
  private static func advice(_ bytes: UnsafeBufferPointer<UInt8>, _ path: String) -> String? {
    let kinds: [(mark: [UInt8], advice: String)] = [
      ([0x28, 0xB5, 0x2F, 0xFD], "it is compressed; unpack it first: unzstd '\(path)'"),
      ([0xFD, 0x37, 0x7A, 0x58, 0x5A, 0x00], "it is compressed; unpack it first: unxz -k '\(path)'"),
      (Array("BZh91AY&SY".utf8), "it is compressed; unpack it first: bunzip2 -k '\(path)'"),
      DecodedText.avro,
      (Array("ARROW1\0".utf8), "it is an Arrow IPC (Feather) file; read it with `feather::load`"),
      ([0xFF, 0xFF, 0xFF, 0xFF], "it is an Arrow IPC stream; read it with `feather::load`"),
      ([0xD0, 0xCF, 0x11, 0xE0], "it is an old or encrypted Excel workbook; save it as .xlsx without a password"),
      (Array("PAR1\u{15}".utf8), "it is a Parquet file; read it with `parquet::loadParquet(\"\(path)\")`"),
    ]
    return kinds.first { bytes.starts(with: $0.mark) }?.advice
  }
}
