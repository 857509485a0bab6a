/// `create topic`: a name for the new rows of a table or database, or for some of their values. `subscribeTable` and
/// `TopicConsumer` read it.
package struct SeriesTopic {
  let name: String
  /// The database of its table.
  package let database: String
  /// It has the `TopicNames` among its settings.
  var definition: JournalStatement
}

/// The conditions and items of a topic's query.
struct TopicProjection {
  let used: Set<Int>
  let filter: VectorExpression?
  /// Empty for `as stable … where`, which delivers all columns.
  let columns: [SeriesColumn]
  let items: [VectorExpression]
}
