import NIOCore

/// Pauses a listening port after `accept` has failed, as it does without a free descriptor. The waiting client would
/// otherwise wake the event loop again at once.
///
/// NIO's `AcceptBackoffHandler` only delays the next `read`, while the failed one stays pending.
final class AcceptPause: ChannelInboundHandler, Sendable {
  typealias InboundIn = any Channel

  private static let pause: TimeAmount = .milliseconds(100)

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    let channel: any Channel = context.channel
    // An option fails only on a port that was closed meanwhile.
    _ = channel.setOption(.autoRead, value: false)
    channel.eventLoop.scheduleTask(in: Self.pause) { _ = channel.setOption(.autoRead, value: true) }
  }
}
