/// Encodes a record as a row of a `TableDraft`, or one property as an element.
struct FieldEncoder: Encoder, SingleValueEncodingContainer, UnkeyedEncodingContainer {
  let draft: TableDraft
  /// Nil for the whole row.
  let column: Int?

  var codingPath: [any CodingKey] { [] }
  var userInfo: [CodingUserInfoKey: Any] { [:] }
  var count: Int { 0 }

  private func refuseParts() {
    guard let column else { return draft.refuse(.type, "row \(draft.rowCount): a record needs keys for its columns") }
    draft.refuse(
      .type,
      "\(draft.location(column)): a nested record, list or dictionary is no element; "
        + "conform its type to FieldConvertible, as WeirFoundation does with Data, URL and Decimal")
  }

  func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
    if column != nil { refuseParts() }
    return KeyedEncodingContainer(KeyedRowEncoder(draft: draft))
  }

  func unkeyedContainer() -> any UnkeyedEncodingContainer {
    refuseParts()
    return self
  }

  func singleValueContainer() -> any SingleValueEncodingContainer { self }
  func nestedContainer<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
    container(keyedBy: type)
  }
  func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { self }
  func superEncoder() -> any Encoder { self }

  func encodeNil() throws { try write(Field.null) }

  func encode<Element: Encodable>(_ value: Element) throws {
    guard Element.self is any FieldConvertible.Type, let element = value as? any FieldConvertible else {
      return try value.encode(to: self)
    }
    try write(element)
  }

  fileprivate func write(_ element: some FieldConvertible) throws {
    guard let column else { return refuseParts() }
    try draft.write(element, to: column)
  }
}

private struct KeyedRowEncoder<Key: CodingKey>: KeyedEncodingContainerProtocol {
  let draft: TableDraft

  var codingPath: [any CodingKey] { [] }

  private func encoder(_ key: Key) -> FieldEncoder {
    FieldEncoder(draft: draft, column: draft.column(of: key.stringValue))
  }

  private func write(_ element: some FieldConvertible, _ key: Key) throws { try encoder(key).write(element) }

  func encodeNil(forKey key: Key) throws { try write(Field.null, key) }

  /// Stands for the requirements of numbers and strings, which so need no dynamic cast.
  func encode<Element: Encodable & FieldConvertible>(_ value: Element, forKey key: Key) throws { try write(value, key) }
  func encode<Element: Encodable>(_ value: Element, forKey key: Key) throws { try encoder(key).encode(value) }

  // The default implementations skip a nil, which would leave a column of nulls without its name and type.
  func encodeIfPresent(_ value: Bool?, forKey key: Key) throws { try write(value, key) }
  func encodeIfPresent(_ value: String?, forKey key: Key) throws { try write(value, key) }
  func encodeIfPresent(_ value: Double?, forKey key: Key) throws { try write(value, key) }
  func encodeIfPresent(_ value: Float?, forKey key: Key) throws { try write(value, key) }
  func encodeIfPresent(_ value: Int?, forKey key: Key) throws { try write(value, key) }
  func encodeIfPresent(_ value: Int8?, forKey key: Key) throws { try write(value, key) }
  func encodeIfPresent(_ value: Int16?, forKey key: Key) throws { try write(value, key) }
  func encodeIfPresent(_ value: Int32?, forKey key: Key) throws { try write(value, key) }
  func encodeIfPresent(_ value: Int64?, forKey key: Key) throws { try write(value, key) }
  func encodeIfPresent(_ value: UInt?, forKey key: Key) throws { try write(value, key) }
  func encodeIfPresent(_ value: UInt8?, forKey key: Key) throws { try write(value, key) }
  func encodeIfPresent(_ value: UInt16?, forKey key: Key) throws { try write(value, key) }
  func encodeIfPresent(_ value: UInt32?, forKey key: Key) throws { try write(value, key) }
  func encodeIfPresent(_ value: UInt64?, forKey key: Key) throws { try write(value, key) }
  func encodeIfPresent<Element: Encodable>(_ value: Element?, forKey key: Key) throws { try encoder(key).encode(value) }

  func nestedContainer<Nested: CodingKey>(
    keyedBy type: Nested.Type, forKey key: Key
  ) -> KeyedEncodingContainer<Nested> {
    encoder(key).container(keyedBy: type)
  }

  func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer { encoder(key).unkeyedContainer() }
  func superEncoder() -> any Encoder { FieldEncoder(draft: draft, column: nil) }
  func superEncoder(forKey key: Key) -> any Encoder { encoder(key) }
}
