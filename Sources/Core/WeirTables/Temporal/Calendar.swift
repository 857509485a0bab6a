/// A day of the proleptic Gregorian calendar.
package struct CivilDate: Sendable, Equatable {
  package var year: Int
  package var month: Int
  package var day: Int

  package init(year: Int, month: Int, day: Int) {
    self.year = year
    self.month = month
    self.day = day
  }

  /// From the number of days since 1970.01.01 (Neri and Schneider, "Euclidean affine functions", 2022).
  @inlinable
  package init(daysSinceEpoch days: Int) {
    // So many eras of 400 years are added that the days of all types are positive.
    let eras = 1 << 32
    let quarters = 4 &* UInt64(truncatingIfNeeded: days &+ 719_468 &+ 146_097 &* eras) &+ 3
    let product = 2_939_745 &* (quarters % 146_097 | 3)
    let dayOfYear = Int(truncatingIfNeeded: UInt32(truncatingIfNeeded: product) / 11_758_980)
    let monthAndDay = 2141 &* dayOfYear &+ 197_913
    // The years of this calculation begin in March.
    let next = dayOfYear >= 306 ? 1 : 0
    day = Int(truncatingIfNeeded: UInt16(truncatingIfNeeded: monthAndDay) / 2141) &+ 1
    month = monthAndDay &>> 16 &- 12 &* next
    year = Int(truncatingIfNeeded: 100 &* (quarters / 146_097) &+ product &>> 32) &- 400 &* eras &+ next
  }

  /// Days since 1970.01.01.
  @inlinable
  package var daysSinceEpoch: Int {
    let shiftedYear = month <= 2 ? year - 1 : year
    let era = (shiftedYear >= 0 ? shiftedYear : shiftedYear - 399) / 400
    let yearOfEra = shiftedYear - era * 400
    let dayOfYear = (153 * (month > 2 ? month - 3 : month + 9) + 2) / 5 + day - 1
    return era * 146_097 + yearOfEra * 365 + yearOfEra / 4 - yearOfEra / 100 + dayOfYear - 719_468
  }

  package static func isLeap(_ year: Int) -> Bool { year % 4 == 0 && (year % 100 != 0 || year % 400 == 0) }

  package static func daysInMonth(_ year: Int, _ month: Int) -> Int {
    switch month {
    case 2: isLeap(year) ? 29 : 28
    case 4, 6, 9, 11: 30
    default: 31
    }
  }

  /// Whether month and day are valid.
  package var isValid: Bool { month >= 1 && month <= 12 && day >= 1 && day <= CivilDate.daysInMonth(year, month) }
}
