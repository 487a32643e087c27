package io.tidemark.server.flow;

/** The bytes of one thing that a connection holds. Thread-safe. */
public final class Charge {
  private final ConnectionMemory connection;
  private final MemoryPool.Region region;
  private volatile long bytes;

  Charge(ConnectionMemory connection, MemoryPool.Region region) {
    this.connection = connection;
    this.region = region;
  }

  /** Sets the bytes. Never fails, but may evict a connection. */
  public void set(long size) {
    long added;
    synchronized (this) {
      added = size - bytes;
      if (added != 0) {
        bytes = size;
        connection.add(region, added);
      }
    }
    connection.evictIfFull(region, added);
  }

  /** Adds bytes. Not atomic, so only one thread at a time may change a charge in this way. */
  public void add(long delta) {
    set(bytes + delta);
  }

  public void release() {
    set(0);
  }

  public long bytes() {
    return bytes;
  }
}
