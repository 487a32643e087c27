package io.tidemark.raftcore.ratis.transport;

import io.tidemark.raftcore.metrics.ConnectionQuota;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;

/** Closes accepted peer connections beyond the quota. Thread: the listener's event loop. */
public final class PeerConnectionLimiter extends ChannelInboundHandlerAdapter {
  private final ConnectionQuota quota;

  public PeerConnectionLimiter(ConnectionQuota quota) {
    this.quota = quota;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object accepted) {
    Channel connection = (Channel) accepted;
    if (quota.tryAcquire()) {
      var unused = connection.closeFuture().addListener(closed -> quota.release());
      ctx.fireChannelRead(connection);
    } else {
      quota.recordRejection(connection.remoteAddress());
      connection.unsafe().closeForcibly(); // it has no event loop yet
    }
  }
}
