import Weir
import WeirBuiltins
import WeirRuntime
import WeirSeries

extension ReadingStatements {
  /// The statements that "Refresh" may repeat. A built-in counts as a change unless a list here names it or its topic.
  static let standard: ReadingStatements = {
    var readers = Set(SeriesFunctionDeclaration.all.map(\.name)).union(words(otherReaders))
    var callers: Set<String> = []
    for topic in LanguageCatalog.topics {
      let names = topic.functions.map(\.name).filter { !$0.hasSuffix("!") }
      let computes = words(computingTopics).contains { topic.title.hasPrefix($0) }
      readers.formUnion(names.filter { name in computes || ["get", "exists", "list"].contains { name.hasPrefix($0) } })
      if topic.title.hasPrefix("Functions of functions") { callers.formUnion(names) }
    }
    return ReadingStatements(readers: readers.subtracting(words(exceptions)), callers: callers)
  }()

  /// The first words of the topics whose functions only compute.
  private static let computingTopics = """
    Operators Mathematics Aggregates Across Types Making Selecting Nulls Cumulative Moving Strings Dates Joins Functions
    Random Regression Charts Optimisation Finance Time-series
    """
  private static let exceptions = """
    addMarketHoliday deleteMarketHoliday updateMarketHoliday saveChart saveModel setRandomSeed eval funcByName runSQL
    """
  private static let otherReaders = """
    table keyedTable indexedTable schema sliceByKey explain explainAccess loadTable loadText files
    loadWideTable wideRows objs defs mem memSize version print plotSimTrace
    """

  private static func words(_ text: String) -> [String] { text.split(whereSeparator: \.isWhitespace).map(String.init) }
}
