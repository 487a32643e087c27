package io.tidemark.server.request;

import io.grpc.Metadata;
import io.tidemark.api.errors.EtcdError;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Rejects calls with {@code hasleader} metadata while this member has no leader. Thread-safe.
 *
 * <p>The leaderless gap during a leadership transfer is ignored. Clients of a stopping leader
 * reopen their streams on other members at exactly that time, and etcd's client closes a watch
 * permanently when it is rejected with "no leader".
 */
public final class RequireLeaderCheck {
  private static final Metadata.Key<String> HAS_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

  private final BooleanSupplier hasLeader;

  public RequireLeaderCheck(BooleanSupplier hasLeader) {
    this.hasLeader = hasLeader;
  }

  /** Returns whether this member has a leader, or a leadership transfer is in progress. */
  public boolean hasLeader() {
    return hasLeader.getAsBoolean();
  }

  /** Returns the reason to reject the call, or null if it may proceed. */
  public @Nullable EtcdError check(Metadata headers) {
    return requiresLeader(headers) && !hasLeader.getAsBoolean() ? EtcdError.NO_LEADER : null;
  }

  /**
   * Returns whether the client wants to fail fast when this member has no leader ({@code
   * clientv3.WithRequireLeader}).
   */
  public static boolean requiresLeader(Metadata headers) {
    return "true".equals(headers.get(HAS_LEADER));
  }
}
