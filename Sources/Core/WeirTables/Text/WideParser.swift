/// Parses values of 16 bytes (`Wide`).
package enum WideParser {
  package static func parse(_ text: String, as type: ElementType) -> Wide? {
    var text = text
    return text.withUTF8 { parse($0, as: type) }
  }

  static func parse(_ bytes: UnsafeBufferPointer<UInt8>, as type: ElementType) -> Wide? {
    switch type {
    case .uuid: hexadecimal(bytes, skipsDashes: true)
    case .int128: hexadecimal(bytes, skipsDashes: false)
    case .ipAddress: bytes.contains(UInt8(ascii: ":")) ? ipv6(String(decoding: bytes, as: UTF8.self)) : ipv4(bytes)
    default: nil
    }
  }

  private static func hexadecimal(_ bytes: UnsafeBufferPointer<UInt8>, skipsDashes: Bool) -> Wide? {
    var (high, low, count): (UInt64, UInt64, Int) = (0, 0, 0)
    for byte in bytes where !skipsDashes || byte != UInt8(ascii: "-") {
      guard byte &- 48 <= 9 || (byte | 0x20) &- 97 <= 5 else { return nil }
      high = high &<< 4 | low &>> 60
      // Letters have the bit 0x40, and their lowest bits count from 1.
      low = low &<< 4 | UInt64(byte & 15 &+ 9 &* (byte &>> 6))
      count &+= 1
    }
    return count == 32 ? Wide(low: low, high: high) : nil
  }

  private static func ipv4(_ bytes: UnsafeBufferPointer<UInt8>) -> Wide? {
    var (address, part, dots, hasDigit): (UInt64, UInt64, Int, Bool) = (0, 0, 0, false)
    for byte in bytes {
      if byte == UInt8(ascii: "."), hasDigit {
        address = address &<< 8 | part
        part = 0
        dots &+= 1
        hasDigit = false
        continue
      }
      part = part &* 10 &+ UInt64(byte &- 48)
      guard byte &- 48 <= 9, part <= 255 else { return nil }
      hasDigit = true
    }
    return dots == 3 && hasDigit ? Wide(low: address &<< 8 | part, high: 0) : nil
  }

  private static func ipv6(_ text: String) -> Wide? {
    let halves = splitAtDoubleColon(text)
    guard let head = groups(halves.0), let tail = groups(halves.1 ?? "") else { return nil }
    let missing = 8 - head.count - tail.count
    guard halves.1 == nil ? missing == 0 : missing >= 1 else { return nil }
    let all = head + Array(repeating: 0, count: missing) + tail
    let words = [all[..<4], all[4...]].map { $0.reduce(UInt64(0)) { $0 << 16 | UInt64($1) } }
    return Wide(low: words[1], high: words[0])
  }

  private static func splitAtDoubleColon(_ text: String) -> (String, String?) {
    let characters = Array(text)
    for index in characters.indices.dropLast() where characters[index] == ":" && characters[index + 1] == ":" {
      return (String(characters[..<index]), String(characters[(index + 2)...]))
    }
    return (text, nil)
  }

  private static func groups(_ text: String) -> [UInt16]? {
    guard !text.isEmpty else { return [] }
    var groups: [UInt16] = []
    for part in text.split(separator: ":", omittingEmptySubsequences: false) {
      guard part.utf8.count <= 4, let group = UInt16(part, radix: 16) else { return nil }
      groups.append(group)
    }
    return groups
  }
}
