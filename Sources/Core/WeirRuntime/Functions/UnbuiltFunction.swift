import Synchronization
import WeirTables

/// A documented function that Weir does not implement yet. Scripts may refer to it; a call is an error.
package final class UnbuiltFunction: Function, @unchecked Sendable {
  // Unchecked: all properties are constants.
  /// What to use instead, or why there is no such function; nil where there is nothing to say.
  let advice: String?

  package init(name: String, advice: String?) {
    self.advice = advice
    super.init(name: name, parameters: .anything, isAggregate: false)
  }

  private static let status = "documented and not built yet"
  /// The words of each error about a plug-in that Weir lacks.
  package static let noPlugIns = "external plug-ins cannot be loaded"

  /// The text for help and errors.
  package var explanation: String { Self.status + (advice.map { ": " + $0 } ?? "") }

  package override func invoke(_ call: borrowing Call) throws -> Cell {
    throw KernelError(.unsupported, "`\(name)` is \(explanation)", cause: .notBuilt)
  }
}

/// The documented functions that Weir does not implement yet.
package final class UnbuiltNames: Sendable {
  /// Functions with common advice.
  package struct Group: Sendable {
    let advice: String?
    /// Separated by blanks and new lines.
    let names: String

    package init(advice: String? = nil, names: String) { (self.advice, self.names) = (advice, names) }
  }

  private let groups: [Group]
  /// Modules of functions that come with plug-ins which Weir lacks, separated as the names of a group.
  private let plugIns: String
  /// The group of each name; made at the first question, which most scripts never ask.
  private let groupOfName = Mutex<[String: Int]>([:])

  package init(_ groups: [Group] = [], plugIns: String = "") { (self.groups, self.plugIns) = (groups, plugIns) }

  private static func words(_ text: String) -> [String] {
    var text = text
    return text.withUTF8 { bytes in
      bytes.split { $0 <= UInt8(ascii: " ") }.map { String(decoding: TextBytes(rebasing: $0), as: UTF8.self) }
    }
  }

  private func group(of name: String) -> Group? {
    groupOfName.withLock { known in
      if known.isEmpty {
        for index in groups.indices { for word in UnbuiltNames.words(groups[index].names) { known[word] = index } }
      }
      return known[name].map { groups[$0] }
    }
  }

  package var all: [String] { groups.flatMap { UnbuiltNames.words($0.names) } }

  package func contains(_ name: String) -> Bool { group(of: name) != nil }

  package func function(_ name: String) -> UnbuiltFunction? {
    group(of: name).map { UnbuiltFunction(name: name, advice: $0.advice) }
  }

  func hasPlugIn(_ name: String) -> Bool { UnbuiltNames.words(plugIns.lowercased()).contains(name.lowercased()) }

  /// A function such as `redis::connect`; nil where no missing plug-in has the module's name.
  func function(_ name: String, ofPlugIn module: String) -> UnbuiltFunction? {
    guard hasPlugIn(module) else { return nil }
    let advice = "it belongs to a plug-in, and \(UnbuiltFunction.noPlugIns)"
    return UnbuiltFunction(name: "\(module)::\(name)", advice: advice)
  }
}
