package io.tidemark.server.flow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.tidemark.common.net.ConnectionQuota;
import org.junit.jupiter.api.Test;

final class ConnectionLimiterTest {
  @Test
  void connectionBeyondTheOverflowIsClosedWithoutAnEventLoop() {
    ConnectionQuota quota = new ConnectionQuota("client", 0);
    EmbeddedChannel listener = new EmbeddedChannel(new ConnectionLimiter(quota));
    for (int i = 0; i < 24; i++) {
      listener.writeInbound(new EmbeddedChannel());
    }
    Channel unregistered = new NioSocketChannel();
    listener.writeInbound(unregistered);

    assertFalse(unregistered.isOpen());
    assertEquals(24, listener.inboundMessages().size());
    assertEquals(1, quota.rejections());
  }
}
