/// The id with which rows enter an engine, and which `getSnapshotMsgId` returns.
struct MessageID {
  let value: Int64
  /// Whether it is an offset of a subscription. It may lag behind the source or belong to an inner table, so a
  /// checkpoint replaces it with the source's offset. An id that a script has made itself stays.
  let isOffset: Bool

  init(offset: Int) {
    value = Int64(offset)
    isOffset = true
  }

  /// An argument of `appendMsg`.
  init(argument: Int) {
    value = Int64(argument)
    isOffset = argument >= 0 && PipelineNode.current.value?.givenOffset.load(ordering: .relaxed) == argument
  }
}
