// The children of `create stream`.
extension TreeWalker {
  @inline(never)
  mutating func walkAll(_ create: inout CreateStreamStatement) throws {
    try walkEach(&create.options) { try $0.walkAll(&$1) }
    if var event = create.event {
      try walkAll(&event)
      if rewrites { create.event = event }
    }
    if var tags = create.tags {
      try walkEach(&tags) { try $0.walkAll(&$1.value) }
      create.tags = tags
    }
    try walkAll(&create.subtable)
    if var query = create.query {
      try walk(&query)
      if rewrites { create.query = query }
    }
  }

  @inline(never)
  private mutating func walkAll(_ option: inout StreamOption) throws {
    switch option.kind {
    case .trigger(.atOnce), .trigger(.windowClose), .trigger(.forceWindowClose), .trigger(.continuousWindowClose):
      return
    case .trigger(.maxDelay(var delay)):
      try walk(&delay)
      if rewrites { option.kind = .trigger(.maxDelay(delay)) }
    case .watermark(var value):
      try walk(&value)
      if rewrites { option.kind = .watermark(value) }
    case .ignoreExpired(var value):
      try walk(&value)
      if rewrites { option.kind = .ignoreExpired(value) }
    case .ignoreUpdate(var value):
      try walk(&value)
      if rewrites { option.kind = .ignoreUpdate(value) }
    case .fillHistory(var value):
      try walk(&value)
      if rewrites { option.kind = .fillHistory(value) }
    case .deleteMark(var value):
      try walk(&value)
      if rewrites { option.kind = .deleteMark(value) }
    }
  }

  @inline(never)
  private mutating func walkAll(_ event: inout StreamEvent) throws {
    try walkAll(&event.kind)
    try walkEach(&event.layers) { try $0.walkAll(&$1.kind) }
    try walkAll(&event.partition)
    try walkAll(&event.options)
    if var notice = event.notice {
      try walkAll(&notice.addresses)
      try walkAll(&notice.events)
      try walkAll(&notice.condition)
      try walkAll(&notice.options)
      if rewrites { event.notice = notice }
    }
  }

  @inline(never)
  private mutating func walkAll(_ trigger: inout StreamEvent.Kind) throws {
    switch trigger {
    case .period(var length, var offset):
      try walk(&length)
      try walkAll(&offset)
      if rewrites { trigger = .period(length, offset: offset) }
    case .sliding(var length, var offset):
      try walk(&length)
      try walkAll(&offset)
      if rewrites { trigger = .sliding(length, offset: offset) }
    case .window(var window, nil):
      try walkAll(&window)
      if rewrites { trigger = .window(window, nil) }
    case .window(var window, var trueFor?):
      try walkAll(&window)
      try walkAll(&trueFor)
      if rewrites { trigger = .window(window, trueFor) }
    }
  }

  @inline(never)
  private mutating func walkAll(_ options: inout [StreamEvent.Option]) throws {
    try walkEach(&options) { try $0.walkAll(&$1.arguments) }
  }
}
