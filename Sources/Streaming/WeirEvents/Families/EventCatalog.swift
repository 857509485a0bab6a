import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// The built-in functions of complex event processing.
///
/// - Source: DolphinDB documentation 3.00.5, "Complex Event Processing".
package enum EventCatalog {
  package static var `extension`: LanguageExtension {
    Extension(topics: [FunctionTopic("Events", declarations.callable(by: .jobOwners))])
  }

  package static let declarations: [Builtin] = engines + monitors + dataViews
}

extension Call {
  /// The monitor whose code is running; nil outside of monitors.
  var presentMonitor: EventMonitor? { session.engineScope.map { unsafeDowncast($0, to: EventMonitor.self) } }

  /// - Throws: `.value` outside of monitors.
  func requireMonitor() throws -> EventMonitor {
    guard let monitor = presentMonitor else {
      throw KernelError.value("\(name) can be called only in a monitor of a CEP engine")
    }
    return monitor
  }

  /// The monitor of the parameter `monitor`, which `m.f(…)` sets; else the present one.
  func receivingMonitor() throws -> EventMonitor {
    guard isGiven("monitor") else { return try requireMonitor() }
    let place = index(of: "monitor")
    guard let instance = self[place].instance else { throw expected(place, "a monitor") }
    if let proxy = instance.proxy as? MonitorProxy { return proxy.monitor }
    let present = try requireMonitor()
    if present.instance === instance { return present }
    guard let monitor = present.subEngine.monitor(of: instance) else {
      throw invalid(place, "is no living monitor of this sub-engine")
    }
    return monitor
  }

  /// The object of a handle, or the engine of a name.
  func engineObject(_ place: Int) throws -> AnyObject? {
    guard let name = self[place].stringValue else { return self[place].resource }
    return try EngineBoard.of(session).named(name)
  }

  func eventEngine(_ place: Int) throws -> EventEngine {
    guard let engine = try engineObject(place) as? EventEngine else {
      throw expected(place, "a CEP engine or its name")
    }
    return engine
  }
}
