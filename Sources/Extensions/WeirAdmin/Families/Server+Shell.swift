import WeirHost
import WeirRuntime
import WeirTables

// Commands of the operating system. They bypass the file rules and all privileges.
extension AdminCatalog {
  static let shell: [Builtin] = [
    Builtin("shell(cmd)") { call in
      try naming(call.name) { try requireShell(call.session) }
      let command: String = try call.string(0)
      guard !command.utf8.contains(0) else { throw call.invalid(0, "must not contain a NUL character") }
      // Earlier output of the script comes before that of the command.
      call.session.output.endStatement()
      return .int(try naming(call.name) { try SystemProcess.runShell(command) })
    }.callable(by: .administrators)
  ]

  private static func requireShell(_ session: SessionContext) throws {
    let settings: SiteSettings = session.site.settings
    guard settings.configuration.enablesShell else {
      throw KernelError(
        .unsupported, "commands of the operating system are turned off",
        hint: "start Weir with the setting `enableShellFunction=true`")
    }
    guard !session.host.isSimulated, !settings.isReadOnly else {
      throw KernelError.unsupported("no command runs under --read-only or in a simulation")
    }
    guard session.isRemote || !settings.remote.addresses.isEmpty else { return }
    guard session.site.logins.areRequired else {
      throw KernelError.unsupported("a server runs commands only as `weir serve --password-file FILE`")
    }
    // A function view lends nobody this right. A client's stored stream or view has no connection, and so no login.
    let identity: Identity = session.principal.identity
    let users: [String] = [identity.user, identity.author, identity.viewOwner].compactMap { $0 }
    guard users.allSatisfy({ RemoteLogins.defaultPasswords[$0] != nil }), session.peer != nil || !session.isRemote
    else {
      throw KernelError.noPrivilege("Only a client that is logged in as admin or root runs commands")
    }
  }
}
