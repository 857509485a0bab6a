import WeirSeries

extension LanguageTopic {
  /// The functions of queries on time-series tables.
  static let seriesFunctions = SeriesFunctionDeclaration.all.map { function in
    LanguageTopic(
      name: function.name, otherNames: function.aliases, form: function.signature,
      summary: "On time-series tables: " + function.summary, example: function.example)
  }

  static func seriesFunction(named name: String) -> LanguageTopic? {
    let lowered = name.lowercased()
    return seriesFunctions.first { $0.name == lowered || $0.otherNames.contains(lowered) }
  }
}
