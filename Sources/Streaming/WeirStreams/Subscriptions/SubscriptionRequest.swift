import WeirRuntime
import WeirTables

/// What `subscribeTable` asks for.
struct SubscriptionRequest {
  let tableName: String
  let table: Table
  /// Tells the subscriptions of one table apart; may be empty.
  var actionName = ""
  /// The first row that is sent, or one of `MessageBlock.latest` and `earliest`.
  var offset = MessageBlock.latest
  var handler: MessageHandler
  var filter: MessageFilter?
  var options = SubscriptionOptions()
  /// What brings the rows to `table`; nil for a table of this site.
  var remote: (any RemoteStream)?
  var targets: DataflowTargets = DataflowTargets()

  func topic(at site: Site) -> String {
    StreamHub.topic(tableName, actionName, publisher: remote?.publisher ?? StreamHub.publisher(site))
  }
}
