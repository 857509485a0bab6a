import WeirRuntime
import WeirTables

// Types of 16 bytes and their halves, codes of symbols, keys out of several values.
extension StandardCatalog {
  static let conversionOfBits: [Builtin] = [
    Builtin("complex(X, Y)", rowwiseFrom: 1) { call in try pairOfParts(call, .complex) },
    Builtin("point(X, Y)", rowwiseFrom: 1) { call in try pairOfParts(call, .point) },
    word("highDouble", high: true, .double),
    word("lowDouble", high: false, .double),
    word("highLong", high: true, .long),
    word("lowLong", high: false, .long),
    Builtin("symbolCode(X)") { call in
      let values = try call[0].matrix?.values ?? call.vector(0)
      guard let symbols = values as? SymbolVector else { throw call.expected(0, "a vector or matrix of SYMBOL") }
      let codes = symbols.codes.sharingHeader()
      return try call[0].matrix.map { .matrix(try $0.withValues(codes)) } ?? .vector(codes)
    },
    key("makeKey"),
    key("makeSortedKey"),
  ]

  private static func pairOfParts(_ call: borrowing Call, _ type: ElementType) throws -> Cell {
    let joined = try WideVectors.join(try parts(call, 0), try parts(call, 1), as: type)
    if let matrix = call[0].matrix ?? call[1].matrix { return .matrix(try matrix.withValues(joined)) }
    return call[0].isScalar && call[1].isScalar ? joined.cell(at: 0) : .vector(joined)
  }

  private static func parts(_ call: borrowing Call, _ index: Int) throws -> Vector {
    try call[index].matrix?.values ?? call[index].pair?.elements ?? call.vectorOrScalar(index)
  }

  private static func word(_ name: String, high: Bool, _ type: ElementType) -> Builtin {
    Builtin("\(name)(X)", axis: .elementwise) { call in
      let words = try WideVectors.word(try call.vectorOrScalar(0), high: high, as: type)
      return call[0].isScalar ? words.cell(at: 0) : .vector(words)
    }
  }

  private static func key(_ name: String) -> Builtin {
    Builtin("\(name)(args...)") { call in
      let columns = try (0..<call.count).map { try call.vectorOrScalar($0) }
      if let index = columns.firstIndex(where: \.hasLists) {
        throw call.expected(index, "scalars or vectors of scalars")
      }
      guard let rows = Vector.commonCount(columns.map(\.count)) else {
        let counts = columns.map { String($0.count) }.joined(separator: ", ")
        throw KernelError.shape("\(call.name): the arguments differ in length: \(counts)")
      }
      let texts = try columns.map { column in
        try (column.storage.isNested ? nil : column.cast(to: .string) as? StringVector)
          ?? StringVector.written(count: column.count) { $1 += column.text(at: $0).utf8 }
      }
      let keys = try StringVector.written(.blob, count: rows) { row, key in
        for part in texts { key += part.bytes(at: part.count == 1 ? 0 : row) }
      }
      return (0..<call.count).allSatisfy { call[$0].isScalar } && rows == 1 ? keys.cell(at: 0) : .vector(keys)
    }.takingRowByRow(0...)
  }
}
