import WeirTables

/// The files in a ZIP archive that keeps them as they are, without compression.
struct ZipArchive {
  /// A file and its bytes.
  struct Entry {
    let name: String
    let bytes: ArraySlice<UInt8>
  }

  let entries: [Entry]

  /// - Parameter name: the archive's, for errors.
  /// - Throws: `.io` for bytes that are no archive, `.unsupported` when a file in it is compressed.
  init(_ bytes: [UInt8], name: String) throws {
    let damaged = KernelError(.io, "'\(name)' is no ZIP archive, or a damaged one")
    func number(_ place: Int, _ width: Int) throws -> Int {
      guard place >= 0, place + width <= bytes.count else { throw damaged }
      return bytes[place..<place + width].reversed().reduce(0) { $0 << 8 | Int($1) }
    }
    // The directory is found from the end, where a comment may follow.
    guard
      let end = (max(0, bytes.count - 22 - 65_535)..<max(1, bytes.count - 21)).last(where: {
        bytes.count >= 22 && bytes[$0...].starts(with: [0x50, 0x4B, 5, 6])
      })
    else { throw damaged }
    var place = try number(end + 16, 4)
    var entries: [Entry] = []
    for _ in 0..<(try number(end + 10, 2)) {
      guard try number(place, 4) == 0x0201_4B50 else { throw damaged }
      let (nameLength, extraLength) = (try number(place + 28, 2), try number(place + 30, 2))
      guard place + 46 + nameLength <= bytes.count else { throw damaged }
      let entryName = String(decoding: bytes[(place + 46)..<(place + 46 + nameLength)], as: UTF8.self)
      guard try number(place + 10, 2) == 0 else {
        throw KernelError.unsupported(
          "'\(name)' is compressed; write it with `numpy.savez` and not with `savez_compressed`")
      }
      let (size, header) = (try number(place + 24, 4), try number(place + 42, 4))
      let start = header + 30 + (try number(header + 26, 2)) + (try number(header + 28, 2))
      guard start + size <= bytes.count else { throw damaged }
      entries.append(Entry(name: entryName, bytes: bytes[start..<start + size]))
      place += 46 + nameLength + extraLength + (try number(place + 32, 2))
    }
    self.entries = entries
  }
}
