import WeirHost
import WeirTables

/// A doubt about the way in which a file is read.
package struct TextWarning: Sendable {
  package var kind: Warning = .fileFormat
  package let text: String
  package let hint: String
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
  /// The error for the first temporal column in which no cell could be read.
  var unreadTimes: KernelError?

  /// Rejects a temporal column in which no cell could be read, for callers that store or send the rows.
  package func requireTimes() throws {
    if let unreadTimes { throw unreadTimes }
  }

  /// The warnings about padded records and about a column without a readable time.
  package var warnings: [TextWarning] {
    let unread: TextWarning? = unreadTimes.map {
      TextWarning(text: "a whole column is null: \($0.text)", hint: "load the file again with that schema")
    }
    return [padding, unread].compactMap { $0 }
  }

  /// The warning about records that were padded without a request.
  package var padding: TextWarning? {
    firstShort.map {
      TextWarning(
        text: "\(Self.counted(shortCount, "row has", "rows have")) too few cells, and the missing ones are null "
          + "(first: \($0))",
        hint: "pass `nullPadding=true` to accept such rows, or `rejects` to skip them")
    }
  }

  package static func counted(_ count: Int, _ one: String, _ many: String) -> String {
    "\(count) \(count == 1 ? one : many)"
  }

  /// - Throws: `.value` if the only short record is the last one and lacks its line break: the file may be cut off.
  @inline(never)
  func add(_ assembly: TextAssembly, _ columns: [TextColumn], of loader: TextLoader) throws {
    for column in columns { addLosses(assembly, column, of: loader) }
    for (piece, screen) in assembly.screens.enumerated() {
      try addRejects(screen, piece, of: loader)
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
      losses.append(
        kind.loss(
          count: all.reduce(0) { $0 + $1.counts[kind.rawValue] },
          column: column.name.isEmpty ? loader.names[column.index] : column.name, type: column.type,
          example: "\(Loss.quoted(cell.text)) in '\(loader.path)', line \(loader.line(of: cell.start, piece))",
          remedy: ", or skip such rows with `rejects`"))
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
