package io.tidemark.raftcore.ratis.workaround;

import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.Epoll;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollChannelOption;

/**
 * Gives up a connection to a member when nothing that was sent over it arrives any more.
 *
 * <p>Who lost power or its network says no farewell. The system tries again and again, after pauses
 * that double up to two minutes, and all that members have to say waits for the end of the last
 * one, though the other has long been back. A new connection is there at once.
 */
public final class TcpUserTimeout {
  /** As long as etcd lets a member be silent. Links that are only slow get through meanwhile. */
  static final int TIMEOUT_MILLIS = (int) TimeUnit.SECONDS.toMillis(5);

  private TcpUserTimeout() {}

  /**
   * Arranges it for a channel. Only Linux can; elsewhere they stay until the system gives them up.
   *
   * @param builder as gRPC shows it to configurators, which is the part that knows no transport
   */
  public static void configure(ManagedChannelBuilder<?> builder) {
    if (Epoll.isAvailable()) {
      unwrapNettyBuilder(builder).withOption(EpollChannelOption.TCP_USER_TIMEOUT, TIMEOUT_MILLIS);
    }
  }

  /** Ratis builds its channels itself, and gRPC has no way in for this; the version is pinned. */
  public static NettyChannelBuilder unwrapNettyBuilder(ManagedChannelBuilder<?> builder) {
    Object transportFactoryBuilder =
        RatisReflection.getField(builder, "clientTransportFactoryBuilder");
    return (NettyChannelBuilder) RatisReflection.getField(transportFactoryBuilder, "this$0");
  }
}
