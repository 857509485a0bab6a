import WeirTables

/// The data of the instruction `appendRow`: a call of `append!` or `tableInsert` whose row typed instructions compute.
///
///     for (i in 0:n) tableInsert(trades, times[i], syms[i], 100 * prices[i])
///     for (i in 0:n) trades.append!(rows[i])
///
/// The built-in does the append, so it makes all its checks.
struct RowAppendSite {
  let call: Unmanaged<CallNode>
  /// The arguments after the first. Other instructions move them into place, and their registers own them.
  let values: TypedInstruction.Words
  let count: Int

  /// - Returns: the next instruction.
  @inline(never)
  static func run(_ at: TypedInstruction.Address, _ frame: Frame) throws -> TypedInstruction.Address {
    let site: RowAppendSite = at.pointee.subject.unsafelyUnwrapped.assumingMemoryBound(to: RowAppendSite.self).pointee
    if at.pointee.flag {
      guard let rows = table(in: at.left, at: at.right) else { return at.failure }
      site.values.pointee = rows
    }
    try site.call._withUnsafeGuaranteedRef { call in
      do {
        let slab: UnsafeMutablePointer<Cell> = try frame.state.pointee.push(site.count + 1)
        slab.initialize(to: .missing)
        for index in 0..<site.count {
          (slab + index + 1).initialize(to: LoadedOperand(raw: site.values[index], isOwned: false).cell())
        }
        var ready: Int = site.count + 1
        defer {
          emptyCells(slab, count: ready)
          frame.state.pointee.pop(to: slab)
        }
        _ = try call.callTakingFirst(slab, &ready, frame)
      } catch { throw call.placed(error) }
    }
    return at + 1
  }

  /// The element of a tuple; nil for any other container, index or element.
  @inline(__always)
  fileprivate static func table(in container: RawCell, at index: RawCell) -> RawCell? {
    guard let member = container.member(at: index), member.kindByte == HeapKind.table.byte else { return nil }
    return member
  }
}

extension StepCompiler {
  /// Compiles a statement that appends a row to a table or an engine in a variable, or under a shared name.
  /// - Returns: false, with nothing done, for any other statement.
  @inline(never)
  mutating func appendRow(_ node: Node) throws(Unsupported) -> Bool {
    guard let call = node as? CallNode, function == nil, case let arguments = call.parts.arguments, arguments.count > 1,
      arguments[0] is LocalNode || arguments[0] is GlobalNode || arguments[0] is LateNameNode
    else { return false }
    let isInsert: Bool = call.function === session.catalog.function("tableInsert")
    guard isInsert || call.function === session.catalog.function("append!") else { return false }
    let site: RowAppendSite = RowAppendSite(
      call: .passUnretained(call), values: program.allocate(arguments.count - 1), count: arguments.count - 1)
    var element: (tuple: TypedRegister, index: TypedRegister)?
    if site.count == 1 {
      guard let rows = arguments[1] as? ElementNode, !holdsVector(arguments[0]) else { return false }
      let (tuple, index) = (try value(rows.target.node), try value(rows.index.node))
      guard tuple.kind == .variable, tuple.sample.kindByte == HeapKind.vector.byte, index.sample.isInteger,
        RowAppendSite.table(in: tuple.sample, at: .long(0)) != nil
      else { throw Unsupported() }
      element = (tuple, index)
    } else {
      guard isInsert else { return false }
      for (place, argument) in arguments.dropFirst().enumerated() {
        let own: TypedRegister = try value(argument)
        guard own.sample.isPlain || own.sample.kindByte == HeapKind.string.byte else { throw Unsupported() }
        (site.values + place).initialize(to: own.kind == .constant ? own.words.pointee : own.sample)
        guard own.kind != .constant else { continue }
        emit(.move, result: TypedRegister(words: site.values + place, tag: own.tag, kind: .value), own, tag: own.tag)
      }
    }
    let address: UnsafeMutablePointer<RowAppendSite> = program.allocate(1)
    address.initialize(to: site)
    emit(.appendRow, element?.tuple, element?.index, flag: element != nil, failure: Self.retry)
    code.drafts[code.drafts.count - 1].instruction.subject = UnsafeMutableRawPointer(address)
    return true
  }

  /// Whether a variable holds a vector at present, for which there is the instruction `append`.
  private func holdsVector(_ variable: Node) -> Bool {
    let slot: Int? = program.isTopLevel ? (variable as? GlobalNode)?.slot : (variable as? LocalNode)?.slot
    return slot.map { program.variables[$0].heapKind == .vector } ?? false
  }
}
