import WeirRuntime

/// The built-in functions of the core, family by family; a family is a file of declarations. To add a function,
/// add an entry to its family's file, and its help to the file of its topic in `Sources/CWeir/Topics`.
///
/// Functions that make several declarations are `@inline(never)`: the compiler would repeat them in each declaration.
package enum StandardCatalog {
  package static let declarations: [Builtin] = topics.flatMap(\.functions)

  /// The families under the headings of the reference. A heading may occur twice.
  package static var topics: [FunctionTopic] {
    [
      FunctionTopic("Operators", operators),
      FunctionTopic("Mathematics and matrices", mathematics),
      FunctionTopic("Aggregates and statistics", statistics),
      FunctionTopic("Across the columns of a row", rowFunctions),
      FunctionTopic("Types and conversion", conversion, forms),
      FunctionTopic("Making vectors, matrices and dictionaries", construction, dictionaries),
      FunctionTopic("Selecting, sorting and reshaping", dataManipulation, listRows),
      FunctionTopic("Nulls", nullHandling, nullPairs),
      FunctionTopic("Cumulative windows", cumulativeWindows),
      FunctionTopic("Moving windows", movingWindows, timeWindows, topNWindows),
      FunctionTopic("Strings, encodings and JSON", strings, encoding, json),
      FunctionTopic("Dates, times and calendars", temporal),
      FunctionTopic("Files", files, binaryFiles, arrayFiles),
      FunctionTopic("Tables", tables),
      FunctionTopic("Databases and data sources", databases, packedValues, dataSources),
      FunctionTopic("Joins and SQL", sqlFunctions, groupLists),
      FunctionTopic("Functions of functions, and metacode", higherOrder, metaprogramming),
      FunctionTopic("Random numbers, distributions and tests", random),
      FunctionTopic("Charts", charts),
      FunctionTopic("Making vectors, matrices and dictionaries", copies),
      FunctionTopic("Jobs", jobs),
      FunctionTopic("Servers and clients", logging),
      FunctionTopic("Tables", sharing),
      FunctionTopic("Sessions, modules and classes", system, definitions, classes, modules),
    ]
  }

  package static let functions = FunctionCatalog(declarations, unbuilt: unbuilt, foreignNames: { foreignNames })
}
