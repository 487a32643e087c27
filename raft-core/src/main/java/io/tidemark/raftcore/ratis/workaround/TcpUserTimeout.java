package io.tidemark.raftcore.ratis.workaround;

import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.Epoll;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollChannelOption;

/**
 * Sets {@code TCP_USER_TIMEOUT} on outgoing peer connections.
 *
 * <p>Ratis sets no such timeout and does not reconnect when a request times out. A peer that loses
 * power or is partitioned sends no FIN or RST, and TCP retransmission backs off to two minutes, so
 * messages stay stuck in the old connection long after the peer is back. With this option the
 * kernel closes a connection whose data stays unacknowledged for 5 s, and gRPC reconnects.
 */
public final class TcpUserTimeout {
  /**
   * Matches etcd's timeout for an idle peer connection. A slow link still gets acknowledgements
   * within this time.
   */
  static final int TIMEOUT_MILLIS = (int) TimeUnit.SECONDS.toMillis(5);

  private TcpUserTimeout() {}

  /**
   * Sets the option on a channel. Has no effect without epoll (Linux).
   *
   * @param builder the transport-independent builder that gRPC passes to channel configurators
   */
  public static void configure(ManagedChannelBuilder<?> builder) {
    if (Epoll.isAvailable()) {
      GrpcChannelConfigurator.nettyBuilder(builder)
          .withOption(EpollChannelOption.TCP_USER_TIMEOUT, TIMEOUT_MILLIS);
    }
  }
}
