import WeirRuntime
import WeirTables

/// Keeps the names of engines and subscriptions for their owners while these parts do not exist on a site: those of a
/// stream graph that does not run, and those of a Raft group that another node leads.
///
///     try PartNames.require(.engine("bars"), at: site)
package final class PartNames: SiteService, Sendable {
  package enum Part {
    case engine(String)
    case subscription(table: String, action: String)
  }

  /// Returns the names of the users whose stream graphs have a part.
  package typealias Lookup = @Sendable (Part) -> [String]

  private let graphOwners: Lookup

  private init(_ graphOwners: @escaping Lookup) { self.graphOwners = graphOwners }

  /// Makes the stream graphs of a site known. Only the first call has an effect.
  package static func reserve(at site: Site, for graphOwners: @escaping Lookup) {
    _ = site.services.service { PartNames(graphOwners) }
  }

  /// - Throws: `<NoPrivilege>` if the name is kept for a user other than that of the task.
  static func require(_ part: Part, at site: Site?) throws {
    guard let site, let caller = StreamOwner.limitedCaller else { return }
    struct Missing: Error {}
    let names: PartNames? = try? site.services.service { () throws -> PartNames in throw Missing() }
    let owners: [String] = names?.graphOwners(part) ?? []
    let isOfOther: Bool = !owners.isEmpty && !owners.contains(caller.name)
    switch part {
    case .subscription(let table, let action): if isOfOther { throw PipelineOwner.refusal(of: "\(table)/\(action)") }
    case .engine(let name):
      if isOfOther { throw PipelineOwner.refusal(of: name) }
      guard (site.network as? any PublishingNetwork)?.owner(ofEngine: name, at: site)?.admits(caller) == false else {
        return
      }
      throw KernelError.noPrivilege("\(name) is the name of another user's engine in a raft group")
    }
  }

  package func checkRemoval(of name: String) {}
  package func settle() {}
  package func finish(isWanted: Bool) -> [ScriptError] { [] }
}
