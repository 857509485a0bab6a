import WeirSyntax

/// The nodes and statements of operators that have a fast path for scalars.
enum OperatorNodes {
  /// Nil for the other operators.
  static func specialised(_ operation: BinaryOperator, _ left: Node, _ right: Node, _ span: SourceSpan) -> Node? {
    let classes: (atHand: BinaryNode.Type, nested: BinaryNode.Type)
    switch operation {
    case .add: classes = (AddNode.self, NestedAddNode.self)
    case .subtract: classes = (SubtractNode.self, NestedSubtractNode.self)
    case .multiply: classes = (MultiplyNode.self, NestedMultiplyNode.self)
    case .divide: classes = (DivideNode.self, NestedDivideNode.self)
    case .ratio: classes = (RatioNode.self, NestedRatioNode.self)
    case .modulo: classes = (ModuloNode.self, NestedModuloNode.self)
    case .less: classes = (LessNode.self, NestedLessNode.self)
    case .lessOrEqual: classes = (LessOrEqualNode.self, NestedLessOrEqualNode.self)
    case .equal: classes = (EqualNode.self, NestedEqualNode.self)
    case .notEqual: classes = (NotEqualNode.self, NestedNotEqualNode.self)
    case .greater: classes = (GreaterNode.self, NestedGreaterNode.self)
    case .greaterOrEqual: classes = (GreaterOrEqualNode.self, NestedGreaterOrEqualNode.self)
    default: return nil
    }
    let isNested = Operand.isComputed(left) || Operand.isComputed(right)
    let nodeClass = isNested ? classes.nested : classes.atHand
    return OperatorFunctions.kernel(operation).map { nodeClass.init($0, left, right, span: span) }
  }

  /// `x op= e` on a variable.
  static func update(_ operation: BinaryOperator, _ place: Place, _ value: Node, _ span: SourceSpan) -> Action? {
    OperatorFunctions.kernel(operation).map { UpdateAction(place, $0, value, span: span) }
  }

  /// `x = e`.
  static func assignment(_ place: Place, _ value: Node, _ span: SourceSpan) -> AssignAction {
    let sums = sums(from: place, in: value)
    return sums.isEmpty
      ? AssignAction(place, value, span: span) : ExtendAction(place, sums: sums, value: value, span: span)
  }

  /// `x + a`, `x + a + b`, up to the whole value; empty where the value is no such sum.
  private static func sums(from place: Place, in value: Node) -> [BinaryNode] {
    var sums: [BinaryNode] = []
    var first = value
    while first is AddNode || first is NestedAddNode, let sum = first as? BinaryNode {
      sums.append(sum)
      first = sum.left.node
    }
    let isVariable =
      switch place.kind {
      case .local(let slot): (first as? LocalNode)?.slot == slot
      case .global(let slot): (first as? GlobalNode)?.slot == slot
      case .field: false
      }
    return isVariable ? sums.reversed() : []
  }
}
