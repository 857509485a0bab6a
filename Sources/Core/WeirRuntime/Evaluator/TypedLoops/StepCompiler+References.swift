import WeirTables

// The members of tuples, dictionaries and instances. A temporary borrows the reference of a member. That is safe,
// because a step changes nothing before its last check.
extension StepCompiler {
  struct AttributeStore {
    let instance: TypedRegister
    let index: Int
    let value: TypedRegister
  }

  /// The same load, if all paths to this point have made it.
  func earlierLoad(_ opcode: TypedInstruction.Opcode, _ left: TypedRegister, _ right: TypedRegister?) -> StepCode.Draft?
  {
    loads.first { load in
      guard load.instruction.opcode == opcode, load.left?.words == left.words else { return false }
      guard let own = load.right, let right, own.kind == .constant, right.kind == .constant else {
        return load.right?.words == right?.words
      }
      return own.tag == right.tag && own.words.pointee.bits == right.words.pointee.bits
    }
  }

  /// Emits the load of a member.
  /// - Parameter sample: a member that its container keeps while the step is compiled. Its tag is the guess.
  mutating func borrow(
    _ opcode: TypedInstruction.Opcode, like sample: RawCell, _ container: TypedRegister, _ index: TypedRegister
  ) throws(Unsupported) -> TypedRegister {
    if let known = earlierLoad(opcode, container, index)?.result { return known }
    guard sample.kindByte != HeapKind.table.byte else { throw Unsupported() }
    guesses.append(sample.tag)
    let register: TypedRegister = try produce(opcode, sample.tag, container, index)
    loads.append(code.drafts[code.drafts.count - 1])
    // The compiler looks at the objects in registers.
    register.words.pointee = sample
    return register
  }

  // MARK: Tuples and dictionaries

  /// A member of a container of the type ANY. The first one stands for that of an index which is not computed yet.
  func member(of container: TypedRegister, at index: TypedRegister) throws(Unsupported) -> Element {
    let words: RawCell = container.sample
    let isAtHand: Bool = index.kind == .variable || index.kind == .constant || index.kind == .text
    let first: RawCell? =
      words.kindByte == HeapKind.dictionary.byte
      ? words.unsafeObject(as: DictionaryObject.self).sampleMember : words.member(at: .long(0))
    guard let sample = (isAtHand ? words.member(at: index.words.pointee) : nil) ?? first else { throw Unsupported() }
    return Element(container: container, index: index, tag: sample.tag, member: sample)
  }

  /// `d.name`.
  mutating func entry(of dictionary: TypedRegister, named name: String) throws(Unsupported) -> Element {
    guard dictionary.sample.kindByte == HeapKind.dictionary.byte else { throw Unsupported() }
    return try element(of: dictionary, at: program.makeText(name))
  }

  /// The tag of the next string or member of a cursor; nil for a value that `nextMember` does not assign.
  static func memberTag(of cursor: LoopCursor) -> UInt64? {
    guard cursor.vector.isHeap else { return nil }
    let vector: Vector = cursor.vector.unsafeObject(as: Vector.self)
    if vector.storage != .array, vector.type == .string || vector.type == .symbol { return Cell.stringTag }
    guard let member = cursor.vector.member(at: .long(cursor.remaining > 0 ? cursor.position : 0)) else { return nil }
    // Machine code keeps views of the vectors and matrices in variables.
    return member.isPlain || member.isAssignedByReference || member.kindByte == HeapKind.dictionary.byte
      ? member.tag : nil
  }

  // MARK: Instances

  /// `x.name`.
  mutating func member(_ name: String, of container: TypedRegister) throws(Unsupported) -> TypedRegister {
    guard container.sample.kindByte == HeapKind.instance.byte else {
      return try load(try entry(of: container, named: name))
    }
    guard let index = try checkedClass(of: container).index(ofAttribute: name) else { throw Unsupported() }
    return try attribute(index, of: container)
  }

  /// Emits the check that an instance has its present class.
  mutating func checkedClass(of instance: TypedRegister) throws(Unsupported) -> ClassObject {
    guard instance.sample.kindByte == HeapKind.instance.byte,
      let object = LoadedOperand(raw: instance.sample, isOwned: false).cell().instance, object.proxy == nil
    else { throw Unsupported() }
    guard earlierLoad(.checkClass, instance, nil) == nil else { return object.classObject }
    let identity: ClassObject.Identity = object.classObject.identity
    guesses.append(UInt64(UInt(bitPattern: ObjectIdentifier(identity))))
    code.inlined.append(identity)
    emit(.checkClass, instance, subject: identity, failure: Self.retry)
    loads.append(code.drafts[code.drafts.count - 1])
    return object.classObject
  }

  /// The instance of a method. It needs no check, because a derived class has the attributes of its base first.
  mutating func instance(of field: FieldPlace) throws(Unsupported) -> TypedRegister {
    let instance: TypedRegister = try read(Place(kind: .local(field.instance), name: ""))
    guard instance.sample.kindByte == HeapKind.instance.byte else { throw Unsupported() }
    return instance
  }

  mutating func attribute(_ index: Int, of instance: TypedRegister) throws(Unsupported) -> TypedRegister {
    if let store = attributeStores.last(where: { $0.index == index }) {
      // Another register may hold the same instance.
      guard store.instance.words == instance.words else { throw Unsupported() }
      return store.value
    }
    let sample: RawCell = instance.sample.unsafeObject(as: InstanceObject.self).fields[index].raw
    return try borrow(.attribute, like: sample, instance, constant(.long(Int64(index))))
  }

  /// Converts a number for an attribute, as `AttributeType.converted` does.
  mutating func attributeStore(of value: TypedRegister, in field: FieldPlace) throws(Unsupported) -> AttributeStore {
    let instance: TypedRegister = try instance(of: field)
    let type: AttributeType = instance.sample.unsafeObject(as: InstanceObject.self).classObject.attributes[field.index]
      .type
    guard value.sample.isPlain else { throw Unsupported() }
    if let tag = type.scalarTag, RawCell(tag: tag, bits: 0).isPlain {
      return AttributeStore(instance: instance, index: field.index, value: try stored(value, as: tag))
    }
    // The load checks that the old value needs no release.
    guard case .any = type.kind, !(try attribute(field.index, of: instance).sample.isHeap) else { throw Unsupported() }
    return AttributeStore(instance: instance, index: field.index, value: value)
  }

  mutating func emit(_ stores: [AttributeStore]) {
    for store in stores {
      let index: TypedRegister = constant(.long(Int64(store.index)))
      emit(.storeAttribute, result: store.instance, store.value, index, tag: store.value.tag)
    }
  }
}

extension RawCell {
  /// Whether it is an object that `copiedForAssignment` returns as it is.
  var isAssignedByReference: Bool {
    kindByte == HeapKind.string.byte || kindByte == HeapKind.function.byte || kindByte == HeapKind.instance.byte
  }
}
