package io.tidemark.tools.bench.runner;

import io.tidemark.tools.bench.client.BenchEndpoint;
import java.time.Duration;
import java.util.List;

/** An immutable description of a benchmark workload. */
public sealed interface BenchWorkload {
  /** Returns the name shown in the report, usually that of the subcommand. */
  String name();

  <R> R accept(Visitor<R> visitor);

  /** A visitor with one method per workload type. */
  interface Visitor<R> {
    R visitPut(Put put);

    R visitRange(Range range);

    R visitTxn(Txn txn);

    R visitMixed(Mixed mixed);

    R visitSteady(Steady steady);

    R visitKubernetes(Kubernetes kubernetes);

    R visitPagedList(PagedList pagedList);

    R visitWatch(Watch watch);

    R visitNoisyNeighbor(NoisyNeighbor noisy);

    R visitDuringEvent(DuringEvent duringEvent);
  }

  private static void requirePositive(int count, String name) {
    if (count < 1) {
      throw new IllegalArgumentException(name + " must be at least 1");
    }
  }

  /**
   * The concurrency and request rate of a workload.
   *
   * @param clients the maximum number of concurrent operations
   * @param rate operations per second over all clients; 0 for a closed loop
   */
  record Concurrency(int clients, int rate) {
    public Concurrency {
      requirePositive(clients, "the number of clients");
      if (rate < 0) {
        throw new IllegalArgumentException("rate must not be negative");
      }
    }

    /** Returns a configuration in which each client runs a closed loop. */
    public static Concurrency closedLoop(int clients) {
      return new Concurrency(clients, 0);
    }
  }

  /** Puts of random keys. */
  record Put(Concurrency concurrency) implements BenchWorkload {
    public Put(int clients) {
      this(Concurrency.closedLoop(clients));
    }

    @Override
    public String name() {
      return "put";
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visitPut(this);
    }
  }

  /**
   * Reads that start at random keys.
   *
   * @param limit the maximum number of keys per read; 0 reads a single key
   */
  record Range(Concurrency concurrency, boolean serializable, int limit) implements BenchWorkload {
    public Range(int clients, boolean serializable, int limit) {
      this(Concurrency.closedLoop(clients), serializable, limit);
    }

    @Override
    public String name() {
      return "range";
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visitRange(this);
    }
  }

  /**
   * Read-modify-write: a read, then a transaction guarded by the mod revision that was read. The
   * two RPCs count as one operation; a failed comparison is counted as a conflict.
   */
  record Txn(Concurrency concurrency, boolean serializable) implements BenchWorkload {
    public Txn(int clients, boolean serializable) {
      this(Concurrency.closedLoop(clients), serializable);
    }

    @Override
    public String name() {
      return "txn";
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visitTxn(this);
    }
  }

  /**
   * A mix of reads and puts of random keys.
   *
   * @param readPercent the percentage of operations that are reads, 0 to 100
   */
  record Mixed(Concurrency concurrency, boolean serializable, int readPercent)
      implements BenchWorkload {
    public Mixed {
      if (readPercent < 0 || readPercent > 100) {
        throw new IllegalArgumentException("the read percentage must be between 0 and 100");
      }
    }

    @Override
    public String name() {
      return "mixed";
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visitMixed(this);
    }
  }

  /**
   * One application that alternates between puts of half-compressible values and linearizable gets
   * in an open loop, and watches the prefix with {@code prev_kv}. The operations and latency are
   * those of the puts.
   *
   * @param rate puts per second, and also gets per second
   */
  record Steady(int rate) implements BenchWorkload {
    public Steady {
      requirePositive(rate, "rate");
    }

    @Override
    public String name() {
      return "steady";
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visitSteady(this);
    }
  }

  /**
   * The writes of Kubernetes API servers: transactions that put a half-compressible value if the
   * key's mod revision is the last one seen, and otherwise get the key. Each endpoint also serves a
   * watch of the prefix with {@code prev_kv}. One operation is one successful update, including its
   * retries after conflicts.
   *
   * @param compactionInterval the time between two compactions; each keeps one interval of history
   */
  record Kubernetes(int clients, Duration compactionInterval) implements BenchWorkload {
    public Kubernetes {
      requirePositive(clients, "the number of clients");
      if (compactionInterval.isZero() || compactionInterval.isNegative()) {
        throw new IllegalArgumentException("the compaction interval must be positive");
      }
    }

    @Override
    public String name() {
      return "kubernetes";
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visitKubernetes(this);
    }
  }

  /**
   * Repeated paginated listing of all keys, each pass at the revision of its first page. One
   * operation is one page; each response includes the count of the remaining keys.
   *
   * @param limit the maximum number of keys per page
   */
  record PagedList(Concurrency concurrency, boolean serializable, int limit)
      implements BenchWorkload {
    public PagedList {
      requirePositive(limit, "limit");
    }

    @Override
    public String name() {
      return "list";
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visitPagedList(this);
    }
  }

  /**
   * Streams that watch the whole prefix while writers put keys under it. One operation is one event
   * delivered to one stream; its latency runs from sending the put to receiving the event.
   *
   * @param name the name shown in the report
   * @param watchEndpoints the endpoints on which the streams are opened, round-robin
   * @param writers the maximum number of puts in flight
   * @param rate puts per second over all writers; 0 for a closed loop
   */
  record Watch(String name, List<BenchEndpoint> watchEndpoints, int streams, int writers, int rate)
      implements BenchWorkload {
    public Watch {
      requirePositive(streams, "streams");
      requirePositive(writers, "writers");
      watchEndpoints = List.copyOf(watchEndpoints);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visitWatch(this);
    }
  }

  /**
   * One client that saturates the cluster with large puts, over one connection to each endpoint.
   * The operations, latency and errors are those of another client's background puts.
   *
   * @param puts the number of concurrent puts of the noisy client
   * @param valueBytes the size of its values
   * @param rate background puts per second
   */
  record NoisyNeighbor(int puts, int valueBytes, int rate) implements BenchWorkload {
    public NoisyNeighbor {
      requirePositive(puts, "the number of concurrent puts");
      requirePositive(valueBytes, "the value size");
      requirePositive(rate, "rate");
    }

    @Override
    public String name() {
      return "noisy-neighbor";
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visitNoisyNeighbor(this);
    }
  }

  /**
   * A {@link ClusterEvent}, such as a leadership transfer. The operations and latency are those of
   * background puts, measured until the event has finished and for at least the configured
   * duration.
   *
   * @param name the name shown in the report
   * @param rate background puts per second
   */
  record DuringEvent(String name, int rate, ClusterEvent event) implements BenchWorkload {
    public DuringEvent {
      requirePositive(rate, "rate");
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visitDuringEvent(this);
    }
  }
}
