import Testing
import WeirHost

/// The declarations that shadow those of the standard library give the same results.
@Suite struct SharedAlgorithmsTests {
  @Test func sortsAreStable() {
    var random = SeededRandom(seed: 1)
    for count in [0, 1, 2, 3, 63, 64, 65, 500] {
      let keys = (0..<count).map { _ in Int.random(in: 0..<7, using: &random) }
      let expected = (0..<7).flatMap { key in keys.indices.filter { keys[$0] == key } }
      var inPlace = Array(keys.indices)
      inPlace.sort { keys[$0] < keys[$1] }
      #expect(inPlace == expected)
      #expect(keys.indices.sorted { keys[$0] < keys[$1] } == expected)
      #expect(keys.indices.sortedInline { keys[$0] < keys[$1] } == expected)
    }
  }

  @Test func aFailedSortKeepsTheElements() {
    var values = [3, 1, 2]
    #expect(throws: KernelError.self) { try values.sort { _, _ in throw KernelError.value("no order") } }
    #expect(values == [3, 1, 2])
  }

  @Test func integersAreParsed() {
    let texts = ["0", "-12", "+7", "9223372036854775807", "9223372036854775808", "", " 1", "1.0", "0x1"]
    let expected: [Int?] = [0, -12, 7, .max, nil, nil, nil, nil, nil]
    #expect(texts.map { Int($0) } == expected)
    #expect(texts.map { Int($0[...]) } == expected)
  }
}
