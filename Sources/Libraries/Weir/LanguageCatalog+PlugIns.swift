import WeirHost
import WeirRuntime
import WeirTables

// The functions that need the plug-ins of all extensions.
extension LanguageCatalog {
  static let plugInFunctions: [Builtin] = [
    plugInFunction("loadPlugin(filePath)"),
    plugInFunction("installPlugin(pluginName, [pluginVersion], [pluginServerAddr])"),
  ]

  private static func plugInFunction(_ signature: String) -> Builtin {
    Builtin(signature) { call in
      let path: String = try call.string(0)
      let plugIns: [PlugIn] = call.session.catalog.plugIns
      guard let plugIn = plugIns.first(where: { $0.isNamed(by: path) }) else {
        let built: [String] = plugIns.map(\.name)
        let names: String = "\"\(built.dropLast().joined(separator: "\", \""))\" and \"\(built.last ?? "")\""
        throw KernelError(
          .unsupported, "\(call.name): \(UnbuiltFunction.noPlugIns); \(names) are built in, got '\(path)'",
          cause: .notBuilt)
      }
      if call.name == "loadPlugin" { LoadedPlugIns.of(call.session.site).add(plugIn, by: call.session) }
      return .missing
    }
  }
}
