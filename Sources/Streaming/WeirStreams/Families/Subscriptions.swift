import WeirRuntime
import WeirTables

// Subscriptions of stream tables.
extension StreamCatalog {
  static let subscriptions: [Builtin] = [
    Builtin(
      "subscribeTable([server], tableName, [actionName], [offset=-1], handler, [msgAsTable=false], [batchSize=0], [throttle=1], "
        + "[hash=-1], [reconnect=false], [filter], [persistOffset=false], [timeTrigger=false], [handlerNeedMsgId=false], [raftGroup], "
        + "[userId=\"\"], [password=\"\"], [udpMulticast=false], [changes=false])"
    ) { call in
      if let network = try SubscriptionArguments.groupNetwork(call, 14) {
        try call.session.requireUnrestricted(to: "store a subscription in a Raft group")
        return try network.subscribe(call, byGroupAt: 14)
      }
      return .string(
        try StreamHub.of(call.session).subscribe(try SubscriptionArguments.request(call), in: call.session))
    },
    Builtin("unsubscribeTable([server], tableName, [actionName], [removeOffset=true], [raftGroup])") { call in
      if let network = try SubscriptionArguments.groupNetwork(call, 4) {
        try network.unsubscribe(call, byGroupAt: 4)
        return .missing
      }
      let (table, action) = (try call.publisherName(1), try call.string(2, default: ""))
      let hub = try StreamHub.of(call.session)
      let topic = hub.topic(table, action, at: try SubscriptionArguments.server(call, 0), call.session.site)
      if try call.bool(3, default: true) { try hub.requireAccess(toOffsetOf: topic, in: call.session) }
      let feed: TopicFeed? = hub.topicFeed(of: topic)
      guard try hub.unsubscribe(topic) else {
        throw KernelError.value("The subscription to \(table)/\(action) doesn't exist.")
      }
      if try call.bool(3, default: true) { try feed?.removeOffset() ?? hub.releaseOffset(of: topic) }
      return .missing
    },
    Builtin("stopPublishTable(host, port, tableName, [actionName], [removeOffset=true])") { call in
      let (site, hub) = (call.session.site, try StreamHub.of(call.session))
      let (address, table) = ("\(try call.string(0)):\(try call.int(1))", try call.string(2))
      let network = site.network as? any PublishingNetwork
      let actions = try call.string(3, default: "")
      let isList = actions.hasPrefix("[") && actions.hasSuffix("]")
      let names = actions.dropFirst().dropLast().split(separator: ",", omittingEmptySubsequences: false)
      for action in isList ? names.map(String.init) : [actions] {
        let topic = hub.topic(table, action, at: nil, site)
        if site.names.contains(address), hub.hasSubscription(topic), try call.bool(4, default: true) {
          try hub.requireAccess(toOffsetOf: topic, in: call.session)
        }
        if site.names.contains(address), try hub.unsubscribe(topic) {
          if try call.bool(4, default: true) { _ = try hub.removeOffset(of: topic) }
        } else if try network?.stopPublishing(table, action, to: address, at: site) != true,
          !hub.stopPublishing(table, action, to: address, for: call.session), call.session.peer == nil
        {
          // A client gets no error: it cannot know whether its subscription has ended already.
          throw KernelError.value("The subscription of \(address) to \(table)/\(action) doesn't exist.")
        }
      }
      return .missing
    },
    Builtin("existsSubscriptionTopic([server], tableName, [actionName])", aliases: ["existSubscriptionTopic"]) { call in
      let hub = try StreamHub.of(call.session)
      let server = try SubscriptionArguments.server(call, 0)
      let topic = hub.topic(try call.publisherName(1), try call.string(2, default: ""), at: server, call.session.site)
      return .bool(hub.hasSubscription(topic))
    },
    Builtin("getSubscriptionTopic(tableName, [actionName], [streamingSQL=false])") { call in
      if try call.bool(2, default: false) { return .vector(try QueryFeed.topic(call)) }
      let name = try call.publisherName(0)
      let table = try SubscriptionArguments.streamTable(name, call.session)
      let topic = AnyVector(capacity: 2)
      let hub = try StreamHub.of(call.session)
      let action = try call.string(1, default: "")
      let served = call.session.peer == nil ? nil : call.session.servedSite
      let published = served.map { StreamHub.topic(name, action, publisher: $0.address) }
      topic.push(.string(published ?? hub.topic(name, action, at: nil, call.session.site)))
      topic.push(.vector(try StringVector(table.columnNames)))
      return .vector(topic)
    },
    Builtin("getTopicProcessedOffset(topic)") { call in
      .long(try StreamHub.of(call.session).processedOffset(of: try call.string(0)) ?? -1)
    },
    Builtin("removeTopicOffset(topic)") { call in
      let topic = try call.string(0)
      let hub = try StreamHub.of(call.session)
      try hub.requireAccess(toOffsetOf: topic, in: call.session)
      guard try hub.removeOffset(of: topic) else {
        throw call.invalid(0, "has no stored offset: '\(topic)'")
      }
      return .missing
    },
    Builtin("setStreamTableFilterColumn(streamTable, columnName)") { call in
      let (table, name) = (try call.table(0), try call.string(1))
      guard table.kind.isStream else { throw call.expected(0, "a stream table") }
      let shape = try table.columnShape()
      let place = try Table.require(name, in: shape)
      guard shape.columns[place].type != .bool else { throw call.invalid(1, "must not be a column of BOOL") }
      if let replicator = table.replicator {
        try replicator.setFilterColumn(shape.names[place])
      } else {
        try StreamHub.of(call.session).setFilterColumn(shape.names[place], of: table)
      }
      return .missing
    },
    Builtin("getStreamTableFilterColumn(streamTable)") { call in
      let table = try call.table(0)
      guard table.kind.isStream else { throw call.expected(0, "a stream table") }
      return .string(try StreamHub.of(call.session).filterColumn(of: table) ?? "")
    },
    Builtin("flushStreaming([topic])") { call in
      let hub = try StreamHub.of(call.session)
      let topic = call.has(0) ? try call.string(0) : nil
      if let topic, !hub.hasSubscription(topic) {
        throw call.invalid(0, "must be the topic of a subscription, got '\(topic)'")
      }
      try hub.flush(topic)
      try hub.awaitCheckpoints()
      try hub.journals.syncAll()
      return .missing
    }.callable(by: .everyone),
    Builtin("setStreamingMode(mode)") { call in
      let mode = try call.string(0)
      guard mode == "sync" || mode == "async" else {
        throw call.invalid(0, "must be \"sync\" or \"async\", got '\(mode)'")
      }
      try StreamHub.of(call.session).setSynchronous(mode == "sync")
      return .missing
    }.callable(by: .operators),
    Builtin("getStreamingStat([stat])") { call in
      let single = call.has(0) ? call[0].stringValue : nil
      var names = StreamingStatus.names
      if let single { names = [single] } else if call.has(0) { names = try call.strings(0) }
      let hub = try StreamHub.of(call.session)
      let status = try hub.status(of: call.session, readsFailures: names.contains("subWorkers"))
      if let single { return .table(try status.table(single, call)) }
      for name in names { _ = try status.table(name, call) }
      return .dictionary(try status.dictionary(names))
    }.selecting(StreamingStatus.names).callable(by: .everyone),
  ]
}
