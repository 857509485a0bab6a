/// A plug-in of DolphinDB that an extension has built in.
///
///     Extension(topics: topics, hooks: [.plugIns([PlugIn("mysql", secretFunctions: ["connect"])])])
package struct PlugIn: Sendable {
  /// DolphinDB's spelling, which is also the name of its module.
  package let name: String
  /// The functions whose strings may be passwords or tokens, without their module.
  let secretFunctions: [String]
  /// The keys under which its dictionaries of settings have secrets.
  let secretKeys: [String]
  /// The name in that of its file, `PluginNAME.txt`, if the two differ.
  private let fileName: String?
  /// The hint for a function of its module that is not built; nil for the usual one.
  private let advice: String?

  package init(
    _ name: String, fileName: String? = nil, secretFunctions: [String] = [], secretKeys: [String] = [],
    advice: String? = nil
  ) {
    self.name = name
    self.fileName = fileName
    self.secretFunctions = secretFunctions
    self.secretKeys = secretKeys
    self.advice = advice
  }

  /// Whether the argument of `loadPlugin` means this plug-in: its name, or a path that ends in `PluginNAME.txt`.
  package func isNamed(by path: String) -> Bool {
    let file: String = String(path.lowercased().split(separator: "/").last ?? "")
    return [name, fileName ?? name].contains { [$0.lowercased(), "plugin\($0.lowercased()).txt"].contains(file) }
  }

  fileprivate func unbuiltFunction(_ function: String, of module: String) -> UnbuiltFunction {
    UnbuiltFunction(
      name: "\(module)::\(function)", advice: advice ?? "`.search \(module)` lists the functions that are built")
  }
}

extension FunctionCatalog {
  /// A documented function that Weir lacks, such as `addNode` or `xgboost::train`.
  package func unbuiltFunction(named name: String) -> UnbuiltFunction? {
    let words = name.split(separator: ":")
    guard words.count == 2, function(name) == nil else { return unbuilt.function(name) }
    return unbuiltFunction(String(words[1]), ofPlugIn: String(words[0]))
  }

  /// A function of a plug-in that has no declaration; nil where no plug-in has the module's name.
  func unbuiltFunction(_ name: String, ofPlugIn module: String) -> UnbuiltFunction? {
    plugIns.first { $0.name.lowercased() == module.lowercased() }?.unbuiltFunction(name, of: module)
      ?? unbuilt.function(name, ofPlugIn: module)
  }
}
