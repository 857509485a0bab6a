import CLibrary

/// Formats numbers with `printf`.
package enum NumberFormat {
  /// - Parameters:
  ///   - format: a `printf` format that takes the precision as an argument: `%.*f`.
  ///   - precision: the number of digits.
  package static func text(_ value: Double, _ format: String, precision: Int32) -> String {
    withUnsafeTemporaryAllocation(of: CChar.self, capacity: 512) { buffer in
      let length = withVaList([precision, value]) { vsnprintf(buffer.baseAddress, buffer.count, format, $0) }
      return String(decoding: buffer.prefix(Int(length)).map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }
  }
}
