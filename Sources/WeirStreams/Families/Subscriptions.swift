import WeirRuntime
import WeirTables

// Subscriptions of stream tables.
extension StreamCatalog {
  static let subscriptions: [Builtin] = [
    Builtin(
      "subscribeTable([server], tableName, [actionName], [offset=-1], handler, [msgAsTable=false], [batchSize=0], [throttle=1], "
        + "[hash=-1], [reconnect=false], [filter], [persistOffset=false], [timeTrigger=false], [handlerNeedMsgId=false], [raftGroup], "
        + "[userId=\"\"], [password=\"\"], [udpMulticast=false], [changes=false])",
      summary:
        "Hands rows that are added to a shared stream table to `handler`, a function or a table. Answers the topic of the subscription. Of a time-series table it hands on new and changed rows, with `changes` also those that are no more, and a column `weight` of 1 or -1. Of a wide table, given as it is or as `instance.table`, it hands on the lines of the change log.",
      example: Example(
        "share streamTable(10:0, `a`b, [INT, INT]) as subscribedExample\nshare table(10:0, `a`b, [INT, INT]) as receivedExample\n"
          + "subscribeTable(tableName=`subscribedExample, actionName=`copy, handler=receivedExample)\n"
          + "insert into subscribedExample values(1, 2)\nexec b from receivedExample",
        gives: "[2]")
    ) { call in
      if let network = try SubscriptionArguments.groupNetwork(call, 14) {
        return try network.subscribe(call, byGroupAt: 14)
      }
      return .string(
        try StreamHub.of(call.session).subscribe(try SubscriptionArguments.request(call), in: call.session))
    },
    Builtin(
      "unsubscribeTable([server], tableName, [actionName], [removeOffset=true], [raftGroup])",
      summary: "Ends a subscription. Rows that the handler has not got are dropped.",
      example: Example(
        "share streamTable(10:0, [`a], [INT]) as unsubscribedExample\nsubscribeTable(tableName=`unsubscribedExample, handler=size)\n"
          + "unsubscribeTable(, `unsubscribedExample)\nexistsSubscriptionTopic(, `unsubscribedExample)",
        gives: "false")
    ) { call in
      if let network = try SubscriptionArguments.groupNetwork(call, 4) {
        try network.unsubscribe(call, byGroupAt: 4)
        return .missing
      }
      let (table, action) = (try call.publisherName(1), try call.string(2, default: ""))
      let hub = try StreamHub.of(call.session)
      let topic = hub.topic(table, action, at: try SubscriptionArguments.server(call, 0), call.session.site)
      guard try hub.unsubscribe(topic) else {
        throw KernelError.value("The subscription to \(table)/\(action) doesn't exist.")
      }
      if try call.bool(3, default: true) { _ = try hub.removeOffset(of: topic) }
      return .missing
    },
    Builtin(
      "stopPublishTable(host, port, tableName, [actionName], [removeOffset=true])",
      summary:
        "Stops sending the rows of a stream table to the subscriber at `host` and `port`, as `getStreamingStat().pubTables` lists it. `actionName` may be a list in brackets, as there.",
      example: Example(
        "share streamTable(10:0, [`a], [INT]) as stoppedExample\nsubscribeTable(, `stoppedExample, `count, handler=size)\n"
          + "stopPublishTable(\"localhost\", 8848, `stoppedExample, `count)\nexistsSubscriptionTopic(, `stoppedExample, `count)",
        gives: "false")
    ) { call in
      let (site, hub) = (call.session.site, try StreamHub.of(call.session))
      let (address, table) = ("\(try call.string(0)):\(try call.int(1))", try call.string(2))
      let network = site.network as? any PublishingNetwork
      let actions = try call.string(3, default: "")
      let isList = actions.hasPrefix("[") && actions.hasSuffix("]")
      let names = actions.dropFirst().dropLast().split(separator: ",", omittingEmptySubsequences: false)
      for action in isList ? names.map(String.init) : [actions] {
        let topic = hub.topic(table, action, at: nil, site)
        if site.names.contains(address), try hub.unsubscribe(topic) {
          if try call.bool(4, default: true) { _ = try hub.removeOffset(of: topic) }
        } else if network?.stopPublishing(table, action, to: address, at: site) != true,
          !hub.stopPublishing(table, action, to: address, for: call.session), call.session.peer == nil
        {
          // A client gets no error: it cannot know whether its subscription has ended already.
          throw KernelError.value("The subscription of \(address) to \(table)/\(action) doesn't exist.")
        }
      }
      return .missing
    },
    Builtin(
      "existsSubscriptionTopic([server], tableName, [actionName])", aliases: ["existSubscriptionTopic"],
      summary: "Whether there is a subscription of a stream table under a name.",
      example: Example("existsSubscriptionTopic(, `trades, `agg)", gives: "false")
    ) { call in
      let hub = try StreamHub.of(call.session)
      let server = try SubscriptionArguments.server(call, 0)
      let topic = hub.topic(try call.publisherName(1), try call.string(2, default: ""), at: server, call.session.site)
      return .bool(hub.hasSubscription(topic))
    },
    Builtin(
      "getSubscriptionTopic(tableName, [actionName], [streamingSQL=false])",
      summary:
        "The topic that a subscription of a stream table has or would have, and the names of the table's columns.",
      example: Example(
        "share streamTable(10:0, `a`b, [INT, INT]) as topicExample\ngetSubscriptionTopic(`topicExample, `agg)[1]",
        gives: "[\"a\",\"b\"]")
    ) { call in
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
    Builtin(
      "getTopicProcessedOffset(topic)",
      summary:
        "The offset of the last row that the handler of a subscription with `persistOffset` has taken, also in an earlier run; -1 where none is stored.",
      example: Example(
        "share streamTable(10:0, [`a], [INT]) as countedExample\n"
          + "topic = subscribeTable(tableName=`countedExample, offset=0, handler=size, persistOffset=true)\n"
          + "insert into countedExample values(1..6)\ngetTopicProcessedOffset(topic)",
        gives: "5")
    ) { call in .long(try StreamHub.of(call.session).processedOffset(of: try call.string(0)) ?? -1) },
    Builtin(
      "removeTopicOffset(topic)", summary: "Forgets the offset that an ended subscription has stored.",
      example: Example(
        "share streamTable(10:0, [`a], [INT]) as forgottenExample\n"
          + "topic = subscribeTable(tableName=`forgottenExample, offset=0, handler=size, persistOffset=true)\n"
          + "insert into forgottenExample values(1..6)\nunsubscribeTable(tableName=`forgottenExample, removeOffset=false)\n"
          + "before = getTopicProcessedOffset(topic)\nremoveTopicOffset(topic)\nbefore : getTopicProcessedOffset(topic)",
        gives: "5 : -1")
    ) { call in
      let topic = try call.string(0)
      guard try StreamHub.of(call.session).removeOffset(of: topic) else {
        throw call.invalid(0, "has no stored offset: '\(topic)'")
      }
      return .missing
    },
    Builtin(
      "setStreamTableFilterColumn(streamTable, columnName)",
      summary: "Says which column of a stream table the `filter` of subscriptions looks at.",
      example: Example(
        "share streamTable(10:0, `sym`qty, [SYMBOL, INT]) as filteredExample\nshare table(10:0, `sym`qty, [SYMBOL, INT]) as wantedExample\n"
          + "setStreamTableFilterColumn(filteredExample, `sym)\n"
          + "subscribeTable(tableName=`filteredExample, handler=wantedExample, filter=symbol([\"A\"]))\n"
          + "insert into filteredExample values([`A, `B, `A], 1 2 3)\nexec qty from wantedExample",
        gives: "[1,3]")
    ) { call in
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
    Builtin(
      "getStreamTableFilterColumn(streamTable)",
      summary:
        "The column of a stream table that the `filter` of subscriptions looks at; an empty string where none was set.",
      example: Example(
        "t = streamTable(10:0, `sym`qty, [SYMBOL, INT])\nsetStreamTableFilterColumn(t, `sym)\ngetStreamTableFilterColumn(t)",
        gives: "sym")
    ) { call in
      let table = try call.table(0)
      guard table.kind.isStream else { throw call.expected(0, "a stream table") }
      return .string(try StreamHub.of(call.session).filterColumn(of: table) ?? "")
    },
    Builtin(
      "flushStreaming([topic])",
      summary:
        "Hands all rows to the handlers of subscriptions, also those that wait for `batchSize` or `throttle`, and returns when the handlers have returned.",
      example: Example(
        "share streamTable(10:0, [`a], [INT]) as flushedExample\nshare table(10:0, [`a], [INT]) as collectedExample\n"
          + "subscribeTable(tableName=`flushedExample, handler=collectedExample, batchSize=1000, throttle=3600)\n"
          + "insert into flushedExample values(7)\nflushStreaming()\nexec a from collectedExample",
        gives: "[7]")
    ) { call in
      let hub = try StreamHub.of(call.session)
      let topic = call.has(0) ? try call.string(0) : nil
      if let topic, !hub.hasSubscription(topic) {
        throw call.invalid(0, "must be the topic of a subscription, got '\(topic)'")
      }
      try hub.flush(topic)
      return .missing
    },
    Builtin(
      "setStreamingMode(mode)",
      summary:
        "Chooses where the handlers of subscriptions run: on worker threads (\"async\"), or inside the "
        + "statement that appends the rows (\"sync\").",
      example: Example(
        "setStreamingMode(\"sync\")\nshare streamTable(10:0, [`a], [INT]) as syncExample\nshare table(10:0, [`a], [INT]) as doneExample\n"
          + "subscribeTable(tableName=`syncExample, handler=doneExample)\n"
          + "def put(x) { append!(syncExample, table(x as a)); return doneExample.size() }\nput(7)",
        gives: "1")
    ) { call in
      let mode = try call.string(0)
      guard mode == "sync" || mode == "async" else {
        throw call.invalid(0, "must be \"sync\" or \"async\", got '\(mode)'")
      }
      try StreamHub.of(call.session).setSynchronous(mode == "sync")
      return .missing
    },
    Builtin(
      "getStreamingStat([stat])",
      summary:
        "How subscriptions are doing: a table for each of pubTables, pubConns, subConns, subWorkers, persistWorkers and udpPubTables, or those that are named.",
      example: Example(
        "share streamTable(10:0, [`a], [INT]) as watchedExample\nsubscribeTable(tableName=`watchedExample, handler=size)\n"
          + "insert into watchedExample values(7)\nexec processedMsgCount from getStreamingStat(`subWorkers) where topic like \"%watchedExample\"",
        gives: "[1]")
    ) { call in
      let status = try StreamHub.of(call.session).status(of: call.session)
      guard call.has(0) else { return .dictionary(try status.dictionary(StreamingStatus.names)) }
      if let name = call[0].stringValue { return .table(try status.table(name, call)) }
      let names = try call.strings(0)
      for name in names { _ = try status.table(name, call) }
      return .dictionary(try status.dictionary(names))
    },
  ]
}
