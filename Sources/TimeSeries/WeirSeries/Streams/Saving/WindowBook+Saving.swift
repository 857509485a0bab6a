import WeirHost
import WeirLog
import WeirTables

// Books save their rows. The windows are found again when the rows are added.

extension SequenceBook {
  func save(_ encoder: inout ByteEncoder, partition: Int?) {
    (partition == nil ? numbers : PartitionNumbers(count: 1)).save(&encoder)
    encoder.add(isTrue: hasMovedRows)
    let saved = partition.map { lines[$0...$0] } ?? lines[...]
    encoder.add(UInt64(saved.count))
    for line in saved { line.rows.save(&encoder, program.layout) }
  }

  func restore(_ decoder: inout ByteDecoder, partition: Int?) throws {
    let (saved, hasMoved) = (try PartitionNumbers(saved: &decoder), try decoder.truth())
    if partition == nil { (numbers, hasMovedRows) = (saved, hasMoved) }
    let count = try decoder.count()
    for _ in 0..<count {
      try Interruption.check()
      var rows = TimeOrderedRows(inputCount: program.inputs.count, program.pool)
      try rows.restore(&decoder, program.layout)
      let line = PartitionLine(rows, program) { _ in true }
      if let partition { lines[partition] = line } else { lines.append(line) }
    }
  }
}

extension IntervalBook {
  func save(_ encoder: inout ByteEncoder, partition: Int?) {
    (partition == nil ? finder.numbers : PartitionNumbers(count: 1)).save(&encoder)
    for flag in [knowsAllRows, hasMovedRows] { encoder.add(isTrue: flag) }
    let saved = partition.map { lines[$0...$0] } ?? lines[...]
    encoder.add(UInt64(saved.count))
    for line in saved {
      let numbers = line.slices.map(entries)
      let wordCount = numbers.reduce(0) { $0 + $1.count } * width
      let words = [Word](unsafeUninitializedCapacity: wordCount) { buffer, count in
        guard let start = buffer.baseAddress else { return }
        for number in numbers.joined() {
          (start + count).initialize(from: rows[number], count: width)
          start[count + linkIndex] &= 1
          count += width
        }
      }
      program.layout.save(words, &encoder)
    }
  }

  func restore(_ decoder: inout ByteDecoder, partition: Int?) throws {
    let (saved, knowsAll, hasMoved) = (try PartitionNumbers(saved: &decoder), try decoder.truth(), try decoder.truth())
    if partition == nil {
      finder.restore(saved)
      (knowsAllRows, hasMovedRows) = (knowsAll, hasMoved)
      addLines()
    } else if !knowsAll {
      knowsAllRows = false
    }
    for number in 0..<(try decoder.count()) where number < saved.keys.count {
      try Interruption.check()
      let words = try program.layout.restore(&decoder, width: width)
      words.withUnsafeBufferPointer { words in
        guard let start = words.baseAddress else { return }
        for place in stride(from: 0, to: words.count - words.count % width, by: width) {
          restoreEntry(start + place, in: partition ?? number)
        }
      }
    }
    ignoreChanges()
  }
}

// MARK: Cores

// The selected partition of a trigger is saved as the only partition of a core.
extension WindowStreamCore {
  func save(_ encoder: inout ByteEncoder) {
    collectChanges()
    checkInvariants()
    // The partitions share their strings.
    (selected ?? 0 == 0 ? query.program.pool : TextPool()).save(&encoder)
    book.save(&encoder, partition: selected)
    encoder.add(word: latest)
    encoder.add(copyCount)
    let changed = Dictionary(grouping: agenda.changes.sorted(), by: \.partition)
    encoder.add(UInt64(changed.count))
    for (partition, windows) in changed.sorted(by: { $0.key < $1.key }) {
      encoder.add(UInt64(selected == nil ? partition : 0))
      encoder.add(words: windows.map(\.start))
    }
    states.saveWritten(of: partitions, &encoder)
    output.closing.save(&encoder)
    var timers = agenda.clockRule
    if selected != nil { timers.moveWindows(to: 0) }
    timers.save(&encoder)
    agenda.lateRows.save(&encoder)
    encoder.add(word: historyEnd)
    recalled.save(&encoder)
    encoder.add(word: lastHistoryStart)
  }

  func restore(_ decoder: inout ByteDecoder) throws {
    try query.program.pool.restore(&decoder)
    try book.restore(&decoder, partition: selected)
    latest = try decoder.word()
    copyCount = try decoder.number()
    for _ in 0..<(try decoder.count()) {
      let partition = try decoder.count()
      for start in try decoder.words() { agenda.changes.insert(start, in: selected ?? partition) }
    }
    try states.restoreWritten(of: partitions, &decoder)
    output.restore(closing: try MinHeap(saved: &decoder))
    try agenda.clockRule.restore(&decoder)
    if let selected {
      agenda.clockRule.moveWindows(to: selected)
      noteOpenWindows()
    }
    agenda.lateRows = try LateRows(saved: &decoder)
    historyEnd = try decoder.word()
    recalled = try Set(saved: &decoder)
    lastHistoryStart = try decoder.word()
  }
}

extension ClockRule {
  func save(_ encoder: inout ByteEncoder) {
    delays.save(&encoder)
    waiting.save(&encoder)
    due.save(&encoder)
    encoder.add(nextStart)
    encoder.add(words: passed)
  }

  mutating func restore(_ decoder: inout ByteDecoder) throws {
    delays = try MinHeap(saved: &decoder)
    waiting = try Set(saved: &decoder)
    due = try Set(saved: &decoder)
    nextStart = try decoder.number()
    passed = try decoder.words()
  }
}

extension PointStreamCore {
  func save(_ encoder: inout ByteEncoder) {
    items.encoder.pool.save(&encoder)
    numbers.save(&encoder)
    encoder.add(UInt64(lines.count))
    for line in lines { line.save(&encoder, items.layout) }
    encoder.add(written)
    encoder.add(UInt64(touched.count))
    for partition in touched.keys.sorted() {
      encoder.add(UInt64(partition))
      encoder.add(words: (touched[partition] ?? []).sorted())
    }
    encoder.add(nextPoint)
    encoder.add(words: passed)
    encoder.add(isTrue: hasMovedRows)
  }

  func restore(_ decoder: inout ByteDecoder) throws {
    try items.encoder.pool.restore(&decoder)
    numbers = try PartitionNumbers(saved: &decoder)
    for _ in 0..<(try decoder.count()) {
      var line = items.makeRows()
      try line.restore(&decoder, items.layout)
      lines.append(line)
    }
    written = try decoder.states()
    for _ in 0..<(try decoder.count()) {
      let partition = try decoder.count()
      touched[partition] = Set(try decoder.words())
    }
    nextPoint = try decoder.number()
    passed = try decoder.words()
    hasMovedRows = try decoder.truth()
  }
}

extension RowStreamCore {
  /// Everything is written before an image is made, so only the partitions and the places are left.
  func save(_ encoder: inout ByteEncoder) {
    encoder.add(UInt64(partitionKeys.count))
    for key in partitionKeys {
      encoder.add(UInt32(key.count))
      for value in key { encoder.add(value) }
    }
    contest?.save(&encoder)
  }

  func restore(_ decoder: inout ByteDecoder) throws {
    for _ in 0..<(try decoder.count()) {
      var key: [Scalar] = []
      for _ in 0..<(try decoder.number(UInt32.self)) { key.append(try decoder.scalar()) }
      _ = number(of: key)
    }
    if contest != nil { contest = try OutputContest(saved: &decoder) }
  }
}

extension EventStreamCore {
  func save(_ encoder: inout ByteEncoder) {
    encoder.add(times.last)
    encoder.add(times.next)
    encoder.add(UInt64(groups.count))
    for (number, group) in groups.enumerated() {
      for value in group.key { encoder.add(value) }
      encoder.add(words: windows?.states[number].opened.times ?? [])
      encoder.add(group.latest)
      encoder.add(isTrue: group.hasRows)
      encoder.add(group.rows)
      withWindows(of: number) { $0.save(&encoder) }
      group.nested?.save(&encoder)
    }
  }

  func restore(_ decoder: inout ByteDecoder) throws {
    times = (try decoder.number(), try decoder.number())
    for _ in 0..<(try decoder.count()) {
      let key = try plan.keys.map { _ in try decoder.scalar() }
      let number = group(key)
      let group = groups[number]
      let opened = SortedTimes(try decoder.words())
      windows?.states[number].opened = opened
      group.latest = try decoder.number()
      group.hasRows = try decoder.truth()
      group.rows = try decoder.states()
      try withWindows(of: number) { try $0.restore(&decoder) }
      try group.nested?.restore(&decoder)
    }
  }
}
