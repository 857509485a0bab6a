import WeirHost
import WeirTables

/// A call that can run in other sessions, any number of times: the function's definition, and copies of the arguments.
package struct PortableCall: @unchecked Sendable {
  // Unchecked: the parcels never change; each call unpacks a copy.
  private var function: Parcel
  private var arguments: [Parcel]
  private let definitions: Definitions
  let host: Host
  /// Makes the session of a job that runs the call.
  package let factory: SessionFactory

  /// - Parameter host: whose threads a job takes; nil for that of the session.
  /// - Throws: `.type` when the function or an argument cannot leave the session.
  package init(
    _ function: Function, _ arguments: [EmbeddedValue] = [], from session: SessionContext, on host: Host? = nil
  ) throws {
    self.function = try Parcel(.function(function))
    self.arguments = try arguments.map { try Parcel($0.cell) }
    definitions = Definitions(of: session)
    self.host = host ?? session.host
    factory = SessionFactory(inheriting: session)
  }

  /// A call without arguments, with the user and the settings of `session`.
  package init(of function: Parcel, as session: SessionContext) {
    self.function = function
    arguments = []
    definitions = Definitions(of: session)
    host = session.host
    factory = SessionFactory(inheriting: session)
  }

  /// A function that is called beside the session, and whose fixed arguments stay the session's own.
  /// - Throws: `.type` when the function or an argument cannot leave the session.
  package init(sharing function: Function, of session: SessionContext) throws {
    self.init(of: try Parcel(sharing: function, of: session), as: session)
  }

  /// The same call for other sites: it uses what they have under the names of shared objects and engines of `site`.
  package func relocated(from site: Site) -> PortableCall {
    var call = self
    call.function = function.relocated(from: site)
    call.arguments = arguments.map { $0.relocated(from: site) }
    return call
  }

  /// Makes the function in a session, for several calls there.
  /// - Throws: `ScriptError` when it cannot be lowered there.
  package func makeFunction(in session: SessionContext) throws -> Function {
    try session.receive(definitions)
    guard let function = try function.copy().unpack(in: session).function else {
      throw KernelError.type("a function was expected")
    }
    return function
  }

  /// - Parameter session: a new one.
  package func run(in session: SessionContext) throws -> Cell {
    try session.receive(definitions)
    do { return try function.called(with: arguments.map { try $0.copy() }, in: session) } catch {
      throw session.reportingFailure(error)
    }
  }
}

extension Parcel {
  /// Calls a function that came to `session`.
  package func called(with arguments: [Parcel], in session: SessionContext) throws -> Cell {
    guard let callee = try copy().unpack(in: session).function else {
      throw KernelError.type("a function was expected")
    }
    let slab = ArgumentSlab(count: arguments.count)
    for (index, argument) in arguments.enumerated() { slab[index] = try argument.unpack(in: session) }
    return try session.callFromOutside(callee, slab.cells, count: slab.count)
  }
}

extension Parcel {
  /// A function whose fixed arguments stay the session's own objects: tables, dictionaries, and vectors that the
  /// function may change.
  /// - Throws: `.type` for a function that cannot leave the session.
  package init(sharing function: Function, of session: SessionContext) throws {
    try ValueWalk.check()
    switch function {
    case let partial as PartialFunction:
      let bound = try partial.boundValues().enumerated().map { index, value -> Parcel in
        if let function = value.cell.function { return try Parcel(sharing: function, of: session) }
        if partial.mayChange(index),
          let exchange = value.cell.vector.flatMap({ session.exchangedVectors.exchange(of: $0) })
        {
          return .exchanged(exchange)
        }
        value.cell.dictionary?.beginSharing()
        value.cell.allowConcurrentUse()
        return try Parcel(value.cell)
      }
      self = .partial(try Parcel(sharing: partial.target, of: session), bound)
    case let template as TemplateFunction:
      self = .template(try Parcel(sharing: template.base, of: session), template.template)
    case let composed as ComposedFunction:
      self = .composed(
        try Parcel(sharing: composed.first, of: session), try Parcel(sharing: composed.second, of: session))
    default: self = try Parcel(.function(function))
    }
  }
}
