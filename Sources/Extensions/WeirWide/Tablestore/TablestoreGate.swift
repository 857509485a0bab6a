import WeirHost
import WeirTables

/// Authenticates the requests of Tablestore's clients, and signs the responses.
///
/// A signature covers the headers, and they have the checksum of the body. So a request is admitted before its body is
/// read.
package struct TablestoreGate: Sendable {
  private var signers: [String: TablestoreSigner] = [:]

  private static let clockSkewSecondsMax: Int64 = 15 * 60

  /// - Parameter keys: lines with an access id and its secret; `#` starts a line of comment.
  /// - Throws: `.value`, without any of the text.
  package init(keys: String) throws {
    for (index, line) in keys.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
      let words = line.split(whereSeparator: \.isWhitespace).map(String.init)
      guard let id = words.first, !id.hasPrefix("#") else { continue }
      guard words.count == 2, id.utf8.allSatisfy({ $0 < 0x7F && $0 != UInt8(ascii: ":") }) else {
        throw KernelError.value("line \(index + 1) must have an access id in ASCII without `:`, a blank, and a secret")
      }
      guard signers.updateValue(TablestoreSigner(accessID: id, secret: words[1]), forKey: id) == nil else {
        throw KernelError.value("line \(index + 1) repeats an access id")
      }
    }
    guard !signers.isEmpty else { throw KernelError.value("it has no key") }
  }

  /// Checks the signature and the date of a request.
  /// - Parameter now: nanoseconds since 1970 UTC.
  /// - Returns: the signer of the response.
  /// - Throws: `TablestoreError`
  package func admit(_ headers: TablestoreHeaders, path: String, now: Int64) throws -> TablestoreSigner {
    for name in ["x-ots-apiversion", "x-ots-instancename", "x-ots-contentmd5"] { _ = try headers.required(name) }
    let date = try headers.required("x-ots-date")
    let given = try headers["x-ots-signaturev4"] ?? headers.required("x-ots-signature")
    guard var signer = signers[try headers.required("x-ots-accesskeyid")] else {
      throw TablestoreError.denied("The AccessKeyID does not exist.")
    }
    if headers["x-ots-signaturev4"] != nil {
      signer = try signer.derived(
        day: try headers.required("x-ots-signdate"), region: try headers.required("x-ots-signregion"))
    }
    let expected = try signer.signature(ofRequest: headers, path: path).utf8
    // The time of the comparison does not depend on the place of the first difference.
    let difference = zip(given.utf8, expected).reduce(UInt8(0)) { $0 | ($1.0 ^ $1.1) }
    guard given.utf8.count == expected.count, difference == 0 else {
      throw TablestoreError.denied("Signature mismatch.")
    }
    guard let seconds = Self.seconds(of: date) else { throw TablestoreError.invalid("Invalid date format: \(date).") }
    guard abs(seconds - now / 1_000_000_000) <= Self.clockSkewSecondsMax else {
      throw TablestoreError.denied("Mismatch between system time and x-ots-date: \(date).")
    }
    return signer
  }

  /// Reads `2015-12-31T23:59:59.000Z`, with any fraction.
  private static func seconds(of text: String) -> Int64? {
    let fields = text.prefix(19).split { "-T:".contains($0) }.compactMap { UInt16($0).map(Int.init) }
    guard fields.count == 6, text.hasSuffix("Z"), fields[3] < 24, fields[4] < 60, fields[5] <= 60 else { return nil }
    let date = CivilDate(year: fields[0], month: fields[1], day: fields[2])
    guard date.isValid else { return nil }
    return Int64(date.daysSinceEpoch * 86_400 + fields[3] * 3600 + fields[4] * 60 + fields[5])
  }

  /// - Throws: `TablestoreError` unless the body is the one that was signed.
  package static func check(_ body: [UInt8], _ headers: TablestoreHeaders) throws {
    guard try headers.describes(body) else {
      throw TablestoreError.denied("Mismatch between MD5 value of request body and x-ots-contentmd5 in header.")
    }
  }

  /// The headers of a response.
  /// - Parameter signer: nil for a request that was not admitted.
  package static func headers(
    ofResponse body: [UInt8], path: String, signer: TablestoreSigner?, requestID: String, now: Int64
  ) throws -> TablestoreHeaders {
    var headers = try TablestoreHeaders(for: body, now: now)
    headers.add("x-ots-contenttype", "protocol buffer")
    headers.add("x-ots-requestid", requestID)
    if let signer { headers.add("authorization", try signer.authorization(ofResponse: headers, path: path)) }
    return headers
  }
}
