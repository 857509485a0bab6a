import CLibrary

/// Converts between character sets with `iconv`.
package final class CharacterConverter {
  private let descriptor: iconv_t

  /// - Parameters:
  ///   - source, target: names as `iconv -l` lists them, in any case.
  /// - Returns: nil when the system does not support the conversion.
  package init?(from source: String, to target: String) {
    descriptor = iconv_open(target, source)
    if descriptor == iconv_t(bitPattern: -1) { return nil }
  }

  deinit { if descriptor != iconv_t(bitPattern: -1) { iconv_close(descriptor) } }

  /// Converts `text` and appends the result to `result`; stops at the first invalid character.
  /// - Returns: the number of converted bytes of `text`.
  package func convert(_ text: UnsafeBufferPointer<UInt8>, into result: inout [UInt8]) -> Int {
    var rest = UnsafeMutablePointer(mutating: text.baseAddress).map {
      UnsafeMutableRawPointer($0).assumingMemoryBound(to: CChar.self)
    }
    var restCount = text.count
    while restCount > 0 {
      let isDone = appendOutput(&result) { target, room in iconv(descriptor, &rest, &restCount, target, room) }
      if isDone || errno != E2BIG { break }
    }
    // Some sets end a text with a sequence of their own. This also resets the state for the next text.
    _ = appendOutput(&result) { target, room in iconv(descriptor, nil, nil, target, room) }
    return text.count - restCount
  }

  private static let chunkBytes = 512

  /// - Returns: false when `step` stopped early.
  private func appendOutput(
    _ result: inout [UInt8],
    _ step: (UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>, UnsafeMutablePointer<Int>) -> Int
  ) -> Bool {
    withUnsafeTemporaryAllocation(of: CChar.self, capacity: CharacterConverter.chunkBytes) { chunk in
      var target = chunk.baseAddress
      var room = chunk.count
      let status = step(&target, &room)
      let code = errno
      result += UnsafeRawBufferPointer(start: chunk.baseAddress, count: chunk.count - room)
      errno = code
      return status != -1
    }
  }
}
