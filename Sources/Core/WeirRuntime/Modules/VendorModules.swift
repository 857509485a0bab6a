import WeirHost

/// The layout of DolphinDB's repository of modules, DolphinDBModules.
enum VendorModules {
  /// The modules that lie in the folder `helper` of another module.
  private static let owners = ["prepare101": "wq101alpha", "gtja191Prepare": "gtja191Alpha"]
  private static let names = ["ops", "ta", "mytt", "wq101alpha", "gtja191Alpha"]
  /// The first word of the names of some modules, which is no folder of the repository.
  private static let root = "DolphinDBModules"

  /// The paths, without an ending, that a module may have in a clone. The newest edition comes first.
  static func stems(of path: [String], inClone clone: String, on disk: any Disk) throws -> [String] {
    let words: [String] = path.count > 1 && path[0] == root ? Array(path.dropFirst()) : path
    guard let first = words.first else { return [] }
    let file: String = words.joined(separator: "/")
    if let owner = owners[file] { return [FilePath.join(clone, "\(owner)/helper/\(file)")] }
    let sources: String = FilePath.join(clone, first + "/src")
    // A search directory may be closed to the user, or lack the folder.
    guard (try? disk.status(of: sources))?.kind == .directory else { return [] }
    let editions: [String] = try disk.list(sources).filter { $0.first?.isNumber == true && !$0.hasSuffix(".dos") }
    let newestFirst: [String] = editions.sorted { version($1).lexicographicallyPrecedes(version($0)) }
    return newestFirst.map { "\(sources)/\($0)/\(file)" } + ["\(sources)/\(file)"]
  }

  /// The numbers in the name of an edition, such as `1.30.20or2.00.8`.
  private static func version(_ name: String) -> [Int] { name.split { !$0.isNumber }.compactMap { Int($0) } }

  /// The hint for a module that is not found.
  static func advice(for name: String, _ catalog: FunctionCatalog) -> String? {
    if catalog.unbuilt.hasPlugIn(name) { return "Weir lacks the plug-in `\(name)`, and \(UnbuiltFunction.noPlugIns)" }
    guard names.contains(name) || owners[name] != nil || name.hasPrefix(root + "::") else { return nil }
    return "copy it there from https://github.com/dolphindb/\(root), or name a clone of that with `--module-dir`"
  }
}
