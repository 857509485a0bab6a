import NIOCore

/// The port for DolphinDB's clients.
final class NativePort: Sendable {
  init(_ server: WorkspaceServer) {}

  func accept(_ channel: any Channel) throws { channel.close(promise: nil) }
}
