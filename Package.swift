// swift-tools-version: 6.2
import PackageDescription

/// The C loops compile in seconds, so every build has the same ones.
let optimised: [CSetting] = [.unsafeFlags(["-O2"], .when(configuration: .debug))]

/// Loading Swift's shared libraries would take a third of a short run. Relocating the executable and searching its
/// exported symbols would take another third. The price: only libraries, heap and stacks get random addresses.
let quickStart = ["-static-stdlib", "-Xclang-linker", "-no-pie", "-Xlinker", "--no-export-dynamic"]

// ARCHITECTURE.md shows the modules and which of them may import which.
let package = Package(
  name: "Weir",
  platforms: [.macOS(.v15)],
  products: [
    .library(name: "Weir", targets: ["Weir"]),
    .library(name: "WeirFoundation", targets: ["WeirFoundation"]),
    .executable(name: "weir", targets: ["WeirMain"]),
    .executable(name: "weir-bench", targets: ["WeirBench"]),
    .executable(name: "weir-embedding", targets: ["EmbeddingExample"]),
  ],
  dependencies: [.package(url: "https://github.com/apple/swift-nio", from: "2.101.2")],
  targets: [
    .target(name: "CLibrary", linkerSettings: [.linkedLibrary("iconv", .when(platforms: [.macOS]))]),
    .systemLibrary(name: "CZlib"),
    .target(name: "WeirHost", dependencies: ["CLibrary", "CZlib"]),
    .target(name: "WeirSyntax", dependencies: ["CKernels"]),
    .target(name: "CKernels", cSettings: optimised),
    .target(name: "WeirLog", dependencies: ["WeirHost", "CKernels"]),
    .target(name: "WeirTables", dependencies: ["WeirHost", "CKernels"]),
    .target(name: "WeirRaft", dependencies: ["WeirLog", "WeirHost"]),
    .target(name: "WeirStorage", dependencies: ["WeirTables", "WeirLog", "WeirHost", "CKernels"]),
    .target(name: "WeirAnalytics", dependencies: ["WeirTables", "WeirHost", "CKernels"]),
    .target(
      name: "WeirRuntime",
      dependencies: ["WeirSyntax", "WeirStorage", "WeirLog", "WeirTables", "WeirHost", "CKernels"]),
    .target(
      name: "WeirQueries",
      dependencies: ["WeirRuntime", "CKernels", "WeirHost", "WeirStorage", "WeirSyntax", "WeirTables"]),
    .target(name: "WeirRunning", dependencies: ["WeirQueries", "WeirRuntime", "WeirHost", "WeirSyntax", "WeirTables"]),
    .target(
      name: "WeirBuiltins",
      dependencies: [
        "WeirRunning", "WeirQueries", "WeirRuntime", "WeirAnalytics", "WeirSyntax", "WeirStorage", "WeirLog",
        "WeirTables", "WeirHost",
        "CKernels",
      ]),
    .target(
      name: "WeirScience",
      dependencies: ["WeirBuiltins", "WeirRuntime", "WeirAnalytics", "WeirLog", "WeirTables", "WeirHost", "CKernels"]),
    .target(
      name: "WeirAdmin",
      dependencies: [
        "WeirBuiltins", "WeirQueries", "WeirRuntime", "WeirAnalytics", "WeirSyntax", "WeirStorage", "WeirTables",
        "WeirHost", "WeirLog", "CKernels",
      ]),
    .target(name: "WeirDistributed", dependencies: ["WeirQueries", "WeirRuntime", "WeirSyntax", "WeirTables"]),
    .target(
      name: "WeirPortability",
      dependencies: ["WeirSeries", "WeirQueries", "WeirRuntime", "WeirAnalytics", "WeirSyntax"]),
    .target(
      name: "WeirStreams",
      dependencies: [
        "WeirQueries", "WeirRunning", "WeirRuntime", "WeirSyntax", "WeirStorage", "WeirLog", "WeirTables", "WeirHost",
      ]),
    .target(
      name: "WeirCluster",
      dependencies: [
        "WeirStreams", "WeirRaft", "WeirRuntime", "WeirStorage", "WeirLog", "WeirTables", "WeirHost",
      ]),
    .target(
      name: "WeirSeries",
      dependencies: [
        "WeirQueries", "WeirRuntime", "WeirAnalytics", "WeirSyntax", "WeirStorage", "WeirLog", "WeirTables", "WeirHost",
        "CKernels",
      ]),
    .target(
      name: "WeirWide",
      dependencies: ["WeirRuntime", "WeirAnalytics", "WeirStorage", "WeirLog", "WeirTables", "WeirHost", "CKernels"]),
    .target(
      name: "WeirSearch",
      dependencies: [
        "WeirQueries", "WeirRuntime", "WeirAnalytics", "WeirSyntax", "WeirStorage", "WeirLog", "WeirTables", "WeirHost",
        "CKernels",
      ]),
    .target(
      name: "WeirWire",
      dependencies: ["WeirRuntime", "WeirAnalytics", "WeirLog", "WeirTables", "WeirHost", "CKernels"]),
    .target(
      name: "WeirEvents",
      dependencies: ["WeirWire", "WeirStreams", "WeirQueries", "WeirRuntime", "WeirSyntax", "WeirTables", "WeirHost"]),
    .target(name: "WeirBacktest", dependencies: ["WeirStreams", "WeirRuntime", "WeirTables", "WeirHost", "CKernels"]),
    .target(
      name: "WeirConnect",
      dependencies: [
        "WeirStreams", "WeirBuiltins", "WeirStorage", "WeirRuntime", "WeirAnalytics", "WeirTables", "WeirHost",
      ]),
    .target(name: "CWeir", exclude: ["README.md", "Topics"]),
    .target(
      name: "WeirArrow",
      dependencies: ["WeirQueries", "WeirRuntime", "WeirAnalytics", "WeirLog", "WeirTables", "WeirHost", "CWeir"]),
    .target(
      name: "Weir",
      dependencies: [
        "WeirSeries", "WeirCluster", "WeirStreams", "WeirBuiltins", "WeirQueries", "WeirRuntime", "WeirSyntax",
        "WeirTables",
        "WeirHost", "WeirWide", "WeirSearch", "WeirWire", "WeirArrow", "WeirEvents", "WeirBacktest", "WeirConnect",
        "WeirStorage", "CWeir", "WeirScience", "WeirAdmin", "WeirPortability",
      ]),
    .target(name: "WeirFoundation", dependencies: ["Weir"]),
    .target(name: "CTLS"),
    .target(name: "CPBKDF2", cSettings: optimised),
    .target(
      name: "WeirServer",
      dependencies: [
        "Weir", "WeirWire", "WeirSearch", "WeirSeries", "WeirRuntime", "WeirTables", "WeirHost", "CTLS", "CPBKDF2",
        "WeirAnalytics", "WeirCluster", "WeirLog", "WeirStorage", "WeirStreams", "WeirWide", "WeirAdmin",
      ]
        + ["NIOCore", "NIOPosix", "NIOHTTP1"].map { .product(name: $0, package: "swift-nio") }),
    .target(
      name: "WeirEditor",
      dependencies: ["Weir", "WeirSeries", "WeirRuntime", "WeirAnalytics", "WeirSyntax", "WeirTables", "WeirHost"]),
    .target(
      name: "WeirFlinkInput", dependencies: ["WeirQueries", "WeirRuntime", "WeirAnalytics", "WeirTables", "WeirHost"]),
    .target(
      name: "WeirFlink",
      dependencies: [
        "WeirServer", "WeirWire", "WeirSeries", "WeirStreams", "WeirQueries", "WeirRuntime", "WeirAnalytics",
        "WeirSyntax", "WeirTables", "WeirHost", "WeirFlinkInput",
      ]),
    .target(name: "WeirCommandIO", dependencies: ["WeirRuntime", "WeirAnalytics", "WeirSyntax", "WeirTables"]),
    .target(name: "CManual"),
    .target(name: "CConsole", exclude: ["Page"]),
    .target(name: "CEditLine", linkerSettings: [.linkedLibrary("edit")]),
    .target(
      name: "WeirCommand",
      dependencies: [
        "Weir", "WeirStreams", "WeirRaft", "WeirBuiltins", "WeirRuntime", "WeirSyntax", "WeirTables", "WeirHost",
        "WeirSeries", "CEditLine", "WeirWide", "WeirSearch", "WeirServer", "WeirEditor", "CManual", "WeirFlink",
        "WeirWire", "CConsole", "WeirAnalytics", "WeirCluster", "WeirStorage", "WeirCommandIO",
      ]),
    .target(
      name: "WeirC",
      dependencies: [
        "CWeir", "Weir", "WeirCommand", "WeirArrow", "WeirBuiltins", "WeirRuntime", "WeirTables", "WeirHost",
        "WeirServer", "WeirSyntax", "WeirAnalytics", "WeirDistributed", "WeirQueries",
      ]),
    .executableTarget(
      name: "WeirMain", dependencies: ["WeirCommand", "WeirHost"],
      linkerSettings: [.unsafeFlags(quickStart, .when(platforms: [.linux], configuration: .release))]),
    .executableTarget(
      name: "WeirBench",
      dependencies: ["Weir", "WeirSeries", "WeirRaft", "WeirRuntime", "WeirSyntax", "WeirTables", "WeirHost"],
      path: "Tests/Benchmarks/WeirBench"),
    // The sources of the package in examples/embedding, built here too so that the library is compiled once for both.
    .executableTarget(name: "EmbeddingExample", dependencies: ["Weir"], path: "examples/embedding/Sources/embedding"),
    .target(name: "TestSamples", path: "Tests/TestSamples"),
    .testTarget(name: "WeirHostTests", dependencies: ["WeirHost"]),
    .testTarget(name: "WeirRaftTests", dependencies: ["WeirRaft", "WeirLog", "WeirHost"], exclude: ["Transcripts"]),
    .target(name: "CPseudoTerminal", path: "Tests/CPseudoTerminal", linkerSettings: [.linkedLibrary("util")]),
    .testTarget(
      name: "WeirCommandTests", dependencies: ["WeirCommand", "WeirCommandIO", "WeirHost", "CPseudoTerminal"]),
    .testTarget(name: "WeirGrammarTests", dependencies: ["WeirSyntax"]),
    .testTarget(
      name: "WeirUnitTests",
      dependencies: [
        "WeirAnalytics", "WeirLog", "WeirStorage", "WeirBuiltins", "WeirAdmin", "WeirQueries", "WeirRuntime",
        "WeirTables", "WeirHost",
      ]),
    .testTarget(
      name: "WeirScriptTests",
      dependencies: ["Weir", "WeirStreams", "WeirSeries", "WeirRuntime", "WeirBuiltins", "WeirSyntax"]),
    .testTarget(
      name: "WeirGeneratedTests",
      dependencies: [
        "WeirCommand", "Weir", "WeirTables", "WeirBuiltins", "WeirScience", "WeirQueries", "WeirRuntime", "WeirHost",
      ]),
    .testTarget(
      name: "WeirDocsTests",
      dependencies: [
        "WeirCommand", "Weir", "WeirSeries", "WeirPortability", "WeirBuiltins", "WeirRuntime", "WeirHost",
      ]),
    .testTarget(
      name: "WeirWideTests", dependencies: ["Weir", "WeirWide", "WeirRuntime", "WeirLog", "WeirTables", "WeirHost"],
      exclude: ["Homes"]),
    .testTarget(name: "WeirSearchTests", dependencies: ["Weir", "WeirSearch", "WeirRuntime", "WeirHost"]),
    .testTarget(name: "WeirServerTests", dependencies: ["WeirServer", "WeirWire", "WeirRuntime", "WeirHost"]),
    .testTarget(name: "WeirTests", dependencies: ["Weir", "WeirFoundation", "WeirHost"]),
    .testTarget(name: "WeirTidyTests", dependencies: ["WeirHost"], swiftSettings: [.unsafeFlags(["-O"])]),
  ]
)

// Debug builds check at run time that no two accesses to a property overlap. In the engine's release builds the checks
// would slow inner loops and the compiler. Only from tools version 6.2 on can a package with this flag be a dependency.
let hotModules: Set = [
  "WeirTables", "WeirStorage", "WeirAnalytics", "WeirRuntime", "WeirQueries", "WeirRunning", "WeirBuiltins",
  "WeirStreams", "WeirSeries", "WeirRaft",
  "WeirSearch", "WeirWide", "WeirWire", "WeirArrow", "WeirEvents", "WeirBacktest", "WeirSyntax", "WeirCluster",
  "WeirScience", "WeirAdmin", "WeirPortability", "WeirDistributed", "Weir",
]
// These modules and the tests run once for a command or definition, or spend their time in the engine, so they compile
// without optimisation. Code of theirs that runs for each row or byte belongs into an optimised module, such as
// WeirCommandIO. WeirTidyTests reads each character of the repository, and stays optimised.
let coldModules = Set(package.targets.filter(\.isTest).map(\.name)).subtracting(["WeirTidyTests"])
  .union(["WeirCommand", "WeirFlink"])
// These modules are cold too, but have twice the machine code without optimisation.
let compactModules: Set<String> = ["WeirAdmin", "WeirDistributed", "WeirEditor", "WeirPortability"]
for (modules, flag) in [
  (hotModules, "-enforce-exclusivity=unchecked"), (coldModules, "-Onone"), (compactModules, "-Osize"),
] {
  for target in package.targets where modules.contains(target.name) {
    target.swiftSettings = (target.swiftSettings ?? []) + [.unsafeFlags([flag], .when(configuration: .release))]
  }
}

// Each batch of files reads its whole module, so debug builds have one batch for each core. Compiling whole modules
// takes a third less processor time, but it is not incremental and uses few cores. That suits only `.ci/run`.
let batching: [String] =
  Context.environment["WEIR_WHOLE_MODULES"] == nil
  ? ["-driver-batch-size-limit", "200"]
  : ["-wmo", "-num-threads", "2", "-disable-batch-mode", "-no-emit-module-separately-wmo"]
// In debug builds, types check what they promise after each change: the functions `checkInvariants`.
for target in package.targets where target.name.hasPrefix("Weir") {
  target.swiftSettings = (target.swiftSettings ?? []) + [
    .define("WEIR_INTERNAL_CHECKS", .when(configuration: .debug)),
    .unsafeFlags(batching + ["-index-ignore-system-modules"], .when(configuration: .debug)),
  ]
}

// Processors with Intel's JCC erratum run a loop more slowly if one of its jumps crosses a border of 32 bytes. Without
// this padding, the speed of a kernel there would depend on the size of the code before it.
#if arch(x86_64)
  for target in package.targets where ["WeirTables", "WeirAnalytics", "WeirRuntime"].contains(target.name) {
    let padding: [String] = ["-Xllvm", "-x86-branches-within-32B-boundaries"]
    target.swiftSettings?.append(.unsafeFlags(padding, .when(configuration: .release)))
  }
#endif

for target in package.targets where target.isTest { target.dependencies.append("TestSamples") }

// A filtered test run builds only the targets that WEIR_TARGETS names, and their dependencies: see `.ci/test`.
if let names = Context.environment["WEIR_TARGETS"] {
  var needed = Set<String>()
  var pending = names.split(separator: " ").map(String.init)
  while let name = pending.popLast() {
    guard needed.insert(name).inserted, let target = package.targets.first(where: { $0.name == name }) else { continue }
    for case .byNameItem(let dependency, _) in target.dependencies { pending.append(dependency) }
  }
  package.targets.removeAll { !needed.contains($0.name) }
  package.products.removeAll { $0.name != "weir" || !needed.contains("WeirMain") }
}

// One file that runs on any Linux of the same processor: see `.ci/release`. Only the linking of the command differs.
if Context.environment["WEIR_STATIC"] != nil {
  package.targets.append(.target(name: "CLinkedTLS", linkerSettings: ["ssl", "crypto"].map { .linkedLibrary($0) }))
  package.targets.append(.target(name: "CNotices"))
  for target in package.targets {
    switch target.name {
    case "WeirMain":
      target.linkerSettings = [.unsafeFlags(["-static-executable"])]
      target.dependencies += ["CLinkedTLS", "CNotices"]
    // A static library comes before those that it needs.
    case "CEditLine": target.linkerSettings = ["edit", "tinfo", "bsd", "md"].map { .linkedLibrary($0) }
    default: break
    }
  }
}

// The library of the wheel, which needs neither Swift nor libedit: see `Sources/Libraries/Python/hatch_build.py`.
// Only linking is new after a release build. It exports the functions of `weir.h`.
if Context.environment["WEIR_SHARED"] != nil {
  package.products.append(.library(name: "weir-shared", type: .dynamic, targets: ["WeirC"]))
  package.targets += [.target(name: "CTermcap"), .target(name: "COlderGlibc")]
  let options = [
    "-soname=libweir.so", "--version-script=\(Context.packageDirectory)/Sources/Libraries/Python/libweir.map",
    "--gc-sections",
    "--wrap=hypot", "--wrap=hypotf",
  ]
  for target in package.targets {
    switch target.name {
    case "WeirC":
      target.linkerSettings = [.unsafeFlags(["-static-stdlib", "-use-ld=lld"] + options.flatMap { ["-Xlinker", $0] })]
      // Debian's libtinfo.a cannot go into a shared library.
      target.dependencies.append("CTermcap")
      target.dependencies.append("COlderGlibc")
    case "CEditLine":
      target.linkerSettings = [":libedit.a", ":libbsd.a", ":libmd.a"].map { .linkedLibrary($0) }
    default: break
    }
  }
}

// Lets the thread sanitizer see how threads wait for each other: see `.ci/sanitize`.
if Context.environment["WEIR_SANITIZE"] == "thread" {
  package.targets.append(.target(name: "CVisibleMutex", path: "Tests/CVisibleMutex"))
  package.targets.first { $0.name == "WeirHost" }?.dependencies.append("CVisibleMutex")
}

// The fuzzer, and what it needs of everything it runs: see `.ci/fuzz`. Out of the way of every other build.
if Context.environment["WEIR_FUZZ"] != nil {
  package.products.append(.executable(name: "weir-fuzz", targets: ["WeirFuzz"]))
  package.targets.append(
    .executableTarget(
      name: "WeirFuzz",
      dependencies: ["Weir", "WeirServer", "WeirBuiltins", "WeirRuntime", "WeirSyntax", "WeirTables", "WeirHost"],
      path: "Tests/Fuzz/Sources",
      linkerSettings: [.unsafeFlags(["-sanitize=fuzzer", "-use-ld=lld"])]))
  for target in package.targets where target.name.hasPrefix("Weir") {
    target.swiftSettings = (target.swiftSettings ?? []) + [.unsafeFlags(["-sanitize=fuzzer", "-parse-as-library"])]
  }
}

// The folders of `Sources`, which ARCHITECTURE.md describes.
let groups: [String: [String]] = [
  "Core": [
    "WeirHost", "WeirSyntax", "WeirLog", "WeirTables", "WeirStorage", "WeirAnalytics", "WeirRuntime", "WeirQueries",
    "WeirRunning", "WeirBuiltins",
    "CKernels", "CLibrary", "CZlib",
  ],
  "Streaming": ["WeirStreams", "WeirEvents", "WeirBacktest", "WeirConnect", "WeirRaft", "WeirCluster"],
  "TimeSeries": ["WeirSeries", "WeirPortability"],
  "Extensions": ["WeirScience", "WeirAdmin", "WeirArrow", "WeirSearch", "WeirWide"],
  "Server": ["WeirWire", "WeirServer", "CTLS", "CPBKDF2"],
  "ScaleOut": ["WeirDistributed", "WeirFlink", "WeirFlinkInput"],
  "Libraries": ["Weir", "WeirFoundation", "WeirC", "CWeir"],
  "Command": [
    "WeirMain", "WeirCommand", "WeirCommandIO", "WeirEditor", "CConsole", "CEditLine", "CManual",
  ],
  "Packaging": ["CLinkedTLS", "CNotices", "COlderGlibc", "CTermcap"],
]
for (group, modules) in groups {
  for target in package.targets where modules.contains(target.name) { target.path = "Sources/\(group)/\(target.name)" }
}
