import WeirTables

/// A growing byte buffer: the strings that one thread has parsed, or the records that it has written.
package struct ByteBuffer {
  package private(set) var base: UnsafeMutablePointer<UInt8>
  private var capacity: Int
  package private(set) var count = 0

  package init() {
    capacity = 64
    base = .allocate(capacity: capacity)
  }

  package func deallocate() { base.deallocate() }

  package mutating func removeAll() { count = 0 }

  @inline(__always)
  package mutating func append(_ bytes: UnsafeBufferPointer<UInt8>) {
    guard let source = bytes.baseAddress else { return }
    if count + bytes.count > capacity { grow(toHold: count + bytes.count) }
    (base + count).update(from: source, count: bytes.count)
    count += bytes.count
  }

  @inline(__always)
  mutating func append(byte: UInt8) {
    if count == capacity { grow(toHold: count + 1) }
    base[count] = byte
    count &+= 1
  }

  package mutating func append(_ text: StaticString) {
    append(UnsafeBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount))
  }

  mutating func append(_ text: String) {
    var text = text
    text.withUTF8 { append($0) }
  }

  /// Appends a field of CSV, in quotes if it contains the delimiter, a quote or a line break, or begins with a blank.
  package mutating func appendField(_ bytes: UnsafeBufferPointer<UInt8>, delimiter: UInt8) {
    guard
      bytes.first == 32 || bytes.first == 9
        || bytes.contains(where: { $0 == FieldScanner.quote || $0 == 10 || $0 == 13 || $0 == delimiter })
    else { return append(bytes) }
    appendQuoted(bytes)
  }

  mutating func appendQuoted(_ bytes: UnsafeBufferPointer<UInt8>) {
    append("\"")
    for part in bytes.split(separator: FieldScanner.quote, omittingEmptySubsequences: false).enumerated() {
      if part.offset > 0 { append("\"\"") }
      append(UnsafeBufferPointer(rebasing: part.element))
    }
    append("\"")
  }

  /// Lets `write` fill memory behind the last byte. It returns the number of bytes written.
  @inline(__always)
  mutating func append(upTo most: Int, _ write: (UnsafeMutableBufferPointer<UInt8>) -> Int) {
    if count + most > capacity { grow(toHold: count + most) }
    count += write(UnsafeMutableBufferPointer(start: base + count, count: most))
  }

  private mutating func grow(toHold needed: Int) {
    capacity = max(needed, capacity * 2)
    let fresh = UnsafeMutablePointer<UInt8>.allocate(capacity: capacity)
    fresh.update(from: base, count: count)
    base.deallocate()
    base = fresh
  }
}
