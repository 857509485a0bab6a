import Glibc
import Weir
import WeirRuntime

/// The driver of libFuzzer, which reads the arguments and calls `LLVMFuzzerCustomMutator` by its name.
@_silgen_name("LLVMFuzzerRunDriver")
private func runDriver(
  _ count: UnsafeMutablePointer<Int32>,
  _ arguments: UnsafeMutablePointer<UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>>,
  _ test: @convention(c) (UnsafePointer<UInt8>?, Int) -> Int32
) -> Int32

@main
struct FuzzDriver {
  /// What a script may take beside what the process maps anyway: enough for all that is useful, too little for what
  /// fills a machine.
  private static let addressBytesMax: rlim_t = 6 << 30

  /// The parsers of network input and files, by the names that `.ci/fuzz` takes from `WEIR_FUZZ_TARGET`.
  private static let parsers: [String: @Sendable ([UInt8]) -> Void] = [
    "wire-object": WireTargets.object, "wire-request": WireTargets.request, "line-protocol": RestTargets.lineProtocol,
    "websocket-frames": RestTargets.webSocketFrames, "rest-messages": RestTargets.restMessages,
    "parameters": RestTargets.parameters, "opentsdb": RestTargets.openTSDB, "prometheus": RestTargets.prometheus,
    "parquet": ParquetTarget.read,
  ]
  private static let target = getenv("WEIR_FUZZ_TARGET").map { String(cString: $0) } ?? "script"
  /// Nil when scripts are fuzzed.
  static let parser = parsers[target]

  static func main() throws {
    guard parser != nil || target == "script" else {
      print("WEIR_FUZZ_TARGET is script or one of \(parsers.keys.sorted().joined(separator: ", "))")
      exit(2)
    }
    if CommandLine.arguments.count == 3, CommandLine.arguments[1] == "--write-examples" {
      let directory = CommandLine.arguments[2]
      return parser == nil ? writeExamples(into: directory) : try writeSeeds(into: directory)
    }
    var limit = rlimit(rlim_cur: addressBytesMax, rlim_max: addressBytesMax)
    guard setrlimit(__rlimit_resource_t(RLIMIT_AS.rawValue), &limit) == 0 else { exit(2) }
    var count = CommandLine.argc
    var arguments = CommandLine.unsafeArgv
    exit(
      runDriver(&count, &arguments) { bytes, size in
        let input = UnsafeBufferPointer(start: bytes, count: size)
        if let parser = FuzzDriver.parser { parser(Array(input)) } else { ScriptRunner.shared.run(input) }
        return 0
      })
  }

  /// Valid inputs of the chosen parser to begin with.
  private static func writeSeeds(into directory: String) throws {
    let scripts = [
      "(1, `a, 2.5 NULL, set(1 2), 1:2, blob(`b), duration(`3s), dict(`a`b, 1 2), (1..4$2:2).rename!(1 2, `x`y))",
      "table(symbol(`a`b`a) as s, decimal32(1..3, 1) as d, arrayVector(1 3 4, 1..4) as a, 1..3 > 1 as b)",
    ]
    let values = try scripts.compactMap { try Session().evaluate($0) }.map { EmbeddedValue($0.cell) }
    var seeds = try WireTargets.seeds(of: values)
    seeds["line-protocol"] = [Array("cpu,host=a\\ b idle=1.5,n=2i,ok=t,s=\"x\" 1714550400000\n".utf8)]
    seeds["websocket-frames"] = [[3, 0x02, 0x81, 1, 2, 3, 4, 65, 0x89, 0x80, 0, 0, 0, 0, 0x80, 0x80, 0, 0, 0, 0]]
    seeds.merge(RestTargets.seeds) { $1 }
    seeds["rest-messages"] = [Array(#"{"action":"query","args":{"req_id":1,"sql":"show databases"}}"#.utf8)]
    for (index, seed) in (seeds[target] ?? []).enumerated() {
      guard let file = fopen("\(directory)/seed_\(index)", "w") else { continue }
      fwrite(seed, 1, seed.count, file)
      fclose(file)
    }
  }

  /// The examples of all built-in functions, each a text to begin with.
  private static func writeExamples(into directory: String) {
    for declaration in LanguageCatalog.declarations {
      guard let script = declaration.help?.sampleScript,
        let file = fopen("\(directory)/example_\(declaration.name)", "w")
      else { continue }
      fputs(script, file)
      fclose(file)
    }
  }
}
