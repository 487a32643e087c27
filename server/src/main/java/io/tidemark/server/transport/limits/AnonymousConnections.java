package io.tidemark.server.transport.limits;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.channel.Channel;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.Limit;
import io.tidemark.common.flow.Priority;
import io.tidemark.common.net.EventLoops;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntSupplier;

/**
 * The connections that were opened while authentication was enabled, and on which no user has made
 * a call. Together they get the share of one client of the limit on connections. Beyond it, each
 * new one replaces the oldest, so that clients without credentials cannot lock out those that have
 * some. Thread-safe.
 */
final class AnonymousConnections {
  private final IntSupplier freeConnections;

  @GuardedBy("this")
  private final Map<Channel, ClientAccount> oldestFirst = new LinkedHashMap<>();

  AnonymousConnections(IntSupplier freeConnections) {
    this.freeConnections = freeConnections;
  }

  /**
   * Adds a new connection, in place of the oldest if the share is used up. It must be {@linkplain
   * #remove removed} when it closes.
   */
  void add(Channel connection, ClientAccount anonymous) {
    if (!hasRoom()) {
      evict(1);
    }
    synchronized (this) {
      oldestFirst.put(connection, anonymous);
    }
  }

  private synchronized boolean hasRoom() {
    return Priority.NORMAL.isWithinShare(oldestFirst.size(), freeConnections.getAsInt());
  }

  /** Returns what each may read in one turn, so that together they delay the users only briefly. */
  synchronized int maxReadBytes() {
    return Math.max(512, (512 << 10) / Math.max(1, oldestFirst.size()));
  }

  /** Closes up to this many of the oldest connections, and returns whether there was one. */
  @CanIgnoreReturnValue
  boolean evict(long count) {
    for (long evicted = 0; evicted < count; evicted++) {
      Channel oldest;
      ClientAccount anonymous;
      synchronized (this) {
        if (oldestFirst.isEmpty()) {
          return evicted > 0;
        }
        oldest = oldestFirst.keySet().iterator().next();
        anonymous = Objects.requireNonNull(oldestFirst.remove(oldest));
      }
      oldest.eventLoop().execute(() -> EventLoops.closeNow(oldest));
      anonymous.recordRejection(Limit.CLIENT_MEMORY);
    }
    return true;
  }

  synchronized void remove(Channel connection) {
    oldestFirst.remove(connection);
  }
}
