import WeirTables

/// The rule by which several files of any format make one table. Columns are matched by name, and are null in a file
/// that lacks them. `choose` gives each column one type and one zone.
///
///     var union = FileUnion()
///     for file in files { union.add(file.path, union.match(file.names), names: file.names, hasRows: file.hasRows) }
///     if let warning = union.warning() { show(warning) }
package struct FileUnion: Sendable {
  package struct File: Sendable {
    package let path: String
    package let hasRows: Bool
    /// The index of each column of the union in the file. The columns that later files add are left out.
    let indices: [Int?]

    package func index(of column: Int) -> Int? { column < indices.count ? indices[column] : nil }
  }

  /// In the order in which the files introduce them.
  package private(set) var names: [String] = []
  package private(set) var files: [File] = []

  /// The number of columns that a warning names.
  private static let shownColumnsMax: Int = 50

  package init() {}

  /// Matches the columns of a file by their names, and then the remaining ones without regard to case.
  /// - Parameter own: the names in the file, which are distinct.
  /// - Returns: the indices of the known columns in the file, and then those of its new ones.
  package func match(_ own: [String], ignoresCase: Bool = true) -> [Int?] {
    if names.isEmpty || own == names { return Array(own.indices) }
    var indices: [Int?] = [Int?](repeating: nil, count: names.count)
    var added: [Int] = Array(own.indices)
    for isLowered in [false, ignoresCase] where !added.isEmpty {
      var open: [String: Int] = [:]
      for (index, name) in names.enumerated() where indices[index] == nil {
        open[isLowered ? name.lowercased() : name] = index
      }
      added = added.filter { place in
        guard let index = open.removeValue(forKey: isLowered ? own[place].lowercased() : own[place]) else {
          return true
        }
        indices[index] = place
        return false
      }
    }
    return indices + added
  }

  /// - Parameter indices: the result of `match` for the names `own`.
  package mutating func add(_ path: String, _ indices: [Int?], names own: [String], hasRows: Bool) {
    for case let index? in indices[names.count...] { names.append(own[index]) }
    files.append(File(path: path, hasRows: hasRows, indices: indices))
  }

  /// Adds a file with the columns of the one before it.
  /// - Precondition: there is such a file.
  package mutating func addLikeLast(_ path: String, hasRows: Bool) {
    files.append(File(path: path, hasRows: hasRows, indices: files[files.count - 1].indices))
  }

  /// The paths of the files that have rows, and lack a column.
  package func paths(lacking column: Int) -> [String] {
    var paths: [String] = []
    for file in files where file.hasRows && file.index(of: column) == nil { paths.append(file.path) }
    return paths
  }

  /// Names the columns that some files lack; nil if none does. It is a refusal if a column may have been renamed.
  /// - Parameter supplied: by column, the files whose folders give its value.
  package func warning(supplied: [Int: Set<String>] = [:]) -> TextWarning? {
    guard files.count > 1 else { return nil }
    if let refusal = renaming(supplied: supplied) { return refusal }
    var groups: [(files: String, names: [String])] = []
    var count: Int = 0
    for (index, name) in names.enumerated() {
      let lacking: [String] = paths(lacking: index).filter { supplied[index]?.contains($0) != true }
      guard let first = lacking.first else { continue }
      count += 1
      guard count <= Self.shownColumnsMax else { continue }
      let others: String = " and " + TextFaults.counted(lacking.count - 1, "other file", "other files")
      let place: String = "'\(first)'" + (lacking.count > 1 ? others : "")
      if groups.last?.files != place { groups.append((place, [])) }
      groups[groups.count - 1].names.append("`\(name)`")
    }
    guard count > 0 else { return nil }
    var texts: [String] = groups.map { "\($0.names.joined(separator: ", ")) in \($0.files)" }
    if count > Self.shownColumnsMax { texts.append("and \(count - Self.shownColumnsMax) more") }
    return TextWarning(
      kind: .changedColumns, text: "some files lack columns, which are null there: " + texts.joined(separator: "; "),
      hint: "columns are matched by name")
  }

  /// The refusal for two files that each lack a column of the other.
  private func renaming(supplied: [Int: Set<String>]) -> TextWarning? {
    var layouts: [(path: String, lacking: Set<Int>)] = []
    for file in files where file.hasRows {
      let lacking = Set(names.indices.filter { file.index(of: $0) == nil && supplied[$0]?.contains(file.path) != true })
      guard !layouts.contains(where: { $0.lacking == lacking }) else { continue }
      for other in layouts {
        guard let old = lacking.subtracting(other.lacking).min(), let new = other.lacking.subtracting(lacking).min()
        else { continue }
        return TextWarning(
          kind: .changedColumns,
          text: "a column may have been renamed: only '\(other.path)' has `\(names[old])`, and only '\(file.path)' has "
            + "`\(names[new])`",
          hint: "read the files apart, rename the column if it is the same, and unite them with "
            + "`unionAll([a, b], false, true)`", isRefused: true)
      }
      layouts.append((file.path, lacking))
    }
    return nil
  }

  /// The error for a column that has instants in one file, and local times in another. Nil if the session has named
  /// the zone of those local times.
  static func mixedZones(_ name: String, zoned: String, unzoned: String) -> KernelError? {
    guard SessionZone.ofTask.value?.isNamed != true else { return nil }
    return KernelError(
      refusing: .mixedZones,
      "the column `\(name)` has a time zone in '\(zoned)' and none in '\(unzoned)', so equal instants may differ",
      spelling: "name the zone of the times that have none with `set timezone 'NAME'`")
  }
}
