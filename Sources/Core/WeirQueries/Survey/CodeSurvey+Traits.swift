extension CodeSurvey {
  /// The possible origins of a value. A constant, a fixed argument and a captured value have none.
  package struct Traits: OptionSet, Hashable {
    package let rawValue: Int

    package init(rawValue: Int) { self.rawValue = rawValue }

    package static let computed: Traits = Traits(rawValue: 1)
    static let batch: Traits = Traits(rawValue: 2)
    /// It is not known to have the order of the batch.
    package static let rearranged: Traits = Traits(rawValue: 4)
    /// It is sorted or grouped.
    package static let reordered: Traits = Traits(rawValue: 8)
    /// A row of it depends on the other rows of the batch.
    package static let aggregated: Traits = Traits(rawValue: 16)
    /// It is the size of the batch, which is harmless as the length of a vector.
    package static let counted: Traits = Traits(rawValue: 32)
    /// It depends on the clock or on random numbers.
    package static let volatile: Traits = Traits(rawValue: 64)
    /// It has the row numbers of the batch, which are harmless as the range of a loop.
    package static let numbered: Traits = Traits(rawValue: 128)

    /// It is not known to have a list for each row, so an index may pick a row.
    static let flat: Traits = Traits(rawValue: 256)
    /// It may be one value for all rows.
    static let single: Traits = Traits(rawValue: 512)
    /// It may be neither a scalar nor a column of the batch.
    static let shaped: Traits = Traits(rawValue: 1024)
    /// It may hold a function that the survey has not visited.
    static let unseen: Traits = Traits(rawValue: 2048)

    /// One bit for each argument whose value only a run knows. A value with such a bit is a scalar if the argument is.
    static let arguments: Traits = Traits(rawValue: -1 << 16)
    static let unknown: Traits = [.computed, .shaped, .unseen]
    /// The traits that describe the form of a value, and not its origin.
    static let forms: Traits = [.single, .shaped, .unseen, .arguments]

    /// The batch that a function gets.
    package static let rows: Traits = [.computed, .batch, .flat]
    /// A column of the batch that is an array vector.
    package static let lists: Traits = [.computed, .batch]

    static func argument(_ index: Int) -> Traits { index < 48 ? Traits(rawValue: 1 << (16 + index)) : .unknown }

    /// Whether it certainly is the unchanged value of one argument.
    var isArgument: Bool { rawValue.nonzeroBitCount == 1 && isSubset(of: .arguments) }

    /// Whether it certainly has a value for each row of the batch.
    var isColumn: Bool { contains(.batch) && isDisjoint(with: .forms) }

    /// The traits that it adds to a variable or a result, which may also get a column on another path.
    var asAlternative: Traits { contains(.batch) ? self : union(.single) }

    /// The traits of a range whose bounds have these.
    var ofRange: Traits { contains(.counted) ? subtracting(.counted).union(.numbered) : self }
  }
}
