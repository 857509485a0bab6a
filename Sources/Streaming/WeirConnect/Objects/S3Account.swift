import WeirHost
import WeirRuntime

/// The S3 server and the keys that the environment names. No other source of keys is asked.
struct S3Account {
  let region: String
  /// Nil for Amazon's servers.
  private let endpoint: String?
  /// Nil for unsigned requests.
  private(set) var keys: HTTPExchange.SigningKeys?
  /// The header with the token of temporary keys, if there is one.
  private(set) var headers: [String] = []

  /// A remote session gets no keys.
  /// - Throws: `.value` for a missing or invalid variable, without its value.
  init(for session: SessionContext) throws {
    let given: String? = SystemProcess.firstVariable("AWS_REGION", "AWS_DEFAULT_REGION")
    endpoint = SystemProcess.firstVariable("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL")
    region = given ?? "us-east-1"
    guard endpoint != nil || given != nil else {
      throw KernelError(
        .value, "no S3 server is chosen",
        hint: "set the environment variable AWS_REGION for Amazon S3, or AWS_ENDPOINT_URL for another server")
    }
    guard Self.isName(region) else { throw KernelError.value("AWS_REGION must be a name such as eu-central-1") }
    if let endpoint,
      !endpoint.hasPrefix("https://") && !endpoint.hasPrefix("http://") || endpoint.contains(where: "@?#".contains)
    {
      throw KernelError.value("AWS_ENDPOINT_URL must begin with https:// or http://, and have no login and no query")
    }
    guard !session.isRemote else { return }
    let id: String? = SystemProcess.firstVariable("AWS_ACCESS_KEY_ID")
    let secret: String? = SystemProcess.firstVariable("AWS_SECRET_ACCESS_KEY")
    let token: String? = SystemProcess.firstVariable("AWS_SESSION_TOKEN")
    guard id != nil || secret != nil else { return }
    guard let id, let secret else { throw KernelError.value("set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY") }
    guard "\(id)\(secret)\(token ?? "")".utf8.allSatisfy({ $0 >= 0x20 }) else {
      throw KernelError.value("AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY or AWS_SESSION_TOKEN has a line break")
    }
    keys = HTTPExchange.SigningKeys(scope: "aws:amz:\(region):s3", id: id, secret: secret)
    if let token { headers = ["x-amz-security-token: \(token)"] }
  }

  /// The URL of a bucket, with a slash at its end.
  func url(ofBucket name: String) throws -> String {
    guard Self.isName(name) else {
      throw KernelError.value("after s3:// must come the name of a bucket, with letters, digits, `.`, `-` and `_`")
    }
    if let endpoint { return FilePath.join(endpoint, name) + "/" }
    let server: String = "s3.\(region).amazonaws.com\(region.hasPrefix("cn-") ? ".cn" : "")"
    // Amazon's certificate covers only one further label of a host name.
    let isLabel: Bool = name.allSatisfy { $0.isLowercase || $0.isNumber || $0 == "-" }
    return isLabel ? "https://\(name).\(server)/" : "https://\(server)/\(name)/"
  }

  private static func isName(_ text: String) -> Bool {
    text.utf8.first.map(HTTPCatalog.isAlphanumeric) == true
      && text.utf8.allSatisfy { HTTPCatalog.isAlphanumeric($0) || ".-_".utf8.contains($0) }
  }
}
