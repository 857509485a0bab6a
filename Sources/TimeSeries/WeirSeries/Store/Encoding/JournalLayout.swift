/// The parts that the records of an earlier journal format lack. `LegacyRules` has the former meanings of statements.
struct JournalLayout {
  /// The format that `SeriesJournal` writes.
  static let presentFormat: Int = 6

  private let format: Int

  init(format: Int) { self.format = format }

  /// The journal has statements to run again instead of effects.
  var hasStatements: Bool { format <= 2 }
  /// The saved state of a stream does not say which rows it has seen or ignored.
  var lacksStreamHistory: Bool { format <= 5 }
  /// The ledger of a stream may not have all differences between the table and the windows in memory.
  var lacksMarksOfOpenWindows: Bool { format <= 6 }
  /// A saved stream does not say whether it has made its target.
  var lacksTargetOwner: Bool { format <= 5 }
  /// Only the database records that it has reported expired rows; its tables do not.
  var lacksExpiredRows: Bool { format <= 5 }
}
