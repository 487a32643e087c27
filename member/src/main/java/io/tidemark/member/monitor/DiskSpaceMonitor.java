package io.tidemark.member.monitor;

import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.propose.Proposals;
import io.tidemark.member.store.LocalReplica;
import io.tidemark.statemachine.command.Command;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the NOSPACE alarm when the file system of the data directory or of {@code --wal-dir} has
 * less free space than its reserve. The reserve is left for deletions, compactions and the alarm
 * itself. Every member checks its own disks, because it stores the writes of all members. A read
 * replica only logs a warning, because it must never stop the writes of the cluster.
 *
 * <p>Old snapshots hold hard links to files that the store has deleted, and with writes stopped no
 * new snapshot would replace them. While space is low, the monitor therefore requests snapshots and
 * proposes an entry, since only an applied entry starts one. The requests begin at twice the
 * reserve.
 *
 * <p>{@link #tick} is confined to one thread, and blocks on the file system.
 */
public final class DiskSpaceMonitor {
  /** How soon {@link #tick} follows an applied entry, so that writes cannot outrun the reserve. */
  public static final Duration WRITE_DELAY = Duration.ofMillis(100);

  /** The interval between the other calls, which notice what other processes have written. */
  public static final Duration INTERVAL = Duration.ofSeconds(1);

  private static final Logger LOG = LoggerFactory.getLogger(DiskSpaceMonitor.class);
  private static final Duration SNAPSHOT_INTERVAL = Duration.ofSeconds(10);

  // The base reserve is the size of the store, within these bounds. The upper one covers the Raft
  // log at its largest and the output of a RocksDB compaction. The lower one lets a small store run
  // on a nearly full disk, as in a test.
  private static final long MIN_BASE_RESERVE_BYTES = 256L << 20;
  private static final long MAX_BASE_RESERVE_BYTES = 1L << 30;

  /** The compactions of a larger store need more: its size divided by this. */
  private static final int STORE_RESERVE_DIVISOR = 10;

  /** The reserve is at most the size of the file system divided by this. */
  private static final int MAX_RESERVE_DIVISOR = 4;

  private final RaftMemberConfig config;
  private final LocalReplica replica;
  private final Proposals proposals;
  private final Runnable requestSnapshot;
  private final BooleanSupplier readReplica;
  private final AlarmMember alarm;
  private CompletableFuture<?> proposal = CompletableFuture.completedFuture(null);
  private long lastSnapshotNanos = System.nanoTime();
  private volatile boolean low;

  public DiskSpaceMonitor(
      RaftMemberConfig config,
      LocalReplica replica,
      Proposals proposals,
      Runnable requestSnapshot,
      BooleanSupplier readReplica) {
    this.config = config;
    this.replica = replica;
    this.proposals = proposals;
    this.requestSnapshot = requestSnapshot;
    this.readReplica = readReplica;
    this.alarm =
        AlarmMember.newBuilder().setMemberID(config.memberId()).setAlarm(AlarmType.NOSPACE).build();
  }

  /** Returns whether space was low at the last check. Thread-safe; does not block. */
  public boolean isLow() {
    return low;
  }

  /** Checks the free space. */
  public void tick() {
    Path wal = config.wal().directory();
    long storeBytes = replica.logicalBytes();
    long baseReserve =
        Math.min(Math.max(storeBytes, MIN_BASE_RESERVE_BYTES), MAX_BASE_RESERVE_BYTES);
    low =
        check(
                config.dataDirectory(),
                baseReserve + storeBytes / STORE_RESERVE_DIVISOR,
                replica.store().unflushedBytes())
            || (wal != null && check(wal, baseReserve, 0));
  }

  private boolean check(Path directory, long wantedReserve, long unflushedBytes) {
    // Read the alarm first: an operator frees space before disarming it, so the opposite order
    // could combine the old free space with the new alarm state, and raise it again.
    boolean idle = proposal.isDone();
    boolean raised = replica.alarms().all().contains(alarm);
    long available = directory.toFile().getUsableSpace();
    long total = directory.toFile().getTotalSpace();
    long reserve = Math.min(wantedReserve, total / MAX_RESERVE_DIVISOR) + unflushedBytes;
    // The total is 0 if the file system does not report its size.
    if (total == 0 || available >= 2 * reserve) {
      return false;
    }
    long now = System.nanoTime();
    boolean belowReserve = available < reserve;
    boolean raise = belowReserve && !raised && !readReplica.getAsBoolean();
    if (!idle || (!raise && now - lastSnapshotNanos < SNAPSHOT_INTERVAL.toNanos())) {
      return belowReserve;
    }
    if (belowReserve) {
      warn(directory, available, reserve);
    }
    // Even above the reserve, snapshots may link to files that RocksDB has rewritten.
    lastSnapshotNanos = now;
    requestSnapshot.run();
    if (raise) {
      proposal = proposals.propose(new Command.RaiseAlarm(alarm));
    } else if (raised) {
      // This entry changes nothing. Raising the alarm again could undo an operator's disarm.
      proposal = proposals.propose(new Command.Alarm(AlarmRequest.getDefaultInstance()));
    }
    return belowReserve;
  }

  private void warn(Path directory, long available, long reserve) {
    LOG.atWarn()
        .addKeyValue("path", directory)
        .addKeyValue("available-bytes", available)
        .addKeyValue("reserve-bytes", reserve)
        .log(
            readReplica.getAsBoolean()
                ? "file system is almost full; this read replica stops when it is full."
                    + " Free up space"
                : "file system is almost full; raising alarm. Free up space, or delete keys,"
                    + " compact and defragment, and then run `alarm disarm`");
  }
}
