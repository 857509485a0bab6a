import WeirSyntax

/// A function or plug-in of DolphinDB that a script names, and that Weir lacks.
package struct MissingFeature {
  /// The kind and the name, for messages.
  package let title: String
  package let span: SourceSpan
  let advice: String?

  var error: ScriptError {
    ScriptError(.unsupported, "Weir lacks \(title)", at: span, hint: advice, cause: .notBuilt)
  }
}

extension Lowerer {
  /// Records a reference to a function that is not built.
  func noteGap(_ function: Function?, at span: SourceSpan, _ recorder: SymbolRecorder) {
    guard let function = function as? UnbuiltFunction else { return }
    // Any name after the module of a built-in plug-in stands for such a function, so it may be misspelt.
    let prefix: String = function.name.prefix { $0 != ":" } + "::"
    let siblings: [String] = session.catalog.names.filter { $0.hasPrefix(prefix) }
    let nearest: String? = Suggestion.nearest(
      to: String(function.name.dropFirst(prefix.count)), among: siblings.map { String($0.dropFirst(prefix.count)) })
    let guess: String? = nearest.map { "did you mean `\(prefix)\($0)`?" }
    recorder.gaps[span] = MissingFeature(
      title: "the function `\(function.name)`", span: span, advice: guess ?? function.advice)
  }

  /// Records a `use` that has failed because the module is that of a missing plug-in.
  func noteGap(ofModule name: String, at span: SourceSpan) {
    guard let recorder, session.catalog.unbuilt.hasPlugIn(name), session.modules.definedNames(inModule: name).isEmpty
    else { return }
    recorder.gaps[span] = MissingFeature(title: "the plug-in `\(name)`", span: span, advice: nil)
  }

  /// Records a call that loads a plug-in which is not built in.
  func noteGap(loadedBy function: Function?, _ arguments: [Argument], _ recorder: SymbolRecorder) {
    guard let function = function as? BuiltinFunction, ["loadPlugin", "installPlugin"].contains(function.name),
      var last = arguments.first?.value
    else { return }
    // Scripts often write `getHomeDir() + "/plugins/zmq/PluginZmq.txt"`.
    var isWhole: Bool = true
    if case .binary(_, _, let right) = last.kind {
      last = right
      isWhole = false
    }
    guard let path = Argument(value: last).constantText, isWhole || ("/" + path).contains("/Plugin"),
      !session.catalog.plugIns.contains(where: { $0.isNamed(by: path) })
    else { return }
    var name: Substring = path.split { "/\\".contains($0) }.last ?? ""
    if name.hasPrefix("Plugin"), name.hasSuffix(".txt") { name = name.dropFirst(6).dropLast(4) }
    recorder.gaps[last.span] = MissingFeature(
      title: "the plug-in `\(name)`", span: last.span, advice: UnbuiltFunction.noPlugIns)
  }
}
