import WeirAnalytics
import WeirTables

/// The text of an email (RFC 5322). The subject and the body are encoded, so neither can add a header or a command.
enum MailMessage {
  /// Whether a text is a plain `name@domain`, which is safe in a header and in a command of SMTP.
  static func isAddress(_ text: String) -> Bool {
    let parts: [Substring] = text.split(separator: "@", omittingEmptySubsequences: false)
    return parts.count == 2 && !parts.contains("") && text.utf8.count <= 254
      && text.utf8.allSatisfy { $0 > 0x20 && $0 != 0x7F && !"<>(),;:\\\"".utf8.contains($0) }
  }

  /// - Parameters:
  ///   - seconds: the present time in UTC, since 1970.
  ///   - nonce: a random number, which makes the `Message-ID` unique.
  static func compose(
    from sender: String, to recipients: [String], subject: String, body: String, seconds: Int, nonce: UInt64
  ) throws -> [UInt8] {
    precondition(isAddress(sender) && recipients.allSatisfy(isAddress))
    var lines: [String] = [
      "Date: " + date(seconds), "From: " + sender, "To: " + recipients.joined(separator: ",\r\n "),
      "Message-ID: <\(seconds).\(String(nonce, radix: 16))\(sender.drop { $0 != "@" })>",
      "Subject: " + (try headerText(subject)), "MIME-Version: 1.0", "Content-Type: text/plain; charset=UTF-8",
    ]
    let bytes: [UInt8] = withNetworkLineEnds(body)
    if bytes.split(whereSeparator: { $0 == 10 || $0 == 13 }).allSatisfy(isPlainLine) {
      lines += ["", String(decoding: bytes, as: UTF8.self)]
    } else {
      lines += ["Content-Transfer-Encoding: base64", ""]
      for start in stride(from: 0, to: bytes.count, by: 57) { lines.append(try base64(bytes[start...].prefix(57))) }
    }
    return Array(lines.joined(separator: "\r\n").utf8)
  }

  /// Ends each line with CR LF. libcurl escapes a leading dot only after such an end, and some servers would take a dot
  /// after another for the end of the message.
  static func withNetworkLineEnds(_ text: String) -> [UInt8] {
    var bytes: [UInt8] = []
    var previous: UInt8 = 0
    for byte in ForeignBytes.bytes(of: text) {
      if byte != 10, byte != 13 { bytes.append(byte) } else if byte == 13 || previous != 13 { bytes += [13, 10] }
      previous = byte
    }
    return bytes
  }

  private static func isPlainLine(_ line: ArraySlice<UInt8>) -> Bool {
    line.count <= 900 && line.allSatisfy { 0x20..<0x7F ~= $0 }
  }

  /// The text itself, or encoded words of whole characters (RFC 2047).
  private static func headerText(_ text: String) throws -> String {
    var rest: ArraySlice<UInt8> = ArraySlice(text.utf8)
    if isPlainLine(rest), !rest.contains(UInt8(ascii: "?")) { return text }
    var words: [String] = []
    while !rest.isEmpty {
      var end: Int = min(rest.startIndex + 39, rest.endIndex)
      while end < rest.endIndex, UTF8.isContinuation(rest[end]) { end -= 1 }
      words.append("=?UTF-8?B?\(try base64(rest[..<end]))?=")
      rest = rest[end...]
    }
    return words.joined(separator: "\r\n ")
  }

  private static func base64(_ bytes: ArraySlice<UInt8>) throws -> String {
    String(decoding: try bytes.withUnsafeBufferPointer { try Base64.encoded($0) }, as: UTF8.self)
  }

  private static func date(_ seconds: Int) -> String {
    let day = CivilDate(daysSinceEpoch: seconds / 86_400)
    let month: Substring = "JanFebMarAprMayJunJulAugSepOctNovDec".dropFirst(3 * (day.month - 1)).prefix(3)
    return "\(day.day) \(month) \(day.year) \(Cell.integer(Int64(seconds % 86_400), .second).text) +0000"
  }
}
