package io.tidemark.tools.chaos.nemesis;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.DataDirInspector;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Forces a snapshot install. Kills or isolates a member and writes large values until the other
 * members have purged their Raft logs past its last entry, so that it can catch up only from a
 * snapshot.
 */
final class SnapshotInstallFault extends MemberFault {
  /**
   * The key prefix of the large values that are written to make the members purge their Raft logs.
   */
  private static final String PREFIX = "bulk/";

  private static final int WRITERS = 4;
  private static final int KEYS = 8;
  private static final ByteString VALUE = ByteString.copyFrom(new byte[16 << 10]);
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  /** How many entries beyond the target's last index the other members must have purged. */
  private static final int MARGIN_ENTRIES = 20;

  private static final String INSTALLS = "tidemark_snapshot_installs_total";

  private final boolean kill;
  private long installsBefore;
  private long firstLogIndex;

  SnapshotInstallFault(ProcessCluster cluster, int target, boolean kill) {
    super(cluster, target, /* forcesElection= */ false);
    this.kill = kill;
  }

  @Override
  public void inject() {
    if (!kill) {
      cluster.links().isolate(target);
      installsBefore = cluster.metrics(target).get(INSTALLS);
    }
    long lastIndex = cluster.client(target).status().orThrow().getRaftIndex();
    if (kill) {
      cluster.kill(target);
    }
    cluster.awaitLeader(cluster.allBut(target));
    List<Integer> others = List.copyOf(cluster.allBut(target));
    List<Thread> writers = new ArrayList<>();
    for (int i = 0; i < WRITERS; i++) {
      MemberClient client = cluster.client(others.get(i % others.size()));
      String name = PREFIX + i + "/";
      Thread writer = new Thread(() -> write(client, name), "it-bulk-" + i);
      writer.setDaemon(true);
      writer.start();
      writers.add(writer);
    }
    try {
      for (int other : others) {
        Await.until(
            "the Raft log of m" + other + " to be purged past index " + lastIndex,
            TIMEOUT,
            () -> {
              // Save the index for evidence(): reading it again could return 0 if a segment is
              // deleted during the scan.
              firstLogIndex = DataDirInspector.of(cluster, other).firstLogIndex();
              return firstLogIndex > lastIndex + MARGIN_ENTRIES;
            });
      }
    } finally {
      writers.forEach(Thread::interrupt);
    }
  }

  private static void write(MemberClient client, String name) {
    MemberClient shortTimeoutClient = client.withTimeout(Duration.ofSeconds(2));
    for (int n = 0; !Thread.currentThread().isInterrupted(); n++) {
      ByteString key = ByteString.copyFromUtf8(name + n % KEYS);
      var unused =
          shortTimeoutClient.put(PutRequest.newBuilder().setKey(key).setValue(VALUE).build());
    }
  }

  @Override
  public String evidence() {
    return firstLogIndex > 0 ? "the other members' logs start at index " + firstLogIndex : "";
  }

  @Override
  public void heal() {
    if (kill) {
      super.heal();
    } else {
      // The entries that the links hold back could let the member catch up without a snapshot.
      cluster.allBut(target).forEach(other -> cluster.links().refuseConnections(other, target));
      cluster.links().heal();
    }
  }

  @Override
  public String evidenceAfterRecovery(String evidence) {
    long installs = cluster.metrics(target).get(INSTALLS) - installsBefore;
    return installs == 0 ? "" : evidence + ", snapshots installed: " + installs;
  }
}
