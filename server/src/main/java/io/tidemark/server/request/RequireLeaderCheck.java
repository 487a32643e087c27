package io.tidemark.server.request;

import io.grpc.Metadata;
import io.tidemark.api.errors.EtcdError;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Rejects calls with {@code hasleader} metadata while this member has no leader. Any thread.
 *
 * <p>The gap between the two leaders of a leadership transfer does not count. Clients of a stopping
 * leader reopen their streams on other members at exactly that time, and etcd's client ends a watch
 * for good when it is rejected with "no leader".
 */
public final class RequireLeaderCheck {
  private static final Metadata.Key<String> HAS_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

  private final BooleanSupplier hasLeader;

  public RequireLeaderCheck(BooleanSupplier hasLeader) {
    this.hasLeader = hasLeader;
  }

  /** Whether this member knows a leader, or a leadership transfer is in progress. */
  public boolean hasLeader() {
    return hasLeader.getAsBoolean();
  }

  /** Why the call is refused, or null when it may go on. */
  public @Nullable EtcdError check(Metadata headers) {
    return requiresLeader(headers) && !hasLeader.getAsBoolean() ? EtcdError.NO_LEADER : null;
  }

  /** Whether the client asked to hear at once when this member knows no leader. */
  public static boolean requiresLeader(Metadata headers) {
    return "true".equals(headers.get(HAS_LEADER));
  }
}
