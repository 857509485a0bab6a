// swift-tools-version: 6.2
import PackageDescription

// Weir's Swift library beside GRDB, which needs libsqlite3-dev. As a package of its own it adds no dependency.
let package = Package(
  name: "library-bench",
  platforms: [.macOS(.v15)],
  dependencies: [
    .package(name: "Weir", path: "../../.."),
    .package(url: "https://github.com/groue/GRDB.swift", from: "7.10.0"),
  ],
  targets: [
    .executableTarget(
      name: "library-bench",
      dependencies: [.product(name: "Weir", package: "Weir"), .product(name: "GRDB", package: "GRDB.swift")])
  ]
)
