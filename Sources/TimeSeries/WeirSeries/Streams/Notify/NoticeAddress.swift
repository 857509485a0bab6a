import WeirRuntime

/// `ws://user:password@host:port/path?query`
struct NoticeAddress {
  let server: ServerAddress
  /// The path and the query.
  let target: String
  let account: ServerAccount?

  var name: String { "\(server)\(target.prefix { $0 != "?" })" }

  init?(_ text: String) {
    guard let url = ServerURL(text, scheme: "ws") else { return nil }
    server = url.server
    target = url.target.hasPrefix("/") ? url.target : "/\(url.target)"
    account = url.user.map { ServerAccount(user: $0, password: url.password ?? "") }
  }
}
