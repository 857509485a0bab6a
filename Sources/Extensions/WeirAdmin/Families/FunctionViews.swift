import WeirBuiltins
import WeirRuntime
import WeirSyntax
import WeirTables

// Functions that are kept for all sessions, later ones included.
extension AdminCatalog {
  static let functionViews: [Builtin] = [
    Builtin("addFunctionView(udf|moduleName)") { call in
      if let module = call[0].stringValue {
        try call.session.addFunctionView(ofModule: module)
      } else {
        try call.session.addFunctionView(try call.function(0))
      }
      return .missing
    }.callable(by: .unrestricted),
    Builtin("dropFunctionView(name, [isNamespace=false])") { call in
      try call.session.dropFunctionView(try call.string(0))
      return .missing
    }.callable(by: .unrestricted),
    Builtin("getFunctionViews()") { call in
      let session = call.session
      let views = try session.site.functionViews.all(on: session.site.host.disk).filter {
        session.isAdministrator || $0.owner == session.principal.identity.name
      }
      let rows = views.flatMap { view in session.functions(of: view).map { (view, $0.name, $0.text) } }
      let created = try Vector.empty(.timestamp, capacity: rows.count)
      for (view, _, _) in rows {
        try created.append(.integer(StandardCatalog.localMilliseconds(view.created, session), .timestamp))
      }
      let texts = { (read: ((FunctionView, String, String)) -> String) in try StringVector(rows.map(read)) }
      return .table(
        try Table(
          names: ["name", "body", "owner", "createTime"],
          columns: [try texts { $0.1 }, try texts { $0.2 }, try texts { $0.0.owner }, created]))
    },
  ]
}
