package io.tidemark.server.transport.limits;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.channel.Channel;
import io.tidemark.common.flow.Priority;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.IntSupplier;

/**
 * The connections that were opened while authentication was enabled, and on which no user has made
 * a call. Together they get the share of one client of the limit on connections. Beyond it, each
 * new one replaces the oldest, so that clients without credentials cannot lock out those that have
 * some. Thread-safe.
 */
public final class AnonymousConnections {
  private final IntSupplier freeConnections;

  @GuardedBy("this")
  private final Set<Channel> oldestFirst = new LinkedHashSet<>();

  public AnonymousConnections(IntSupplier freeConnections) {
    this.freeConnections = freeConnections;
  }

  /** Adds a new connection, which must be {@linkplain #remove removed} when it closes. */
  public synchronized void add(Channel connection) {
    oldestFirst.add(connection);
  }

  /** Returns whether one more connection would be within the share. */
  public synchronized boolean hasRoom() {
    return Priority.NORMAL.isWithinShare(oldestFirst.size(), freeConnections.getAsInt());
  }

  /** Returns what each may read in one turn, so that together they delay the users only briefly. */
  public synchronized int maxReadBytes() {
    return Math.max(512, (512 << 10) / Math.max(1, oldestFirst.size()));
  }

  /** Closes the oldest connection, and returns whether there was one. */
  public synchronized boolean evictOldest() {
    if (oldestFirst.isEmpty()) {
      return false;
    }
    Channel oldest = oldestFirst.iterator().next();
    oldestFirst.remove(oldest);
    oldest.eventLoop().execute(() -> ConnectionLimiter.closeNow(oldest));
    return true;
  }

  public synchronized void remove(Channel connection) {
    oldestFirst.remove(connection);
  }
}
