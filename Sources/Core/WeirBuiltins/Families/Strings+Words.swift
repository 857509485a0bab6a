import WeirAnalytics
import WeirRuntime
import WeirTables

// Text cut into words and chunks, and formulas of spreadsheets.
extension StandardCatalog {
  static let stringWords: [Builtin] = [
    Builtin("tokenize(text, parser, [full=false], [lowercase=true], [stem=false])") { call in
      let name = try call.string(1)
      guard name != "chinese" else {
        throw KernelError.unsupported("tokenize: the parser \"chinese\" needs a dictionary, which Weir does not have")
      }
      guard let parser = WordParser(rawValue: name) else {
        throw call.invalid(1, "must be \"none\", \"english\" or \"mixed\"")
      }
      let words = parser.words(
        try call.string(0), isLowercased: try call.bool(3, default: true), isStemmed: try call.bool(4, default: false))
      return .vector(try StringVector(words))
    },
    Builtin(
      "recursiveSplitText(text, [maxLength=300], [chunkOverlap=20], [separators], [keepSeparator=true])"
    ) { call in
      let lengthMax = try call.positiveInt(1, default: 300)
      let overlapMax = try call.int(2, default: min(20, lengthMax))
      guard (0...lengthMax).contains(overlapMax) else { throw call.invalid(2, "must be from 0 to `maxLength`") }
      let separators = call.has(3) && !call[3].isVoid ? try call.strings(3) : ["\n\n", "\n", " ", ""]
      return .vector(
        try StringVector(
          try TextChunks.split(
            try call.string(0), lengthMax: lengthMax, overlapMax: overlapMax, separators: separators,
            keepsSeparators: try call.bool(4, default: true))))
    },
    Builtin("convertExcelFormula(formula, colStart, colEnd, rowStart, rowEnd)") { call in
      let columns = try (1...2).map { index in
        guard let column = SpreadsheetFormula.column(try call.string(index)) else {
          throw call.invalid(index, "must be the letters of a column, such as \"A\"")
        }
        return column
      }
      let rows = (try call.positiveInt(3, default: 0), try call.positiveInt(4, default: 0))
      guard columns[0] <= columns[1] else { throw call.invalid(2, "must not lie before `colStart`") }
      guard rows.0 <= rows.1 else { throw call.invalid(4, "must not be less than `rowStart`") }
      let area = SpreadsheetFormula.Area(columns: columns[0]...columns[1], rows: rows.0...rows.1)
      let formulas = try naming(call.name) {
        try call.strings(0).map { try SpreadsheetFormula.translated($0, area) }
      }
      return call[0].isScalar ? .string(formulas[0]) : .vector(try StringVector(formulas))
    },
  ]
}
