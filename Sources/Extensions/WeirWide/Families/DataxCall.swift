import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// `runDataxJob`: converts between the values of a script and a `DataxJob`.
enum DataxCall {
  static func run(_ call: borrowing Call) throws -> Cell {
    let (session, values) = (call.session, try parameters(call))
    let isStrict = try call.bool(2, default: false)
    let outcome: DataxOutcome
    do {
      let file: JobFile
      if let path = call[0].stringValue {
        file = try onDisk { try JobFile(path: path, values, on: session.host.disk) }
      } else {
        guard call[0].dictionary != nil else { throw call.expected(0, "the path of a job file, or a dictionary") }
        file = try JobFile(JobNode(try json(call[0], values), file: call.name))
      }
      let console = DataxConsole(blockBytes: 0) { line in
        let text = ForeignBytes.text(line)
        session.output.print(text, value: .string(text), in: session)
      }
      outcome = try DataxJob(file, in: session, console: console, isStrict: isStrict).run(keepsLines: true)
    } catch let error as DataxError {
      throw KernelError(error.kind == .readFailed || error.kind == .writeFailed ? .io : .value, error.description)
    }
    let results = AnyVector(capacity: 5)
    results.push(.table(Table(try outcome.lines ?? TableSnapshot(names: [], columns: []))))
    results.push(.long(outcome.sentCount))
    results.push(.long(outcome.scannedCount))
    results.push(.bool(outcome.isResumed))
    results.push(.vector(try StringVector(outcome.warnings)))
    let names = try StringVector(["lines", "sent", "scanned", "resumed", "warnings"])
    return .dictionary(try DictionaryObject(keys: names, values: results, isOrdered: true))
  }

  private static func parameters(_ call: borrowing Call) throws -> [String: String] {
    guard WideArguments.isGiven(call, 1) else { return [:] }
    let dictionary = try call.dictionary(1)
    let (names, values) = (try dictionary.keys, try dictionary.values)
    var result: [String: String] = [:]
    for index in 0..<min(names.count, values.count) {
      let value = values.cell(at: index)
      guard value.isScalar else { throw call.invalid(1, "needs a scalar for `\(names.text(at: index))`") }
      result[names.text(at: index)] = text(value)
    }
    return result
  }

  /// A DOUBLE without a fraction gives the digits of an integer, because `fromStdJson` makes DOUBLEs of integers.
  private static func text(_ value: borrowing Cell) -> String {
    if value.elementType.isFloating, let whole = Int64(exactly: value.rawDouble) { return String(whole) }
    return value.textValue ?? value.text
  }

  private static func json(_ value: borrowing Cell, _ parameters: [String: String]) throws -> JSONValue {
    try ValueWalk.check()
    if let dictionary = value.dictionary {
      let (names, values) = (try dictionary.keys, try dictionary.values)
      return .object(
        try (0..<min(names.count, values.count)).mapRows {
          JSONValue.Member(name: names.text(at: $0), value: try json(values.cell(at: $0), parameters))
        })
    }
    if let list = value.vector {
      return .array(try (0..<list.count).mapRows { try json(list.cell(at: $0), parameters) })
    }
    guard value.isScalar else { throw KernelError.type("runDataxJob: a job cannot contain a \(value.form)") }
    if value.isNull, value.stringValue == nil { return .null }
    // Every parameter takes its numbers and truth values as strings, too.
    return .string(JobFile.substituting(parameters, in: text(value)))
  }
}
