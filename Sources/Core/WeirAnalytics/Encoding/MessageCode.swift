/// HMAC (RFC 2104).
package enum MessageCode {
  package static func compute(
    _ key: [UInt8], _ message: [UInt8], blockSize: Int, _ digest: ([UInt8]) -> [UInt8]
  ) -> [UInt8] {
    let short = key.count > blockSize ? digest(key) : key
    let full = short + Array(repeating: 0, count: blockSize - short.count)
    return digest(full.map { $0 ^ 0x5C } + digest(full.map { $0 ^ 0x36 } + message))
  }
}
