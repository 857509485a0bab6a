import Synchronization
import WeirRuntime

/// The WebSocket connections of TDengine's clients that have logged in, for `show connections`.
package final class ClientConnections: Sendable {
  package struct Entry: Sendable {
    package let user: String
    package let endPoint: String
    /// The names and the address that the client gives itself.
    package var application = ""
    package var userAddress = ""
    package var connector = ""

    package init(user: String, endPoint: String) {
      self.user = user
      self.endPoint = endPoint
    }
  }

  private let entries = Mutex<[Int: Entry]>([:])

  package static func of(_ session: SessionContext) -> ClientConnections { SeriesSite.of(session).connections }

  package subscript(id: Int) -> Entry? {
    get { entries.withLock { $0[id] } }
    set { entries.withLock { $0[id] = newValue } }
  }

  var all: [(key: Int, value: Entry)] { entries.withLock { $0.sorted { $0.key < $1.key } } }
}

extension InformationSchema {
  /// Only an administrator sees the connections of others. Without any, the session itself is listed.
  var connections: Content {
    let user = context.owner.user
    let seesAll = site.site.users.isAdministrator(context.owner.principal.identity)
    let listed = site.connections.all.filter { seesAll || $0.value.user == user }
    let own = [(key: 1, value: ClientConnections.Entry(user: user, endPoint: ""))]
    return (
      [number("conn_id")] + ["user", "app", "end_point", "user_app", "user_ip", "connector_info"].map(text),
      (listed.isEmpty ? own : listed).map { id, entry in
        let texts = [entry.user, "weir", entry.endPoint, entry.application, entry.userAddress, entry.connector]
        return [.integer(Int64(id))] + texts.map { .text(String($0.prefix(256))) }
      }
    )
  }
}
