import WeirHost
import WeirTables

/// A doubt about the way in which a file is read.
package struct TextWarning: Sendable {
  package var kind: Warning = .fileFormat
  package let text: String
  package let hint: String
  /// Whether it is an error, because the result would be wrong.
  package var isRefused: Bool = false
}

/// The cells and records of text files that were not loaded as they are written. It adds up the parts of a load.
package final class TextFaults {
  package struct Reject {
    package let path: String
    package let line: Int
    package let column: String
    package let reason: String
    package let text: String
  }

  package private(set) var rejects: [Reject] = []
  package private(set) var losses: [Loss] = []
  private var shortCount: Int = 0
  /// The location of the first record that was padded without a request.
  private(set) var firstShort: String?
  private var emptyCount: Int = 0
  private var firstEmpty: String?
  private var rowCount: Int = 0

  /// The warning about records that were padded without a request.
  package var padding: TextWarning? {
    firstShort.map {
      TextWarning(
        text: "\(Self.counted(shortCount, "row has", "rows have")) too few cells, and the missing ones are null "
          + "(first: \($0))",
        hint: "pass `nullPadding=true` to accept such rows" + rejectsAdvice(for: shortCount))
    }
  }

  /// The notice about skipped records of only delimiters.
  package var notices: [String] { firstEmpty.map { [Self.emptyNotice(count: emptyCount, first: $0)] } ?? [] }

  static func emptyNotice(count: Int, first location: String) -> String {
    "\(counted(count, "row of only delimiters is", "rows of only delimiters are")) skipped (first: \(location)); "
      + "`keepEmptyRows=true` of `loadText` reads them as nulls"
  }

  /// Advises `rejects` unless that would skip most rows.
  private func rejectsAdvice(for count: Int) -> String {
    2 * count <= rowCount ? ", or skip such rows with `rejects`" : ""
  }

  package static func counted(_ count: Int, _ one: String, _ many: String) -> String {
    "\(count) \(count == 1 ? one : many)"
  }

  /// - Throws: `.value` if the only short record is the last one and lacks its line break: the file may be cut off.
  @inline(never)
  func add(_ assembly: TextAssembly, _ columns: [TextColumn], of loader: TextLoader) throws {
    rowCount += assembly.rowCount
    for column in columns { addLosses(assembly, column, of: loader) }
    for (piece, screen) in assembly.screens.enumerated() {
      try addRejects(screen, piece, of: loader)
      emptyCount += screen.emptyCount
      firstEmpty = firstEmpty ?? screen.firstEmpty.map { "'\(loader.path)', line \(loader.line(of: $0, piece))" }
      guard loader.format.nullPadding == nil, let record = screen.firstShort else { continue }
      shortCount += screen.shortCount
      guard firstShort == nil else { continue }
      let location: String = "'\(loader.path)', line \(loader.line(of: record, piece))"
      let end: UnsafePointer<UInt8> = loader.pieces[piece].end
      if !loader.pieces[piece].isFollowed, ByteScan.nextLine(record, end) == end, loader.input.text.bytes.last != 10 {
        throw KernelError(
          .value, "\(location): the file ends within a row, so it may be incomplete",
          hint: "`loadText` loads the row with `nullPadding=true`, or skips it with `rejects`")
      }
      firstShort = location
    }
  }

  private func addLosses(_ assembly: TextAssembly, _ column: TextColumn, of loader: TextLoader) {
    let all: [CellLossCounts] = assembly.losses(of: column)
    for kind in CellLoss.allCases {
      guard let piece = all.firstIndex(where: { $0.first(kind) != nil }), let cell = all[piece].first(kind) else {
        continue
      }
      let count: Int = all.reduce(0) { $0 + $1.counts[kind.rawValue] }
      losses.append(
        kind.loss(
          count: count, column: column.name.isEmpty ? loader.names[column.index] : column.name, type: column.type,
          example: "\(Loss.quoted(cell.text)) in '\(loader.path)', line \(loader.line(of: cell.start, piece))",
          remedy: rejectsAdvice(for: count)))
    }
  }

  private func addRejects(_ screen: RecordScreen, _ piece: Int, of loader: TextLoader) throws {
    var position: UnsafePointer<UInt8> = loader.pieces[piece].start
    var line: Int = loader.textLine(of: position, piece)
    for rejection in screen.rejections {
      try Interruption.check(atRow: rejects.count)
      line += ByteScan.count(10, 0, from: position, to: rejection.start).0
      position = rejection.start
      var end: UnsafePointer<UInt8> = rejection.end
      while end > position, end[-1] == 10 || end[-1] == 13 { end -= 1 }
      rejects.append(
        Reject(
          path: loader.path, line: loader.input.sheet?.row(ofLine: line) ?? line, column: rejection.column,
          reason: rejection.reason, text: ForeignBytes.text(UnsafeBufferPointer(start: position, count: end - position))
        ))
    }
  }
}
