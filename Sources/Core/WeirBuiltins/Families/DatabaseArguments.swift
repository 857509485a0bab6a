import WeirRuntime
import WeirStorage
import WeirTables

/// An argument that names partitions: by paths such as `/20180801/Key0`, or by values that lie in them.
package struct PartitionArgument {
  /// The values for each level, nil for all partitions of a level; nil if paths were given.
  package let conditions: [Vector?]?
  /// The paths, without the slash at their beginning.
  package let paths: [String]

  /// - Throws: `.value` for a path that lacks a level, and for a value that would be rounded to another partition.
  package init(_ call: borrowing Call, _ index: Int, of database: Database) throws {
    let levels = database.levels.map(\.scheme)
    conditions = try PartitionArgument.conditions(call, index)
    guard let conditions else {
      paths = try call.strings(index).map { $0.split(separator: "/").joined(separator: "/") }
      if let short = paths.first(where: { $0.split(separator: "/").count < levels.count }) {
        throw call.invalid(index, "must name all \(levels.count) levels of a partition, got /\(short)")
      }
      return
    }
    for case (let values?, let scheme) in zip(conditions, levels) {
      try PartitionArgument.check(values, against: scheme, call, index)
    }
    paths = try database.paths(with: conditions)
  }

  private static func conditions(_ call: borrowing Call, _ index: Int) throws -> [Vector?]? {
    if let tuple = call[index].tuple {
      return try (0..<tuple.count).map { level in
        let values = tuple.cell(at: level)
        if values.isVoid || values.isMissing { return nil }
        return try values.vector ?? Vector.repeating(values, count: 1)
      }
    }
    let values = try call.vectorOrScalar(index)
    let arePaths = values.type.isLiteral && (0..<values.count).allSatisfy { values.text(at: $0).hasPrefix("/") }
    return arePaths && values.count > 0 ? nil : [values]
  }

  /// Values are converted to the type of the scheme, which must not silently choose other partitions.
  private static func check(
    _ values: Vector, against scheme: PartitionScheme, _ call: borrowing Call, _ index: Int
  ) throws {
    if values.type == .month, scheme.type.isTemporal, scheme.type != .month {
      call.warn(["a MONTH names only the partition of its first day; pass each \(scheme.type.name)"])
    }
    guard values.type.isNumeric, scheme.type.category == .integral else { return }
    let kept = try scheme.comparable(values).cast(to: values.type, scale: values.scale)
    if let row = (0..<values.count).first(where: { kept.text(at: $0) != values.text(at: $0) }) {
      throw call.invalid(index, "must have values of type \(scheme.type.name), got \(values.text(at: row))")
    }
  }
}

extension Call {
  /// Whether an argument was passed, and is not NULL.
  package func isGiven(_ index: Int) -> Bool { has(index) && !self[index].isVoid }

  /// Whether the settings let a partitioned table in memory discard the rows outside of its scheme.
  func discardsStrayRows(of scheme: PartitionScheme) -> Bool {
    let configuration: Configuration = session.site.settings.configuration
    return configuration.allowsMissingPartitions ?? (scheme.kind == .value && configuration.newValues == .skip)
  }

  /// Shows warnings about this call, each once in a session.
  package func warn(_ texts: [String]) {
    let function = name
    session.site.notifyOnce(texts.map { "\(function): \($0)" })
  }

  /// Shows a warning for each of the parameters that has an argument.
  package func warnOfIgnored(_ parameters: [String], _ reason: String) throws {
    for parameter in parameters where isGiven(index(of: parameter)) {
      try warn(
        .unusedOption, "\(name): `\(parameter)` has no effect: \(reason)", hint: "leave it out", subject: parameter)
    }
  }
}
