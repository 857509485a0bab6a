import WeirTables

/// Applies the transformers of a job to each line, and counts dirty records against `setting.errorLimit`.
final class TransformerChain {
  private let transformers: [Transformer]
  private let limit: JobNode
  private let dirtyCountMax: Int64?
  private let dirtyShareMax: Double?
  private let formatter = ValueFormatter()
  private var lineCount = 0
  private(set) var dirtyCount = 0
  private var firstDirty: (node: JobNode, reason: String)?

  /// Gives the columns of `lines` the types that the transformers leave.
  init(_ file: JobFile, _ lines: ChangeLines) throws {
    transformers = try file.transformers.list().map { try Transformer($0, columnCount: lines.types.count) }
    for transformer in transformers where transformer.makesText { lines.noteText(at: transformer.column) }
    limit = file.setting["errorLimit"]
    dirtyCountMax = try limit["record"].integer(in: 0 ... .max)
    let share = limit["percentage"]
    dirtyShareMax = try share.text().map { text in
      guard let value = Double(text), value >= 0 else {
        throw share.error(.badParameter, "a share such as 0.02 is expected")
      }
      return value
    }
  }

  var warnings: [DataxError] { transformers.flatMap(\.warnings) }

  /// Calls `emit` with the changed line, unless it is dropped.
  @inline(__always)
  func apply(to line: ChangeLine, _ emit: (ChangeLine) throws -> Void) throws {
    guard !transformers.isEmpty else { return try emit(line) }
    lineCount += 1
    var values = Array(line)
    try apply(transformers[...], to: &values, emit)
  }

  /// A new value borrows its bytes from the frame that made it, so the following transformers run within that frame.
  private func apply(
    _ steps: ArraySlice<Transformer>, to values: inout [ColumnValue], _ emit: (ChangeLine) throws -> Void
  ) throws {
    for (index, step) in zip(steps.indices, steps) {
      let value = values[step.column]
      switch try step.outcome(for: value, text: formatter.bytes(of: value).map { ForeignBytes.text($0) }) {
      case .keep: continue
      case .drop: return
      case .dirty(let reason):
        dirtyCount += 1
        firstDirty = firstDirty ?? (step.node, reason)
        return
      case .replace(let text):
        try NestingLimit.checkStack()
        return try text.withOriginalBytes { bytes in
          values[step.column] = .text(bytes)
          try apply(steps[(index + 1)...], to: &values, emit)
        }
      }
    }
    try values.withUnsafeBufferPointer(emit)
  }

  /// The warning about dirty records; nil when there were none.
  /// - Throws: `ErrorLimit`. As in DataX, `record` wins over `percentage`.
  func finish() throws -> DataxError? {
    guard let (node, reason) = firstDirty else { return nil }
    let text = "\(dirtyCount) of \(lineCount) lines are dirty; the first: \(reason)"
    let isOver =
      dirtyCountMax.map { Int64(dirtyCount) > $0 } ?? dirtyShareMax.map { Double(dirtyCount) > $0 * Double(lineCount) }
    guard isOver != true else { throw limit.error(.errorLimit, text) }
    return node.error(.dirtyRecords, text)
  }
}
