import WeirHost

/// A dictionary. Keys are scalars of one type; values are scalars of one type, or of type ANY.
///
/// Keys keep their insertion order, also in a dictionary that is not `ordered`: results must not depend on hash values.
package final class DictionaryObject: HeapObject, @unchecked Sendable {
  // Unchecked: as `Vector`.
  private var keyVector: Vector
  private var valueVector: Vector
  private var index: KeyIndex
  /// Positions whose key was erased; they leave when the keys are next looked at as a whole.
  private var erased: Set<Int> = []
  package let isOrdered: Bool
  /// Whether it was made by `syncDict`: other sessions share it instead of taking a copy.
  package let isSynchronized: Bool
  /// Of a dictionary that several sessions use; nil while it is one session's. Held while the members are looked at or
  /// replaced.
  private var lock: RecursiveLock?
  /// Held for a whole change, which may call functions: other changes wait, readers do not.
  private var writers: TableLock?

  /// Makes the dictionary safe for several sessions. From then on reads give copies of the values, except tables.
  /// - Precondition: no other session has the dictionary yet.
  package func beginSharing() {
    guard lock == nil else { return }
    writers = TableLock()
    lock = RecursiveLock()
  }

  package var isShared: Bool { lock != nil }

  /// Runs `body`, which may read and write entries, as one atomic change: other writers wait.
  /// - Throws: what `TableLock.hold` and `body` throw.
  package func change<Result>(_ body: () throws -> Result) throws -> Result {
    guard let writers, !writers.isHeldByThisTask else { return try body() }
    return try writers.hold(waits: true, body)
  }

  @inline(__always)
  private func guarded<Result: ~Copyable>(_ body: () throws -> Result) rethrows -> Result {
    guard let lock else { return try body() }
    return try lock.withLock(body)
  }

  /// An empty dictionary.
  package init(
    keyType: ElementType, keyScale: Int = 0, valueType: ElementType, valueScale: Int = 0, isOrdered: Bool = false,
    isSynchronized: Bool = false
  ) throws {
    self.isSynchronized = isSynchronized
    keyVector = try Vector.empty(keyType, scale: keyScale)
    valueVector = try Vector.empty(valueType, scale: valueType.isDecimal ? valueScale : 0)
    index = KeyIndex()
    self.isOrdered = isOrdered
  }

  /// A dictionary of `keys` and `values` of equal length. A duplicate key keeps its first position and its last value.
  package convenience init(keys: Vector, values: Vector, isOrdered: Bool = false, isSynchronized: Bool = false) throws {
    guard keys.count == values.count else {
      throw KernelError.shape("\(keys.count) keys and \(values.count) values do not make a dictionary")
    }
    guard keys.storage != .any, keys.storage != .array else {
      throw KernelError.type("the keys of a dictionary must be scalars of one type")
    }
    try self.init(
      keyType: keys.type, keyScale: keys.scale, valueType: values.storage == .array ? .any : values.type,
      valueScale: values.scale, isOrdered: isOrdered, isSynchronized: isSynchronized)
    if !values.storage.isNested, keys.type != .void, values.type != .void,
      Shortcut.largeKernels.pays(keys.count, from: 32)
    {
      let (firsts, lasts) = try KeyIndex.distinctRows(of: keys)
      try keyVector.append(contentsOf: try keys.gather(firsts))
      try valueVector.append(contentsOf: try values.gather(lasts))
      index = try KeyIndex(over: keyVector)
      checkInvariants(from: 0)
      return
    }
    for row in 0..<keys.count {
      try Interruption.check(atRow: row)
      try set(keys.cell(at: row), values.cell(at: row))
    }
  }

  /// A dictionary that shares its keys and their index with others until one of them changes.
  /// - Precondition: `index` has all `keys`, which differ and which the caller no longer changes; `values` has as many
  ///   elements and no other holder.
  package init(sharing keys: Vector, index: KeyIndex, values: Vector, isOrdered: Bool = false) {
    (keyVector, valueVector, self.index) = (keys, values, index)
    (self.isOrdered, isSynchronized) = (isOrdered, false)
    checkInvariants(from: 0)
  }

  private init(copying other: DictionaryObject) {
    keyVector = other.keyVector.sharingHeader()
    valueVector = other.valueVector.sharingHeader()
    index = other.index
    erased = other.erased
    isOrdered = other.isOrdered
    isSynchronized = other.isSynchronized
  }

  /// A copy for one session.
  /// - Parameter change: gives the values of the copy, which are as many.
  func copied(_ change: (Vector) throws -> Vector) rethrows -> DictionaryObject {
    try guarded {
      let copy = DictionaryObject(copying: self)
      copy.valueVector = try change(copy.valueVector)
      return copy
    }
  }

  package func copiedForAssignment() -> Cell {
    // As for tables: what several sessions write to is one object, whatever its names.
    isSynchronized && isShared ? .dictionary(self) : guarded { .dictionary(DictionaryObject(copying: self)) }
  }

  /// As `AnyVector.nesting`.
  var nesting: Int { (valueVector as? AnyVector)?.nesting ?? 1 }

  package var count: Int { guarded { keyVector.count - erased.count } }
  package var keyType: ElementType { keyVector.type }
  package var valueType: ElementType { valueVector.type }
  package var keyScale: Int { keyVector.scale }
  package var valueScale: Int { valueVector.scale }
  /// The result of reading an absent key.
  package var nullValue: Cell { .null(valueType, scale: valueScale) }

  /// The keys in order of insertion.
  package var keys: Vector {
    get throws {
      try guarded {
        try compact()
        return keyVector.sharingHeader()
      }
    }
  }

  /// The values in the order of the keys.
  package var values: Vector {
    get throws {
      try guarded {
        try compact()
        return valueVector.sharingHeader()
      }
    }
  }

  /// Calls `body` with the values, those of erased keys included.
  func withValues<Result>(_ body: (Vector) -> Result) -> Result { guarded { body(valueVector) } }

  /// Returns a key as `set` stores it.
  package func key(_ key: borrowing Cell) throws -> Cell {
    if key.tag == keyVector.scalarTag { return key.copy() }
    guard key.isScalar else { throw KernelError.type("a \(key.form) cannot be the key of a dictionary") }
    // A text of one letter, as a character is the key of a dictionary of texts.
    if keyVector.type == .char, let letters = key.stringValue?.utf8, letters.count == 1, let letter = letters.first {
      return .char(Int8(bitPattern: letter))
    }
    return try key.convertedForStorage(keyVector.type, scale: keyVector.scale)
  }

  /// Whether a decimal has more digits than the keys. It then equals none of them, although storing it rounds it.
  private func isTooFine(_ key: borrowing Cell) -> Bool {
    keyVector.type.isDecimal && DecimalScale.exceeds(key, scale: keyVector.scale)
  }

  /// The value of `key`, or nil.
  /// - Throws: `.type` when `key` cannot be a key of this dictionary.
  package func value(_ key: borrowing Cell) throws -> Cell? {
    guard lock == nil else { return try sharedValue(key) }
    // The common case, without a conversion.
    if key.tag == keyVector.scalarTag { return position(key).map { valueVector.cell(at: $0) } }
    if isTooFine(key) { return nil }
    return position(try self.key(key)).map { valueVector.cell(at: $0) }
  }

  private func sharedValue(_ key: borrowing Cell) throws -> Cell? {
    if isTooFine(key) { return nil }
    let key = try self.key(key)
    return guarded {
      guard let position = position(key) else { return nil }
      let value = valueVector.cell(at: position)
      return value.heapKind == .table ? value : value.copiedForAssignment()
    }
  }

  private func position(_ key: borrowing Cell) -> Int? { index.find(key, in: keyVector) }

  /// The position of a key that needs no conversion: a string among strings, an integer or temporal scalar of the
  /// type of the keys, an INT among LONG keys. Nil for other keys.
  @inline(__always)
  private func position(_ key: RawCell) -> Int? {
    switch keyVector.storage {
    case .int32 where key.tag == keyVector.scalarTag:
      let keys = keyVector.pointer(Int32.self)
      return index.find(hash: KeyHash.mix(key.bits)) { keys[$0] == Int32(truncatingIfNeeded: key.bits) }
    case .int64 where key.tag == keyVector.scalarTag || isWidenedKey(key):
      let keys = keyVector.pointer(Int64.self)
      return index.find(hash: KeyHash.mix(key.bits)) { keys[$0] == Int64(bitPattern: key.bits) }
    case .string where key.kindByte == HeapKind.string.byte, .symbol where key.kindByte == HeapKind.string.byte:
      return position(ofString: key)
    default: return nil
    }
  }

  @inline(__always)
  private func isWidenedKey(_ key: RawCell) -> Bool {
    key.tag == Cell.intTag && keyVector.scalarTag == Cell.longTag && Int64(bitPattern: key.bits) != Int64(Int32.min)
  }

  @inline(never)
  private func position(ofString key: RawCell) -> Int? {
    position(of: key.withObject(as: StringObject.self) { $0.value })
  }

  /// A fast path of `value(_:)` for `d.name`; nil also for a shared dictionary, and when the keys are no strings.
  func value(named name: String) -> Cell? {
    guard lock == nil, keyVector.type == .string, let position = position(of: name) else { return nil }
    return valueVector.cell(at: position)
  }

  @inline(__always)
  private func position(of key: String) -> Int? {
    var text = key
    return Unmanaged.passUnretained(keyVector)._withUnsafeGuaranteedRef { keys in
      text.withUTF8 { bytes in index.find(hash: KeyHash.hash(bytes)) { KeyHash.equals(keys, $0, bytes: bytes) } }
    }
  }

  /// A value and its position in `values`, for the dictionary that `words` refer to: a fast path of `value(_:)`.
  /// - Returns: nil when the key is absent or needs a conversion, for a shared dictionary, and when the values are not
  ///   inline scalars.
  package static func entry(in words: RawCell, at key: RawCell) -> (value: RawCell, position: Int)? {
    words.withObject(as: DictionaryObject.self) { dictionary in
      guard dictionary.lock == nil, let position = dictionary.position(key) else { return nil }
      return Unmanaged.passUnretained(dictionary.valueVector)._withUnsafeGuaranteedRef { values in
        values.scalar(at: position).map { ($0, position) }
      }
    }
  }

  /// The values of the dictionary that `words` refer to, which keeps them, and the position of a key's value.
  /// - Returns: nil when the key is absent or needs a conversion, and for a shared dictionary.
  @inline(__always)
  static func locate(_ key: RawCell, in words: RawCell) -> (values: RawCell, position: Int64)? {
    words.withObject(as: DictionaryObject.self) { dictionary in
      guard dictionary.lock == nil, let position = dictionary.position(key) else { return nil }
      return (RawCell(unretained: dictionary.valueVector), Int64(position))
    }
  }

  /// Any value, which the dictionary keeps; nil unless it has values of the type ANY.
  package var sampleMember: RawCell? {
    RawCell(unretained: valueVector).member(at: RawCell(tag: Cell.longTag, bits: 0))
  }

  /// Whether the dictionary that `words` refer to has a key.
  /// - Returns: nil when the key needs a conversion or is a BLOB or a decimal, and for a shared dictionary.
  static func hasKey(_ key: RawCell, in words: RawCell) -> Bool? {
    words.withObject(as: DictionaryObject.self) { dictionary in
      let type: ElementType = dictionary.keyVector.type
      let storage: Storage = dictionary.keyVector.storage
      let isPlain: Bool =
        type == .string || type == .symbol
        ? key.tag == Cell.stringTag
        : (storage == .int32 || storage == .int64) && (type.isIntegerLike || type.isTemporal)
          && (key.tag == dictionary.keyVector.scalarTag || dictionary.isWidenedKey(key))
      return isPlain && dictionary.lock == nil ? dictionary.position(key) != nil : nil
    }
  }

  /// Replaces the value at a position that `entry` gave.
  /// - Returns: false, with nothing written, when the value has another type.
  package static func store(_ value: RawCell, in words: RawCell, atPosition position: Int) throws -> Bool {
    try words.withObject(as: DictionaryObject.self) { dictionary in
      try Unmanaged.passUnretained(dictionary.valueVector)._withUnsafeGuaranteedRef {
        try $0.store(value, at: position)
      }
    }
  }

  package func contains(_ key: borrowing Cell) throws -> Bool {
    if isTooFine(key) { return false }
    let key = try self.key(key)
    return guarded { position(key) != nil }
  }

  /// Adds an entry, or replaces the value of an existing key.
  /// - Throws: `.type` when the value cannot be converted to the type of the values; then nothing has changed.
  package func set(_ key: borrowing Cell, _ value: borrowing Cell) throws {
    let key = try self.key(key)
    guard let lock else { return try write(key, value) }
    let value = value.copy()
    try change { try lock.withLock { try write(key, value) } }
  }

  private func write(_ key: borrowing Cell, _ value: borrowing Cell) throws {
    if let position = position(key) {
      try valueVector.set(position, value)
      return
    }
    if !isKnownUniquelyReferenced(&keyVector) { keyVector = keyVector.sharingHeader() }
    // Room for the key first: a value without its key would shift all that follow.
    try index.checkGrowth()
    try keyVector.reserve(1)
    try valueVector.append(value)
    do { try keyVector.append(key) } catch {
      // The bytes of a string have no room reserved.
      valueVector = valueVector.slice(0, keyVector.count)
      throw error
    }
    _ = index.insert(keyVector.count - 1, keyVector)
    checkInvariants(from: keyVector.count - 1)
  }

  /// Sets the value of each of `keys`: all or none.
  /// - Precondition: `keys` has the dictionary's key type.
  package func set(_ keys: Vector, _ value: (_ row: Int) throws -> Cell) throws {
    try change { try guarded { try setAll(keys, value) } }
  }

  private func setAll(_ keys: Vector, _ value: (_ row: Int) throws -> Cell) throws {
    let before = keyVector.count
    let replaced = AnyVector(capacity: 0)
    var positions: [Int] = []
    do {
      for row in 0..<keys.count {
        try Interruption.check(atRow: row)
        let key = keys.cell(at: row)
        if let position = position(key), position < before {
          positions.append(position)
          replaced.push(valueVector.cell(at: position))
        }
        try set(key, try value(row))
      }
    } catch {
      // The old values fit, and what is shorter needs no room: nothing can go wrong here once the thread is not asked
      // to stop.
      try StopFlag.watching(nil) { try undo(positions, replaced, before) }
      throw error
    }
  }

  private func undo(_ positions: [Int], _ replaced: AnyVector, _ before: Int) throws {
    for place in positions.indices.reversed() { try valueVector.set(positions[place], replaced.cell(at: place)) }
    for position in before..<max(keyVector.count, before) {
      _ = index.erase(keyVector.cell(at: position), in: keyVector)
    }
    (keyVector, valueVector) = (keyVector.slice(0, before), valueVector.slice(0, before))
    checkInvariants(from: 0)
  }

  /// Removes the entries of all `keys`: all or none. Absent keys are skipped.
  package func erase(_ keys: Vector) throws { try change { try guarded { try eraseAll(keys) } } }

  private func eraseAll(_ keys: Vector) throws {
    // All that can fail comes first.
    let own = AnyVector(capacity: keys.count)
    for row in 0..<keys.count {
      try Interruption.check(atRow: row)
      let wanted = keys.cell(at: row)
      if !isTooFine(wanted) { own.push(try key(wanted)) }
    }
    for row in 0..<own.count { own.withCell(row) { _ = erasePresent($0) } }
    giveBackErased()
  }

  private func erasePresent(_ key: borrowing Cell) -> Bool {
    guard let position = index.erase(key, in: keyVector) else { return false }
    erased.insert(position)
    return true
  }

  /// Erased entries keep their values until they are half of all entries, or until all keys are read.
  private func giveBackErased() {
    guard erased.count * 2 > keyVector.count, erased.count >= 32 || valueVector.storage == .any else { return }
    // Where there is no memory for the rest, the entries stay a little longer.
    StopFlag.watching(nil) { _ = try? compact() }
  }

  /// Removes an entry.
  /// - Returns: whether the key existed.
  @discardableResult
  package func erase(_ key: borrowing Cell) throws -> Bool {
    if isTooFine(key) { return false }
    let key = try self.key(key)
    return try change {
      guarded {
        defer { giveBackErased() }
        return erasePresent(key)
      }
    }
  }

  package func removeAll() throws { try change { try guarded(emptyAll) } }

  private func emptyAll() throws {
    let (noKeys, noValues) = (try keyVector.emptyLike(capacity: 0), try valueVector.emptyLike(capacity: 0))
    (keyVector, valueVector) = (noKeys, noValues)
    index = KeyIndex()
    erased = []
  }

  private func compact() throws {
    guard !erased.isEmpty else { return }
    let kept = try (0..<keyVector.count).filterRows { !erased.contains($0) }
    // All or nothing: an interrupt may come in between.
    let keys = try keyVector.remaining(kept)
    let values = try valueVector.remaining(kept)
    let fresh = try KeyIndex(over: keys)
    (keyVector, valueVector, index, erased) = (keys, values, fresh, [])
    checkInvariants(from: 0)
  }

  /// Every key has a value. The index finds each key from position `first` on, unless it was erased.
  private func checkInvariants(from first: Int) {
    #if WEIR_INTERNAL_CHECKS
      precondition(keyVector.count == valueVector.count, "\(keyVector.count) keys, \(valueVector.count) values")
      precondition(erased.allSatisfy { $0 < keyVector.count }, "an erased position behind the last key")
      for position in first..<keyVector.count where !erased.contains(position) {
        precondition(
          self.position(keyVector.cell(at: position)) == position, "the index misses the key at \(position)")
      }
    #endif
  }
}
