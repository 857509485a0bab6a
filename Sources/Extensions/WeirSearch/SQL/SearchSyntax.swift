import WeirSyntax
import WeirTables

/// A number or a string, in the query or as the value of a `?`. Its use decides how it is read.
struct SearchLiteral: Sendable {
  let text: String
  let isNumber: Bool
}

struct SearchExpression: Sendable {
  indirect enum Kind: Sendable {
    case literal(SearchLiteral)
    case truth(Bool)
    case column(table: String?, name: String)
    /// `*`, or `t.*`.
    case star(table: String?)
    /// The name is in small letters.
    case call(String, [SearchExpression])
    case not(SearchExpression)
    /// Arithmetic, or a comparison.
    case binary(BinaryOperator, SearchExpression, SearchExpression)
    case and([SearchExpression])
    case or([SearchExpression])
    case among(SearchExpression, [SearchExpression])
    case like(SearchExpression, SearchExpression)
    case choice([(condition: SearchExpression, value: SearchExpression)], otherwise: SearchExpression?)
    /// `x IN (SELECT …)`; without an operand `EXISTS (SELECT …)`.
    case subquery(SearchExpression?, SearchSelect)
    /// An aggregate of the distinct values.
    case distinct(String, SearchExpression)
  }

  let kind: Kind

  init(_ kind: Kind) { self.kind = kind }

  var literal: SearchLiteral? {
    if case .literal(let literal) = kind { literal } else { nil }
  }

  /// The parts that AND joins.
  var conjuncts: [SearchExpression] {
    if case .and(let parts) = kind { parts.flatMap(\.conjuncts) } else { [self] }
  }
}

struct SearchSelect: Sendable {
  struct Item: Sendable {
    let expression: SearchExpression
    /// The alias, or the name that the dialect derives from the expression.
    let name: String
  }

  struct Source: Sendable {
    indirect enum Kind: Sendable {
      case table(String)
      case subquery(SearchSelect)
      /// UNION, INTERSECT or EXCEPT.
      case combined(SetOperation.Kind, isAll: Bool, SearchSelect, SearchSelect)
      /// A row for each value of a list, with the names of the value and perhaps of its position.
      case unnested(SearchExpression, names: [String])
      /// A table function, such as `rankTvf`.
      case function(String, [String], SearchSelect)
    }

    let kind: Kind
    let alias: String?
    var isLeftJoined = false
    var condition: SearchExpression?
    var hints = SearchHints()
  }

  var isDistinct = false
  var items: [Item] = []
  var sources: [Source] = []
  var condition: SearchExpression?
  var groupKeys: [SearchExpression] = []
  /// The positions in `groupKeys` of each grouping set; empty without such sets.
  var groupingSets: [[Int]] = []
  var having: SearchExpression?
  var order: [(key: SearchExpression, isDescending: Bool)] = []
  var limit: Int?
  var offset = 0
}

extension SearchSelect {
  /// `SELECT * FROM source`.
  init(allOf source: Source.Kind) {
    self.init(
      items: [Item(expression: SearchExpression(.star(table: nil)), name: "*")],
      sources: [Source(kind: source, alias: nil)])
  }
}

/// INSERT, UPDATE or DELETE.
struct SearchWrite: Sendable {
  let command: SearchMessage.Command
  let table: String
  var values: [(column: String, value: SearchLiteral)] = []
  var condition: SearchExpression?

  var access: TableAccess { command == .add ? .insert : command == .update ? .update : .delete }
}

enum SearchStatement: Sendable {
  case select(SearchSelect)
  case write(SearchWrite)
}
