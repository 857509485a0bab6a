import WeirAnalytics
import WeirRuntime
import WeirTables

/// The keys and indices that lead to the records inside a JSON document, as in `outputs.hourly` or `result.0.rows`.
///
///     let records = try RecordPath(call, 3)?.records(in: document) ?? [document]
struct RecordPath {
  private let steps: [String]

  private init(steps: [String]) { self.steps = steps }

  /// Reads a string with points between the steps, or a vector of steps. Nil if the argument is left out.
  init?(_ call: borrowing Call, _ index: Int) throws {
    guard call.isGiven(index) else { return nil }
    steps =
      call[index].vector == nil
      ? try call.string(index).split(separator: ".").map(String.init) : try call.strings(index)
  }

  /// The path of the longest array of objects inside a document; nil if it has none.
  static func longest(in document: JSONValue) -> RecordPath? {
    var best: (count: Int, steps: [String]) = (0, [])
    var pending: [(value: JSONValue, steps: [String])] = [(document, [])]
    while let (value, steps) = pending.popLast() {
      var children: [JSONValue.Member] = value.members ?? []
      if let elements = value.elements {
        if !steps.isEmpty, elements.count > best.count, elements.allSatisfy({ $0.members != nil }) {
          best = (elements.count, steps)
        }
        // An answer may wrap its records in an array of one result, or put them after a summary.
        if elements.count <= 2 { children = elements.enumerated().map { .init(name: String($0), value: $1) } }
      }
      for child in children.reversed() where child.value.members != nil || child.value.elements != nil {
        pending.append((child.value, steps + [child.name]))
      }
    }
    return best.count > 0 ? RecordPath(steps: best.steps) : nil
  }

  /// The argument as a script writes it.
  var argument: String {
    let isPlain: Bool = steps.allSatisfy { !$0.isEmpty && !$0.contains(".") }
    let list: String = "[" + steps.map(\.debugDescription).joined(separator: ", ") + "]"
    return "recordPath=" + (isPlain ? steps.joined(separator: ".").debugDescription : list)
  }

  /// The elements of the array at the path, or the one object there. A key after an array applies to each element.
  /// - Throws: `.value` for a step that the document lacks, or a value at the path that holds no records.
  func records(in document: JSONValue) throws -> [JSONValue] {
    func error(_ text: String) -> KernelError {
      KernelError(
        .value, text, hint: Self.longest(in: document).map { "the longest array of objects is at `\($0.argument)`" })
    }
    var values: [JSONValue] = [document]
    for step in steps {
      values = try values.flatMap { value -> [JSONValue] in
        if let index = Int(step), let elements = value.elements, elements.indices.contains(index) {
          return [elements[index]]
        }
        return try (value.elements ?? [value]).map {
          guard let member = $0.member(step) else {
            throw error("the JSON has no \(step.debugDescription) on `\(argument)`")
          }
          return member
        }
      }
    }
    guard values.allSatisfy({ $0.isNull || $0.members != nil || $0.elements != nil }) else {
      throw error("the JSON has no array or object at `\(argument)`")
    }
    return values.flatMap { $0.isNull ? [] : $0.elements ?? [$0] }
  }
}

extension JSONValue {
  /// The members of an object; nil for other values.
  var members: [Member]? {
    if case .object(let members) = self { members } else { nil }
  }
}
