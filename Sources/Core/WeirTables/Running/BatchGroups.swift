/// The rows of a batch, divided into groups.
package struct BatchGroups {
  /// Numbers of the groups with rows in this batch, ascending.
  package let groups: [Int]
  /// `order[offsets[index]..<offsets[index + 1]]` are the rows of `groups[index]`.
  package let offsets: [Int]
  /// Row numbers, ascending within each group; nil when the rows are sorted by group already.
  package let order: [Int]?
  /// The group of each row when the groups have few rows each: then going from row to row is faster than going from
  /// group to group. Nil otherwise.
  package let scatteredIds: [Int]?

  /// The row at a place of the order by groups.
  @inline(__always)
  package func row(_ place: Int) -> Int { order?[place] ?? place }

  package var rowCount: Int { offsets[offsets.count - 1] }

  private init(groups: [Int], offsets: [Int], order: [Int]?, ids: [Int]? = nil) {
    self.groups = groups
    self.offsets = offsets
    self.order = order
    scatteredIds = ids
  }

  /// A batch whose rows all belong to one group.
  package init(rowCount: Int, group: Int = 0) { self.init(groups: [group], offsets: [0, rowCount], order: nil) }

  /// - Parameter ids: the group number of each row.
  package init(_ ids: [Int], groupCount: Int) {
    if ids.count == 1 {
      self.init(rowCount: 1, group: ids[0])
    } else if ids.count * 8 > groupCount {
      self.init(counting: ids, groupCount)
    } else {
      self.init(sorting: ids)
    }
  }

  /// Groups with fewer rows than this on average are scattered.
  private static let scatteredRowsMax = 4

  /// Few rows are sorted, so that a batch costs nothing for the groups that it does not touch.
  private init(sorting ids: [Int]) {
    let order = ids.indices.sortedInline { (ids[$0], $0) < (ids[$1], $1) }
    var groups: [Int] = []
    var offsets: [Int] = []
    for (place, row) in order.enumerated() where ids[row] != groups.last {
      groups.append(ids[row])
      offsets.append(place)
    }
    self.init(groups, offsets, ids, order: { order })
  }

  /// Each group gets as many places as it has rows.
  private init(counting ids: [Int], _ groupCount: Int) {
    var groups: [Int] = []
    var offsets: [Int] = []
    groups.reserveCapacity(min(ids.count, groupCount))
    offsets.reserveCapacity(min(ids.count, groupCount) + 1)
    // How many rows a group has, then the place of its next row.
    var next = [Int](repeating: 0, count: groupCount)
    next.withUnsafeMutableBufferPointer { next in
      for id in ids { next[id] &+= 1 }
      var place = 0
      for group in 0..<groupCount where next[group] > 0 {
        groups.append(group)
        offsets.append(place)
        (next[group], place) = (place, place &+ next[group])
      }
    }
    self.init(groups, offsets, ids) {
      [Int](unsafeUninitializedCapacity: ids.count) { order, count in
        next.withUnsafeMutableBufferPointer { next in
          for (row, id) in ids.enumerated() {
            order[next[id]] = row
            next[id] &+= 1
          }
        }
        count = ids.count
      }
    }
  }

  /// - Parameters:
  ///   - offsets: without the last one.
  ///   - order: the rows by group and number; not called for rows that are sorted by group.
  private init(_ groups: [Int], _ offsets: [Int], _ ids: [Int], order: () -> [Int]) {
    let isSorted = zip(ids, ids.dropFirst()).allSatisfy { $0 <= $1 }
    let isScattered = ids.count < groups.count * BatchGroups.scatteredRowsMax
    self.init(
      groups: groups, offsets: offsets + [ids.count], order: isSorted ? nil : order(), ids: isScattered ? ids : nil)
  }

  /// The elements of `column` that belong to `groups[index]`.
  package func part(_ index: Int, of column: Vector) throws -> Vector {
    let range = offsets[index]..<offsets[index + 1]
    return try order.map { try column.gather(Array($0[range])) } ?? column.slice(range.lowerBound, range.count)
  }

  /// Reorders values from group order to row order.
  package func inRowOrder(_ values: Vector) throws -> Vector {
    guard let order else { return values }
    var places = [Int](repeating: 0, count: order.count)
    for (place, row) in order.enumerated() { places[row] = place }
    return try values.gather(places)
  }
}
