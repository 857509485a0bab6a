// swift-tools-version: 6.2
import PackageDescription

// MARK: Kinds of build

/// One file that runs on any Linux of the same processor: see `scripts/release`. Only the command's linking differs.
let isStatic: Bool = Context.environment["WEIR_STATIC"] != nil
/// The library of the wheel, which needs neither Swift nor libedit: see `scripts/wheel`. Only its linking is new.
let isShared: Bool = Context.environment["WEIR_SHARED"] != nil
/// Lets the thread sanitizer see how threads wait for each other: see `.ci/sanitize`.
let showsMutexes: Bool = Context.environment["WEIR_SANITIZE"] == "thread"
/// Adds the fuzzer, and instruments all modules for it: see `.ci/fuzz`.
let isFuzzed: Bool = Context.environment["WEIR_FUZZ"] != nil
/// The index store for the test targets, in a build where no other target writes an index: see `.ci/compile`.
let testIndex: String? = Context.environment["WEIR_TEST_INDEX"]
/// Limits the package to these targets and their dependencies: see `scripts/test`.
let selection: [String]? = Context.environment["WEIR_TARGETS"]?.split(separator: " ").map(String.init)

// MARK: Kinds of optimisation

func inRelease(_ flags: String...) -> [SwiftSetting] { [.unsafeFlags(flags, .when(configuration: .release))] }

/// SwiftPM's own optimisation.
let standard: [SwiftSetting] = []
/// Drops the run-time checks that no two accesses to a property overlap, which would slow inner loops and the compiler.
/// Debug builds keep them. Only from tools version 6.2 on can a package with this flag be a dependency.
let hot: [SwiftSetting] = inRelease("-enforce-exclusivity=unchecked")
#if arch(x86_64)
  /// Processors with Intel's JCC erratum run a loop more slowly if one of its jumps crosses a border of 32 bytes.
  /// Without this padding, the speed of a kernel there would depend on the size of the code before it.
  let padded: [SwiftSetting] = inRelease("-Xllvm", "-x86-branches-within-32B-boundaries")
#else
  let padded: [SwiftSetting] = []
#endif
/// For code that runs once for a command or definition, or spends its time in the engine. Code that runs for each row
/// or byte belongs into an optimised module, such as WeirCommandIO.
/// The module becomes one object file. Otherwise each file would compile its own copy of the helpers that they share.
let cold: [SwiftSetting] = inRelease("-Onone", "-Xfrontend", "-enable-single-module-llvm-emission")
/// For cold modules that would have twice the machine code without optimisation.
let compact: [SwiftSetting] = inRelease("-Osize")
/// The C loops compile in seconds, so every build has the same ones.
let optimisedC: [CSetting] = [.unsafeFlags(["-O2"], .when(configuration: .debug))]

/// In debug builds, types run their `checkInvariants` after each change. Each batch of files reads its whole module,
/// so these builds have one batch for each core.
let common: [SwiftSetting] =
  [
    .define("WEIR_INTERNAL_CHECKS", .when(configuration: .debug)),
    .unsafeFlags(["-driver-batch-size-limit", "200", "-index-ignore-system-modules"], .when(configuration: .debug)),
  ] + (isFuzzed ? [.unsafeFlags(["-sanitize=fuzzer", "-parse-as-library"])] : [])

// MARK: Linking

func libraries(_ names: String...) -> [LinkerSetting] { names.map { .linkedLibrary($0) } }

/// The wheel contains these libraries, because its users may not have them.
func bundled(_ name: String) -> [LinkerSetting] { libraries(isShared ? ":lib\(name).a" : name) }

/// Loading Swift's shared libraries would take a third of a short run. Relocating the executable and searching its
/// exported symbols would take another third. The price: only libraries, heap and stacks get random addresses.
let quickStart: LinkerSetting = .unsafeFlags(
  ["-static-stdlib", "-Xclang-linker", "-no-pie", "-Xlinker", "--no-export-dynamic"],
  .when(platforms: [.linux], configuration: .release))

/// The library of the wheel exports the functions of `weir.h`.
let sharedLibrary: LinkerSetting = .unsafeFlags([
  "-static-stdlib", "-use-ld=lld", "-Xlinker", "-soname=libweir.so",
  "-Xlinker", "--version-script=\(Context.packageDirectory)/Sources/Libraries/Python/libweir.map",
  "-Xlinker", "--gc-sections", "-Xlinker", "--wrap=hypot", "-Xlinker", "--wrap=hypotf",
  "-Xlinker", "--wrap=syscall",
])

/// A static library comes before those that it needs. Debian's libtinfo.a cannot go into a shared library, so CTermcap
/// replaces it there.
let editLine: [LinkerSetting] =
  isShared
  ? libraries(":libedit.a", ":libbsd.a", ":libmd.a")
  : isStatic ? libraries("edit", "tinfo", "bsd", "md") : libraries("edit")

// MARK: Kinds of target

/// A Swift module in a folder of `Sources`.
/// - Parameter links: further targets, which the module does not import.
func module(
  _ name: String, in group: String, _ optimisation: [SwiftSetting], imports: [String], links: [String] = [],
  linker: [LinkerSetting] = []
) -> Target {
  .target(
    name: name, dependencies: (imports + links).map(dependency), path: "Sources/\(group)/\(name)",
    swiftSettings: optimisation + common, linkerSettings: linker)
}

/// A module of C code, or a wrapper of a C library, in a folder of `Sources`.
func cModule(
  _ name: String, in group: String, _ optimisation: [CSetting] = [], exclude: [String] = [],
  linker: [LinkerSetting] = []
) -> Target {
  .target(
    name: name, path: "Sources/\(group)/\(name)", exclude: exclude, cSettings: optimisation, linkerSettings: linker)
}

func program(
  _ name: String, at path: String, imports: [String], links: [String] = [], linker: [LinkerSetting] = []
) -> Target {
  .executableTarget(
    name: name, dependencies: (imports + links).map(dependency), path: path, swiftSettings: common,
    linkerSettings: linker)
}

func tests(_ name: String, _ optimisation: [SwiftSetting] = cold, imports: [String], exclude: [String] = []) -> Target {
  let index: [SwiftSetting] = testIndex.map { [.unsafeFlags(["-index-store-path", $0])] } ?? []
  return .testTarget(
    name: name, dependencies: (imports + ["TestSamples"]).map(dependency), exclude: exclude,
    swiftSettings: optimisation + common + index)
}

func dependency(_ name: String) -> Target.Dependency {
  name.hasPrefix("NIO") ? .product(name: name, package: "swift-nio") : .byName(name: name)
}

// MARK: Targets

// ARCHITECTURE.md shows the modules and which of them may import which.
var targets: [Target] = [
  cModule("CLibrary", in: "Core", linker: [.linkedLibrary("iconv", .when(platforms: [.macOS]))]),
  .systemLibrary(name: "CZlib", path: "Sources/Core/CZlib"),
  .systemLibrary(name: "CDigests", path: "Sources/Core/CDigests"),
  .systemLibrary(name: "CLZ4", path: "Sources/Core/CLZ4"),
  .systemLibrary(name: "CZstd", path: "Sources/Core/CZstd"),
  cModule("CKernels", in: "Core", optimisedC),
  module(
    "WeirHost", in: "Core", standard, imports: ["CLibrary", "CZlib"], links: showsMutexes ? ["CVisibleMutex"] : []),
  module("WeirSyntax", in: "Core", hot, imports: ["CKernels"]),
  module("WeirLog", in: "Core", standard, imports: ["WeirHost", "CKernels", "CLZ4"], linker: bundled("lz4")),
  module("WeirTables", in: "Core", hot + padded, imports: ["WeirHost", "CKernels"]),
  module("WeirStorage", in: "Core", hot, imports: ["WeirTables", "WeirLog", "WeirHost", "CKernels"]),
  module(
    "WeirAnalytics", in: "Core", hot + padded, imports: ["WeirTables", "WeirHost", "CKernels", "CDigests"],
    linker: bundled("md")),
  module(
    "WeirRuntime", in: "Core", hot + padded,
    imports: ["WeirSyntax", "WeirStorage", "WeirLog", "WeirTables", "WeirHost", "CKernels"]),
  module(
    "WeirQueries", in: "Core", hot,
    imports: ["WeirRuntime", "CKernels", "WeirHost", "WeirStorage", "WeirSyntax", "WeirTables"]),
  module(
    "WeirRunning", in: "Core", hot, imports: ["WeirQueries", "WeirRuntime", "WeirHost", "WeirSyntax", "WeirTables"]),
  module(
    "WeirBuiltins", in: "Core", hot,
    imports: [
      "WeirRunning", "WeirQueries", "WeirRuntime", "WeirAnalytics", "WeirSyntax", "WeirStorage", "WeirLog",
      "WeirTables", "WeirHost", "CKernels",
    ]),

  module(
    "WeirStreams", in: "Streaming", hot,
    imports: [
      "WeirQueries", "WeirRunning", "WeirRuntime", "WeirSyntax", "WeirStorage", "WeirLog", "WeirTables", "WeirHost",
    ]),
  module(
    "WeirEvents", in: "Streaming", hot,
    imports: ["WeirWire", "WeirStreams", "WeirQueries", "WeirRuntime", "WeirSyntax", "WeirTables", "WeirHost"]),
  module(
    "WeirBacktest", in: "Streaming", hot,
    imports: ["WeirStreams", "WeirRuntime", "WeirSyntax", "WeirTables", "WeirHost", "CKernels"]),
  module(
    "WeirConnect", in: "Streaming", hot + compact,
    imports: [
      "WeirBuiltins", "WeirStorage", "WeirRuntime", "WeirAnalytics", "WeirSyntax", "WeirTables", "WeirHost",
    ]),
  module(
    "WeirBrokers", in: "Streaming", hot + compact,
    imports: [
      "WeirConnect", "WeirStreams", "WeirStorage", "WeirRuntime", "WeirAnalytics", "WeirTables", "WeirHost", "WeirWire",
      "WeirRunning", "WeirLog",
    ]),
  module(
    "WeirGraphs", in: "Streaming", hot + compact,
    imports: [
      "WeirStreams", "WeirAdmin", "WeirQueries", "WeirRuntime", "WeirSyntax", "WeirStorage", "WeirLog", "WeirTables",
      "WeirHost", "WeirRunning",
    ]),
  module("WeirRaft", in: "Streaming", hot, imports: ["WeirLog", "WeirHost"]),
  module(
    "WeirCluster", in: "Streaming", hot,
    imports: ["WeirStreams", "WeirRaft", "WeirRuntime", "WeirStorage", "WeirLog", "WeirTables", "WeirHost"]),

  module(
    "WeirSeries", in: "TimeSeries", hot,
    imports: [
      "WeirQueries", "WeirRuntime", "WeirAnalytics", "WeirSyntax", "WeirStorage", "WeirLog", "WeirTables", "WeirHost",
      "CKernels",
    ]),
  module(
    "WeirPortability", in: "TimeSeries", hot + compact,
    imports: ["WeirSeries", "WeirQueries", "WeirRuntime", "WeirAnalytics", "WeirSyntax"]),

  module(
    "WeirScience", in: "Extensions", hot,
    imports: ["WeirBuiltins", "WeirRuntime", "WeirAnalytics", "WeirLog", "WeirTables", "WeirHost", "CKernels"]),
  module(
    "WeirAdmin", in: "Extensions", hot + compact,
    imports: [
      "WeirBuiltins", "WeirQueries", "WeirRuntime", "WeirAnalytics", "WeirSyntax", "WeirStorage", "WeirTables",
      "WeirHost", "WeirLog", "CKernels",
    ]),
  module(
    "WeirArrow", in: "Extensions", hot,
    imports: [
      "WeirBuiltins", "WeirQueries", "WeirRuntime", "WeirAnalytics", "WeirSyntax", "WeirLog", "WeirTables", "WeirHost",
      "CWeir", "CKernels", "CZstd",
    ], linker: bundled("zstd")),
  module(
    "WeirSearch", in: "Extensions", hot + compact,
    imports: [
      "WeirQueries", "WeirRuntime", "WeirAnalytics", "WeirSyntax", "WeirStorage", "WeirLog", "WeirTables", "WeirHost",
      "CKernels",
    ]),
  module(
    "WeirWide", in: "Extensions", hot + compact,
    imports: ["WeirRuntime", "WeirAnalytics", "WeirStorage", "WeirLog", "WeirTables", "WeirHost", "CKernels"]),

  cModule("CWeir", in: "Libraries", exclude: ["README.md", "Topics"]),
  .target(name: "CPythonObjects", dependencies: ["CWeir"], path: "Sources/Libraries/CPythonObjects"),
  module(
    "Weir", in: "Libraries", hot,
    imports: [
      "WeirSeries", "WeirCluster", "WeirStreams", "WeirBuiltins", "WeirQueries", "WeirRuntime", "WeirSyntax",
      "WeirTables", "WeirHost", "WeirWide", "WeirSearch", "WeirWire", "WeirArrow", "WeirEvents", "WeirBacktest",
      "WeirConnect", "WeirStorage", "CWeir", "WeirScience", "WeirAdmin", "WeirPortability", "WeirGraphs",
      "WeirBrokers",
    ]),
  module("WeirFoundation", in: "Libraries", standard, imports: ["Weir"]),
  module(
    "WeirC", in: "Libraries", standard,
    imports: [
      "CWeir", "Weir", "WeirCommand", "WeirArrow", "WeirBuiltins", "WeirRuntime", "WeirTables", "WeirHost",
      "WeirServer", "WeirSyntax", "WeirAnalytics", "WeirDistributed", "WeirQueries", "WeirStorage",
    ],
    links: ["CPythonObjects"] + (isShared ? ["CTermcap", "COlderGlibc", "CPlainFutex"] : []),
    linker: isShared ? [sharedLibrary] : []),

  cModule("CTLS", in: "Server"),
  module(
    "WeirWire", in: "Server", hot,
    imports: ["WeirRuntime", "WeirAnalytics", "WeirLog", "WeirTables", "WeirHost", "CKernels"]),
  module(
    "WeirServer", in: "Server", standard,
    imports: [
      "Weir", "WeirWire", "WeirSearch", "WeirSeries", "WeirRuntime", "WeirTables", "WeirHost", "CTLS",
      "WeirAnalytics", "WeirCluster", "WeirLog", "WeirStorage", "WeirStreams", "WeirWide", "WeirAdmin", "NIOCore",
      "NIOPosix", "NIOHTTP1", "WeirGraphs",
    ]),

  module(
    "WeirDistributed", in: "ScaleOut", hot + compact,
    imports: ["WeirQueries", "WeirRuntime", "WeirSyntax", "WeirTables"]),
  module(
    "WeirFlinkInput", in: "ScaleOut", standard,
    imports: ["WeirQueries", "WeirRuntime", "WeirAnalytics", "WeirTables", "WeirHost"]),
  module(
    "WeirFlink", in: "ScaleOut", hot + compact,
    imports: [
      "WeirServer", "WeirWire", "WeirSeries", "WeirStreams", "WeirQueries", "WeirRuntime", "WeirAnalytics",
      "WeirSyntax", "WeirTables", "WeirHost", "WeirFlinkInput",
    ]),

  cModule("CManual", in: "Command"),
  cModule("CConsole", in: "Command", exclude: ["Page"]),
  cModule("CEditLine", in: "Command", linker: editLine),
  module(
    "WeirEditor", in: "Command", compact,
    imports: ["Weir", "WeirSeries", "WeirRuntime", "WeirAnalytics", "WeirSyntax", "WeirTables", "WeirHost"]),
  module(
    "WeirCommandIO", in: "Command", standard, imports: ["WeirRuntime", "WeirAnalytics", "WeirSyntax", "WeirTables"]),
  module(
    "WeirCommand", in: "Command", compact,
    imports: [
      "Weir", "WeirStreams", "WeirRaft", "WeirBuiltins", "WeirRuntime", "WeirSyntax", "WeirTables", "WeirHost",
      "WeirSeries", "CEditLine", "WeirWide", "WeirSearch", "WeirServer", "WeirEditor", "CManual", "WeirFlink",
      "WeirWire", "CConsole", "WeirAnalytics", "WeirCluster", "WeirStorage", "WeirCommandIO",
    ]),
  program(
    "WeirMain", at: "Sources/Command/WeirMain", imports: ["WeirCommand", "WeirHost"],
    links: isStatic ? ["CLinkedTLS", "CNotices"] : [],
    linker: [isStatic ? .unsafeFlags(["-static-executable"]) : quickStart]),

  // The sources of the package in examples/embedding, built here too so that the library is compiled once for both.
  .executableTarget(name: "EmbeddingExample", dependencies: ["Weir"], path: "examples/embedding/Sources/embedding"),
  program(
    "WeirBench", at: "Tests/Benchmarks/WeirBench",
    imports: ["Weir", "WeirSeries", "WeirRaft", "WeirRuntime", "WeirSyntax", "WeirTables", "WeirHost"]),

  .target(name: "TestSamples", path: "Tests/TestSamples"),
  .target(name: "CPseudoTerminal", path: "Tests/CPseudoTerminal", linkerSettings: libraries("util")),
  tests("WeirHostTests", imports: ["WeirHost"]),
  tests("WeirRaftTests", imports: ["WeirRaft", "WeirLog", "WeirHost"], exclude: ["Transcripts"]),
  tests("WeirCommandTests", imports: ["WeirCommand", "WeirCommandIO", "WeirHost", "CPseudoTerminal"]),
  tests("WeirGrammarTests", imports: ["WeirSyntax"]),
  tests(
    "WeirUnitTests",
    imports: [
      "WeirAnalytics", "WeirLog", "WeirStorage", "WeirBuiltins", "WeirAdmin", "WeirQueries", "WeirRuntime",
      "WeirTables", "WeirHost",
    ]),
  tests(
    "WeirScriptTests", imports: ["Weir", "WeirStreams", "WeirSeries", "WeirRuntime", "WeirBuiltins", "WeirSyntax"]),
  tests(
    "WeirGeneratedTests",
    imports: [
      "WeirCommand", "Weir", "WeirTables", "WeirBuiltins", "WeirScience", "WeirQueries", "WeirRuntime", "WeirHost",
      "WeirRunning",
    ]),
  tests(
    "WeirDocsTests",
    imports: ["WeirCommand", "Weir", "WeirSeries", "WeirPortability", "WeirBuiltins", "WeirRuntime", "WeirHost"]),
  tests(
    "WeirWideTests",
    imports: ["Weir", "WeirWide", "WeirRuntime", "WeirLog", "WeirTables", "WeirHost"],
    exclude: ["Homes"]),
  tests("WeirSearchTests", imports: ["Weir", "WeirSearch", "WeirRuntime", "WeirHost"]),
  tests("WeirServerTests", imports: ["WeirServer", "WeirWire", "WeirRuntime", "WeirHost"]),
  tests("WeirTests", imports: ["Weir", "WeirFoundation", "WeirHost"]),
  // These tests read each character of the repository, so every build optimises them.
  tests("WeirTidyTests", [.unsafeFlags(["-O"])], imports: ["WeirHost"]),
]

var products: [Product] = [
  .library(name: "Weir", targets: ["Weir"]),
  .library(name: "WeirFoundation", targets: ["WeirFoundation"]),
  .executable(name: "weir", targets: ["WeirMain"]),
  .executable(name: "weir-bench", targets: ["WeirBench"]),
  .executable(name: "weir-embedding", targets: ["EmbeddingExample"]),
]

// MARK: Targets of one kind of build

if isStatic {
  targets.append(cModule("CLinkedTLS", in: "Packaging", linker: libraries("ssl", "crypto")))
  targets.append(cModule("CNotices", in: "Packaging"))
}
if isShared {
  targets += ["CTermcap", "COlderGlibc", "CPlainFutex"].map { cModule($0, in: "Packaging") }
  products.append(.library(name: "weir-shared", type: .dynamic, targets: ["WeirC"]))
}
if showsMutexes { targets.append(.target(name: "CVisibleMutex", path: "Tests/CVisibleMutex")) }
if isFuzzed {
  targets.append(
    program(
      "WeirFuzz", at: "Tests/Fuzz/Sources",
      imports: ["Weir", "WeirServer", "WeirBuiltins", "WeirRuntime", "WeirSyntax", "WeirTables", "WeirHost"],
      linker: [.unsafeFlags(["-sanitize=fuzzer", "-use-ld=lld"])]))
  products.append(.executable(name: "weir-fuzz", targets: ["WeirFuzz"]))
}
if var pending = selection {
  var needed = Set<String>()
  while let name = pending.popLast() {
    guard needed.insert(name).inserted, let target = targets.first(where: { $0.name == name }) else { continue }
    for case .byNameItem(let dependency, _) in target.dependencies { pending.append(dependency) }
  }
  targets.removeAll { !needed.contains($0.name) }
  let roots: [String: String] = ["weir": "WeirMain", "weir-shared": "WeirC"]
  products.removeAll { !needed.contains(roots[$0.name] ?? "") }
}

let package = Package(
  name: "Weir", platforms: [.macOS(.v15)], products: products,
  dependencies: [.package(url: "https://github.com/apple/swift-nio", from: "2.101.2")], targets: targets)
