import WeirTables

/// The parts of a text that may be far longer than its value, because a tuple or a vector of symbols repeats elements.
/// - Throws: `.memory` when the parts, or the copies that joining them makes, do not fit.
func checkedTexts(count: Int, _ text: (Int) throws -> String) throws -> [String] {
  try BufferPool.checkRoom(rows: count, columns: 1, bytesEach: MemoryLayout<String>.stride)
  var (bytes, checkedBytes) = (0, 0)
  let texts = try (0..<count).map { index in
    if index & 1023 == 0 { try ValueWalk.check() }
    let part = try text(index)
    bytes += part.utf8.count
    if bytes > 2 * checkedBytes {
      try BufferPool.checkRoom(bytes: bytes)
      checkedBytes = bytes
    }
    return part
  }
  try ValueWalk.check()
  try BufferPool.checkRoom(bytes: 2 * bytes)
  return texts
}
