/// The arrows of the module diagram in ARCHITECTURE.md.
enum ModuleBorders {
  /// Importer and what points at it. It may import what lies behind those as well.
  private static let arrows: [String: [String]] = [
    "WeirSyntax": ["CKernels"],
    "CLibrary": [],
    "WeirHost": [],
    "WeirLog": ["WeirHost", "CKernels"],
    "WeirTables": ["WeirHost", "CKernels"],
    "WeirStorage": ["WeirTables", "WeirLog"],
    "WeirAnalytics": ["WeirTables"],
    "WeirRaft": ["WeirLog"],
    "WeirRuntime": ["WeirSyntax", "WeirStorage"],
    "WeirQueries": ["WeirRuntime"],
    "WeirRunning": ["WeirQueries"],
    "WeirBuiltins": ["WeirRunning", "WeirAnalytics"],
    "WeirScience": ["WeirBuiltins"],
    "WeirAdmin": ["WeirBuiltins"],
    "WeirDistributed": ["WeirQueries"],
    "WeirPortability": ["WeirSeries"],
    "WeirStreams": ["WeirRunning"],
    "WeirSeries": ["WeirQueries", "WeirAnalytics"],
    "WeirWide": ["WeirQueries", "WeirAnalytics"],
    "WeirSearch": ["WeirQueries", "WeirAnalytics"],
    "WeirWire": ["WeirStreams", "WeirAnalytics"],
    "WeirArrow": ["WeirBuiltins", "CWeir"],
    "WeirCluster": ["WeirStreams", "WeirRaft"],
    "WeirEvents": ["WeirWire"],
    "WeirBacktest": ["WeirStreams"],
    "WeirGraphs": ["WeirStreams", "WeirAdmin"],
    "WeirConnect": ["WeirBuiltins", "WeirStorage"],
    "WeirBrokers": ["WeirConnect", "WeirWire"],
    "Weir": [
      "WeirScience", "WeirAdmin", "WeirCluster", "WeirPortability", "WeirWide", "WeirSearch", "WeirEvents",
      "WeirBacktest", "WeirArrow", "WeirBrokers", "WeirGraphs", "CWeir",
    ],
    "WeirServer": ["Weir", "NIOCore", "NIOPosix", "NIOHTTP1"],
    "WeirFoundation": ["Weir"],
    "WeirEditor": ["Weir"],
    "WeirFlinkInput": ["WeirQueries", "WeirAnalytics"],
    "WeirFlink": ["WeirServer", "WeirFlinkInput"],
    "WeirCommandIO": ["WeirQueries", "WeirAnalytics"],
    "WeirCommand": ["WeirFlink", "WeirEditor", "WeirCommandIO", "CEditLine", "CManual", "CConsole"],
    "WeirMain": ["WeirCommand"],
    "WeirC": ["WeirCommand", "WeirDistributed"],
  ]

  /// Modules of the toolchain that cost no start-up time. `Dispatch` is not among them: threads come from `WeirHost`.
  private static let always: Set<String> = ["Synchronization", "Swift"]

  /// The C library, and the one module that may import it.
  private static let systemImports: [String: Set<String>] = [
    "CLibrary": ["Glibc", "Musl", "Darwin"],
    "WeirHost": ["CLibrary", "CZlib"],
    "WeirServer": ["CTLS"],
    "WeirAnalytics": ["CDigests"],
    "WeirLog": ["CLZ4"],
    "WeirArrow": ["CZstd"],
    "WeirFoundation": ["FoundationEssentials", "Foundation"],
  ]

  static func allows(_ module: String, toImport imported: String) -> Bool {
    always.contains(imported) || systemImports[module]?.contains(imported) == true || behind(module).contains(imported)
  }

  private static func behind(_ module: String) -> Set<String> {
    let direct = arrows[module] ?? []
    return direct.reduce(into: Set(direct)) { $0.formUnion(behind($1)) }
  }
}
