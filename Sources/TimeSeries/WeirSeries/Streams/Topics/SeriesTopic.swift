/// `create topic`: a name for the new rows of a table or database, or for some of their values. `subscribeTable` and
/// `TopicConsumer` read it.
package struct SeriesTopic {
  let name: String
  /// The database of its table.
  package let database: String
  let definition: JournalStatement
}

/// The conditions and items of a topic's query.
struct TopicProjection {
  let used: Set<Int>
  let filter: VectorExpression?
  let columns: [SeriesColumn]
  let items: [VectorExpression]
}
