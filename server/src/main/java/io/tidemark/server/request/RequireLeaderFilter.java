package io.tidemark.server.request;

import com.google.protobuf.MessageLite;
import io.grpc.Metadata;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.server.rpc.CallFilter;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Rejects calls with {@code hasleader} metadata while this member has no leader. As in etcd's
 * interceptors, this applies to every RPC and precedes its other checks. {@link StreamTerminator}
 * ends the streams that are already open.
 *
 * <p>The leaderless gap during a leadership transfer is ignored. Clients of a stopping leader
 * reopen their streams on other members at exactly that time, and etcd's client closes a watch
 * permanently when it is rejected with "no leader".
 *
 * @param hasLeader whether this member has a leader, or a leadership transfer is in progress
 * @param leasesHaveLeader the same for keep-alives, which need no disk
 */
public record RequireLeaderFilter(BooleanSupplier hasLeader, BooleanSupplier leasesHaveLeader)
    implements CallFilter {
  private static final Metadata.Key<String> HAS_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

  @Override
  public @Nullable EtcdError check(String method, Metadata headers, @Nullable MessageLite request) {
    boolean keepAlive = method.equals(LeaseGrpc.getLeaseKeepAliveMethod().getFullMethodName());
    return requiresLeader(headers) && !(keepAlive ? leasesHaveLeader : hasLeader).getAsBoolean()
        ? EtcdError.NO_LEADER
        : null;
  }

  /**
   * Returns whether the client wants to fail fast when this member has no leader ({@code
   * clientv3.WithRequireLeader}).
   */
  static boolean requiresLeader(Metadata headers) {
    return "true".equals(headers.get(HAS_LEADER));
  }
}
