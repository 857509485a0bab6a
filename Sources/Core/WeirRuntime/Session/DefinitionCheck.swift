import WeirHost
import WeirLog
import WeirStorage
import WeirTables

/// Checks the stored definitions of a home: function views, calendars, catalogs and accounts.
package enum DefinitionCheck {
  package static func run(_ check: HomeCheck) throws {
    let databases = DatabaseCatalog(DatabaseHome(check.directory, on: check.disk, isReadOnly: true))
    let inventory = databases.home.inventory
    try check.checkTexts(ending: ".dos", isValid: FunctionView.isValidEdit)
    try check.checkTexts(ending: ".csv", isValid: CalendarInventory.isValidEdit)
    for path in try FunctionViews.files(in: check.path("functionViews"), on: check.disk) {
      try attempt(path, of: FunctionViews.owner(ofFile: path), check) {
        _ = try FunctionViews.read(path, inventory) { _ in }
      }
    }
    try attempt(check.path("catalogs"), of: SchemaCatalogs.owner, check) { _ = try databases.schemas.names() }
    let accounts = AccountFile(besides: databases)
    try attempt(accounts.path, of: AccountFile.owner, loss: "lost with all users, grants and denials", check) {
      _ = try accounts.read()
    }
  }

  /// Checks a file that is either whole or lost.
  package static func attempt(
    _ path: String, of owner: String, loss: String = "lost", _ check: HomeCheck, _ read: () throws -> Void
  ) throws {
    check.cover(path)
    try check.attempt(of: owner) {
      if try check.disk.status(of: path)?.kind == .file { try read() }
    } rescue: { rescue in
      guard try !rescue.correct(manifest: path) else { return }
      try Inventory(of: check.directory, on: check.disk).remove(path)
      try rescue.leaveOut(path, consequence: loss)
    }
  }

  package static func addUnlisted(in home: DatabaseHome) throws {
    let path = { FilePath.join(home.directory, $0) }
    for file in try FunctionViews.files(in: path("functionViews"), on: home.disk) {
      try home.inventory.addUnlisted(file, of: FunctionViews.owner(ofFile: file), as: .text)
    }
    // A calendar without an entry may be one that its user maintains.
    for file in try home.disk.paths(in: path("marketHoliday"), of: .file) where file.hasSuffix(".csv") {
      try home.inventory.addUnlisted(file, of: CalendarInventory.owner(ofFile: file), as: .text)
    }
    try home.inventory.addUnlisted(path("catalogs"), of: SchemaCatalogs.owner, as: .manifest)
    try home.inventory.addUnlisted(path("accounts"), of: AccountFile.owner, as: .presence)
  }
}

/// Keeps the calendars in the inventory of a home. Users may edit their files, so a difference is only a notice.
struct CalendarInventory: HolidayFileObserver {
  let disk: any Disk
  let home: String
  let notify: @Sendable (String) -> Void
  private var inventory: Inventory { Inventory(of: home, on: disk) }

  static func owner(ofFile path: String) -> String { "the calendar \(FilePath.name(of: path).dropLast(4))" }

  /// A file that a user has written may never have had the usual header.
  static func isValidEdit(_ bytes: [UInt8], of original: [UInt8]) throws -> Bool {
    try HolidayFiles.isCalendar(bytes) || !HolidayFiles.isCalendar(original)
  }

  func willRead(_ path: String) throws {
    guard try inventory.entry(of: path) != nil else { return }
    do {
      guard try disk.exists(path) else { throw FilePlace(path).missing }
      _ = try inventory.checkedContents(of: path, isValid: Self.isValidEdit, notify: notify)
    } catch let error as KernelError where error.cause == .corruption {
      notify("\(Self.owner(ofFile: path)): \(error)")
    }
  }

  func willChange(_ path: String) throws { try inventory.remove(path) }
  func didWrite(_ path: String) { inventory.add(path, of: Self.owner(ofFile: path), as: .text) }
}
