import WeirLog

/// A part of a stream's state that an image of the databases has.
protocol SavedState {
  func save(_ encoder: inout ByteEncoder)
  /// - Throws: `.io` for damaged bytes.
  init(saved decoder: inout ByteDecoder) throws
}

extension ByteEncoder {
  mutating func add(words: [Int64]) {
    add(UInt64(words.count))
    words.withUnsafeBytes { add($0) }
  }

  mutating func add(isTrue: Bool) { add(UInt8(isTrue ? 1 : 0)) }

  mutating func add<State: SavedState>(_ states: [State]) {
    add(UInt64(states.count))
    for state in states { state.save(&self) }
  }

  /// Words, and the null of `Int64` for nil.
  mutating func add(word: Int64?) { add(word ?? .null) }
}

extension ByteDecoder {
  mutating func words() throws -> [Int64] {
    let count = try count()
    let bytes = try run(count.multipliedReportingOverflow(by: 8).partialValue)
    return [Int64](unsafeUninitializedCapacity: count) { words, written in
      UnsafeMutableRawBufferPointer(words).copyMemory(from: bytes)
      written = count
    }
  }

  /// Words in groups of one width.
  mutating func records(width: Int) throws -> [[Int64]] {
    let words = try words()
    return stride(from: 0, to: words.count - words.count % width, by: width).map { Array(words[$0..<$0 + width]) }
  }

  mutating func truth() throws -> Bool { try number(UInt8.self) == 1 }

  mutating func states<State: SavedState>(_ type: State.Type = State.self) throws -> [State] {
    let count = try count()
    var states: [State] = []
    for _ in 0..<count { states.append(try State(saved: &self)) }
    return states
  }

  mutating func word() throws -> Int64? {
    let word = try number(Int64.self)
    return word.isNull ? nil : word
  }
}
