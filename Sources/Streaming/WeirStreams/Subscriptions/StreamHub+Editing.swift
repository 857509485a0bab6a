import WeirRuntime
import WeirSyntax
import WeirTables

// Subscriptions of scripts that are edited and run again.
extension StreamHub {
  /// The subscriptions whose handlers are functions of scripts. `number` tells apart those with the same topic.
  package var scriptHandlers: [(number: Int, topic: String, text: String)] {
    monitor.withLock { subscriptions.map { ($0.number, $0.topic, $0.options.handlerText) } }.filter { !$0.2.isEmpty }
  }

  /// The definition of a handler, also of one with fixed arguments; empty unless it is a function of a script.
  static func text(ofHandler handler: borrowing Cell) -> String {
    var function = handler.function
    while let partial = function as? PartialFunction { function = partial.target }
    guard let definition = (function as? ScriptFunction)?.definition else { return "" }
    return definition.source.text(definition.span)
  }

  /// Ends the subscription with this topic if an earlier run of the running script file has made it.
  /// - Throws: as `unsubscribe`.
  func endSuperseded(_ topic: String) throws {
    guard monitor.withLock({ topics[topic]?.options.creator?.isSuperseded == true }) else { return }
    _ = try unsubscribe(topic, because: "its script is run again")
  }

  /// The topics of the subscriptions that were given an engine, without those that the running script file has made.
  fileprivate func otherTopics(feeding name: String) -> [String] {
    monitor.withLock {
      dataflow.writers(of: .engineName(name)).compactMap(\.subscription)
        .filter { $0.isActive && $0.options.creator?.isOfRunningFile != true }.map(\.topic)
    }
  }
}

extension SessionContext {
  /// Calls `EngineBoard.requireFree`, and gives a notice for each subscription that keeps the dropped engine.
  func requireFree(engineName name: String) throws {
    guard try EngineBoard.of(self).requireFree(name) else { return }
    for topic in StreamHub.existing(at: site)?.otherTopics(feeding: name) ?? [] {
      notify(
        ControlCharacters.escaped(
          "weir: the subscription \(topic) was made for the old engine `\(name)`; unsubscribe and subscribe again"))
    }
  }
}
