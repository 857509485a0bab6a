import Synchronization
import Testing
import WeirHost
import WeirTables

@Suite struct SymbolDictionaryTests {
  /// Searches take no lock, so they meet tables that are being outgrown.
  @Test func threadsThatAddTheSameStringsGetTheSameCodes() throws {
    let (dictionary, threadCount) = (SymbolDictionary(), 4)
    let texts = (0..<5000).map { $0 % 3 == 0 ? "a symbol of more than fifteen bytes, \($0)" : "s\($0)" }
    let started = Atomic(0)
    let found = Mutex<[[Int32]]>([])
    let threads = try (0..<threadCount).map { number in
      try Host.system.threads.start(name: "adder \(number)", stackBytes: 1 << 20) {
        started.add(1, ordering: .relaxed)
        while started.load(ordering: .relaxed) < threadCount {}
        let codes = texts.map(dictionary.code(adding:))
        found.withLock { $0.append(codes) }
      }
    }
    for thread in threads { thread.join() }
    let codes = found.withLock { $0 }
    #expect(codes.count == threadCount)
    #expect(codes.allSatisfy { $0 == codes[0] })
    #expect(dictionary.count == texts.count + 1)
    #expect(codes[0].map(dictionary.text(of:)) == texts)
    #expect(dictionary.code(of: "s3") == nil)
    #expect(dictionary.code(of: "") == 0)
  }
}
