package io.tidemark.ctl.bench.workload;

import io.tidemark.ctl.bench.client.BenchEndpoint;
import java.time.Duration;
import java.util.List;

/** What to do to the servers. */
public sealed interface BenchWorkload {
  /** The name of the subcommand. */
  String name();

  <R> R accept(Visitor<R> visitor);

  /** One method per kind of load. */
  interface Visitor<R> {
    R visitPut(Put put);

    R visitRange(Range range);

    R visitTxn(Txn txn);

    R visitMixed(Mixed mixed);

    R visitPagedList(PagedList pagedList);

    R visitWatch(Watch watch);

    R visitLeaseKeepAlive(LeaseKeepAlive keepAlive);

    R visitLeaseChurn(LeaseChurn churn);

    R visitLeaseExpire(LeaseExpire expire);

    R visitBackup(Backup backup);

    R visitDuringEvent(DuringEvent duringEvent);

    R visitWatchIdle(WatchIdle idle);

    R visitWatchMove(WatchMove move);

    R visitWatchStall(WatchStall stall);

    R visitWatchBehind(WatchBehind behind);
  }

  private static void requirePositive(int count, String what) {
    if (count < 1) {
      throw new IllegalArgumentException("at least one of: " + what);
    }
  }

  /**
   * Who calls, and how often.
   *
   * @param clients most operations at once
   * @param rate operations a second of all together; 0 for a closed loop per caller
   */
  record Concurrency(int clients, int rate) {
    public Concurrency {
      requirePositive(clients, "callers");
      if (rate < 0) {
        throw new IllegalArgumentException("a rate below zero");
      }
    }

    /** A closed loop for each. */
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
   * Reads from random keys on.
   *
   * @param limit most keys per read; 0 reads the single key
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
   * Read-modify-write: a read, then a transaction guarded by the revision that was read. Both calls
   * together are one operation; a guard that fails is counted as a conflict.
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
   * Reads of random keys, and puts.
   *
   * @param readPercent how many of a hundred are reads
   */
  record Mixed(Concurrency concurrency, boolean serializable, int readPercent)
      implements BenchWorkload {
    public Mixed {
      if (readPercent < 0 || readPercent > 100) {
        throw new IllegalArgumentException("reads are 0 to 100 in a hundred");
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
   * All keys page by page, over and over, each walk at the revision of its first page. An operation
   * is a page; each carries the number of all keys behind it.
   *
   * @param limit most keys per page
   */
  record PagedList(Concurrency concurrency, boolean serializable, int limit)
      implements BenchWorkload {
    public PagedList {
      requirePositive(limit, "keys a page");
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
   * Streams that watch the whole prefix, and writers that put under it. An operation is one event
   * delivered to one stream; its latency runs from the put's call to the event's arrival.
   *
   * @param name name of the report
   * @param watchEndpoints endpoints that the streams are opened on, in turn
   * @param writers most puts under way at once
   * @param rate puts a second in all; 0 for a closed loop per writer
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
   * Leases with a key each that are kept alive. An operation is a renewal; the answer that a lease
   * is gone is an error.
   *
   * @param interval between two renewals of a lease; zero for as many as the server answers
   */
  record LeaseKeepAlive(int leases, int streams, long ttlSeconds, Duration interval)
      implements BenchWorkload {
    public LeaseKeepAlive {
      requirePositive(streams, "streams");
      if (leases < streams) {
        throw new IllegalArgumentException("every stream needs a lease");
      }
    }

    @Override
    public String name() {
      return "lease-keepalive";
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visitLeaseKeepAlive(this);
    }
  }

  /**
   * A lease granted, a key put under it, the lease revoked: one operation, a closed loop a caller.
   */
  record LeaseChurn(int clients) implements BenchWorkload {
    public LeaseChurn {
      requirePositive(clients, "callers");
    }

    @Override
    public String name() {
      return "lease-churn";
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visitLeaseChurn(this);
    }
  }

  /**
   * Leases with a key each that end together, while there are puts. An operation is a lease that
   * ended; the latencies are those of the puts.
   *
   * @param rate puts a second
   */
  record LeaseExpire(int leases, long ttlSeconds, int rate) implements BenchWorkload {
    public LeaseExpire {
      requirePositive(leases, "leases");
      requirePositive(rate, "puts a second");
    }

    @Override
    public String name() {
      return "lease-expire";
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visitLeaseExpire(this);
    }
  }

  /**
   * Backups one after another, while there are puts. An operation is a put, and so are the
   * latencies.
   *
   * @param rate puts a second
   */
  record Backup(int rate) implements BenchWorkload {
    public Backup {
      requirePositive(rate, "puts a second");
    }

    @Override
    public String name() {
      return "backup";
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visitBackup(this);
    }
  }

  /**
   * Something that befalls the cluster, while there are puts. An operation is a put, and so are the
   * latencies; they are measured for as long as it takes, and no shorter than asked for.
   *
   * @param name name of the report
   * @param rate puts a second
   */
  record DuringEvent(String name, int rate, ClusterEvent event) implements BenchWorkload {
    public DuringEvent {
      requirePositive(rate, "puts a second");
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visitDuringEvent(this);
    }
  }

  /**
   * Watchers of keys that nobody writes, beside puts. An operation is a put, and so are the
   * latencies.
   *
   * @param rate puts a second
   */
  record WatchIdle(int watchers, int streams, int rate) implements BenchWorkload {
    public WatchIdle {
      requirePositive(watchers, "watchers");
      requirePositive(streams, "streams");
      requirePositive(rate, "puts a second");
    }

    @Override
    public String name() {
      return "watch-idle";
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visitWatchIdle(this);
    }
  }

  /**
   * Watchers of keys that nobody writes, whose connections all break at once and which are opened
   * again on other members, beside puts. An operation is a watcher that is there again; the
   * latencies are those of the puts meanwhile.
   *
   * @param destinations where they are opened again
   * @param rate puts a second
   */
  record WatchMove(List<BenchEndpoint> destinations, int watchers, int streams, int rate)
      implements BenchWorkload {
    public WatchMove {
      requirePositive(destinations.size(), "endpoints to move to");
      requirePositive(watchers, "watchers");
      requirePositive(streams, "streams");
      requirePositive(rate, "puts a second");
      destinations = List.copyOf(destinations);
    }

    @Override
    public String name() {
      return "watch-move";
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visitWatchMove(this);
    }
  }

  /**
   * Streams that watch all puts, read none of them for a while and then all. An operation is an
   * event that a stream gets after that; the latencies are those of the puts meanwhile.
   *
   * @param rate puts a second
   */
  record WatchStall(int streams, int rate) implements BenchWorkload {
    public WatchStall {
      requirePositive(streams, "streams");
      requirePositive(rate, "puts a second");
    }

    @Override
    public String name() {
      return "watch-stall";
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visitWatchStall(this);
    }
  }

  /**
   * A watcher that begins many revisions ago, again and again, beside puts. An operation is a
   * revision that it passed; the latencies are those of the puts.
   *
   * @param revisions how far behind it begins, each a put of its own
   * @param matchingOneIn it watches one in so many of them; 1 for all
   * @param rate puts a second
   */
  record WatchBehind(int revisions, int matchingOneIn, int rate) implements BenchWorkload {
    public WatchBehind {
      requirePositive(revisions, "revisions");
      requirePositive(matchingOneIn, "revisions from match to match");
      requirePositive(rate, "puts a second");
    }

    @Override
    public String name() {
      return "watch-behind";
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visitWatchBehind(this);
    }
  }
}
