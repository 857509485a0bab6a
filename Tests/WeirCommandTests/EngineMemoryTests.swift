import Glibc
import TestSamples
import Testing

/// The memory of engines and windows. The sanitizers reserve terabytes of address space, and keep freed memory.
@Suite(.enabled(if: getenv("WEIR_SANITIZE") == nil)) struct EngineMemoryTests {
  private let sandbox: Sandbox

  init() throws { sandbox = try Sandbox() }

  @Test func manyEnginesShareASmallAddressSpace() throws {
    let script = """
      shape = table(1:0, `k`v, [SYMBOL, DOUBLE])
      for (i in 1..300) {
        engine = createReactiveStateEngine("e" + string(i), <mavg(v, 5)>, shape, table(1:0, `k`f, [SYMBOL, DOUBLE]), `k)
        engine.append!(table(`a`b as k, 1.0 2 as v))
      }
      print("made")
      """
    #expect(try sandbox.weir(script, after: "ulimit -v 1500000;") == "made\n")
  }

  /// A leak of the windows keeps up to 1 MB in each turn. Only an optimised build can have it; see `OwnedElements`.
  @Test(arguments: [
    "engine = createReactiveStateEngine(`e, <mavg(v, 5)>, t, table(1:0, `k`m, [INT, DOUBLE]), `k)\n"
      + "engine.append!(t); dropStreamEngine(`e)",
    "for (j in 0:4) r = tmstd(t.k, t.v, 5000)",
  ])
  func windowsGiveTheirMemoryBack(work: String) throws {
    let script = """
      def residentPages() { f = file("/proc/self/statm"); line = f.readLine(); f.close(); return long(split(line, " ")[1]) }
      t = table(1..10000 as k, rand(1.0, 10000) as v)
      for (i in 1..\(Sample.count(50, small: 20))) {
        if (i == 10) before = residentPages()
        \(work)
      }
      residentPages() - before
      """
    let output = try sandbox.weir(script)
    let pages = try #require(Int(output.dropLast()), "\(output)")
    #expect(pages * Int(getpagesize()) < Sample.count(12, small: 3) << 20)
  }
}
