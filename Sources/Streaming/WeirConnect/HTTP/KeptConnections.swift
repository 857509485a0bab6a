import Synchronization
import WeirRuntime

/// The idle multi handles of a site. Each keeps its connections open for later requests, and serves one at a time.
final class KeptConnections: SiteService {
  private let curl: CurlLibrary
  /// The addresses of the handles, with the latest last.
  private let idle: Mutex<[Int]> = Mutex([])

  private static let idleMax: Int = 8

  private init(_ curl: CurlLibrary) { self.curl = curl }
  deinit { _ = close() }

  static func of(_ site: Site, _ curl: CurlLibrary) -> KeptConnections {
    site.services.service { KeptConnections(curl) }
  }

  func take() -> CurlLibrary.Handle { idle.withLock { $0.popLast() }.map(OpaquePointer.init) ?? curl.newMulti() }

  func keep(_ multi: CurlLibrary.Handle) {
    let address: Int = Int(bitPattern: multi)
    let oldest: Int? = idle.withLock { idle in
      idle.append(address)
      return idle.count > Self.idleMax ? idle.removeFirst() : nil
    }
    if let oldest { curl.freeMulti(OpaquePointer(bitPattern: oldest)) }
  }

  func checkRemoval(of name: String) {}
  func settle() {}
  func finish(isWanted: Bool) -> [ScriptError] { [] }

  func close() -> [ScriptError] {
    for address in idle.withLock({ exchange(&$0, with: []) }) { curl.freeMulti(OpaquePointer(bitPattern: address)) }
    return []
  }
}
