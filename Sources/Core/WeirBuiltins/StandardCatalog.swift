import WeirQueries
import WeirRuntime

/// The built-in functions of the core, family by family; a family is a file of declarations. To add a function,
/// add an entry to its family's file, and its help to the file of its topic in `Sources/Libraries/CWeir/Topics`.
///
/// Functions that make several declarations are `@inline(never)`: the compiler would repeat them in each declaration.
package enum StandardCatalog {
  package static let declarations: [Builtin] = topics.flatMap(\.functions)

  /// The families under the headings of the reference. A heading may occur twice.
  package static let topics: [FunctionTopic] = [
    FunctionTopic("Operators", operators).pure,
    FunctionTopic("Mathematics and matrices", mathematics).pure,
    FunctionTopic("Aggregates and statistics", statistics).pure,
    FunctionTopic("Across the columns of a row", rowFunctions).pure,
    FunctionTopic("Types and conversion", conversion, forms).pure,
    FunctionTopic("Making vectors, matrices and dictionaries", construction.map(\.pure), dictionaries).forEveryone,
    FunctionTopic("Selecting, sorting and reshaping", dataManipulation, listRows).pure,
    FunctionTopic("Nulls", nullHandling, nullPairs).pure,
    FunctionTopic("Cumulative windows", cumulativeWindows).pure,
    FunctionTopic("Moving windows", movingWindows, timeWindows, topNWindows).pure,
    FunctionTopic("Strings, encodings and JSON", strings, encoding, json).pure,
    FunctionTopic("Dates, times and calendars", temporal).forEveryone,
    FunctionTopic("Files", files, binaryFiles, arrayFiles).forEveryone,
    FunctionTopic("Tables", tables).forEveryone,
    FunctionTopic("Databases and data sources", databases, packedValues, dataSources).forEveryone,
    FunctionTopic("Joins and SQL", sqlFunctions, groupLists).forEveryone,
    FunctionTopic("Functions of functions, and metacode", higherOrder, metaprogramming).forEveryone,
    FunctionTopic("Random numbers, distributions and tests", random).forEveryone,
    FunctionTopic("Charts", charts).forEveryone,
    FunctionTopic("Making vectors, matrices and dictionaries", copies).forEveryone,
    FunctionTopic("Jobs", jobs.callable(by: .jobOwners)),
    FunctionTopic("Servers and clients", logging).forEveryone,
    FunctionTopic("Tables", sharing).forEveryone,
    FunctionTopic("Sessions, modules and classes", system, definitions, classes, modules).forEveryone,
  ]

  package static let functions = FunctionCatalog(
    declarations, queries: Lowerer.withSQL, unbuilt: unbuilt, foreignNames: { foreignNames })
}

extension FunctionTopic {
  /// Makes its functions immutable, except for those that declare another stability or change an argument.
  /// Everyone may call them.
  fileprivate var pure: FunctionTopic { FunctionTopic(title, functions.map(\.pure)).forEveryone }
}
