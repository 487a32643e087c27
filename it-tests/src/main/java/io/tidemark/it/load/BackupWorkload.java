package io.tidemark.it.load;

import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.SnapshotRequest;
import io.tidemark.api.etcdserverpb.SnapshotResponse;
import io.tidemark.it.client.MemberClient;
import io.tidemark.it.harness.ReplicaStates;
import io.tidemark.statemachine.backup.SnapshotFileReader;
import io.tidemark.statemachine.backup.bbolt.CorruptFileException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

/** One client that takes a backup through any member every few seconds, and looks into it. */
public final class BackupWorkload implements AutoCloseable {
  private static final Duration ONE_ANSWER = Duration.ofSeconds(2);
  private static final Duration ONE_BACKUP = Duration.ofSeconds(10);

  private final Queue<BackupRecord> tries = new ConcurrentLinkedQueue<>();
  private final List<MemberClient> members;
  private final Path file;
  private final WorkerPool crowd;

  /**
   * Starts it.
   *
   * @param file the newest backup, replaced by the next
   */
  public BackupWorkload(List<MemberClient> members, Path file, long seed) {
    this.members = members;
    this.file = file;
    this.crowd = new WorkerPool("it-backup-", 1, seed, this::takeOne);
    crowd.start();
  }

  private void takeOne(int who, Random random) {
    crowd.pause(Duration.ofMillis(3_000 + random.nextInt(3_000)));
    int member = random.nextInt(members.size());
    MemberClient client = members.get(member).patient(ONE_ANSWER);
    client.redial();
    // What others acknowledged needn't be in it: a backup shows what its member has applied.
    long floor = ReplicaStates.localRevision(client);
    long began = System.nanoTime();
    long revision = 0;
    String outcome = BackupRecord.WHOLE;
    try {
      download(client);
      revision = revisionOf(file);
    } catch (StatusRuntimeException refused) {
      outcome = refused.getStatus().getCode() + " " + refused.getStatus().getDescription();
    } catch (CorruptFileException damaged) {
      outcome = BackupRecord.DAMAGED + ": " + damaged.getMessage();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
    long ended = System.nanoTime();
    long ceiling = ReplicaStates.localRevision(client);
    tries.add(new BackupRecord(member, floor, revision, ceiling, outcome, began, ended));
  }

  private void download(MemberClient client) throws IOException {
    try (OutputStream out = Files.newOutputStream(file)) {
      Iterator<SnapshotResponse> pieces =
          MaintenanceGrpc.newBlockingStub(client.channel())
              .withDeadlineAfter(ONE_BACKUP.toMillis(), TimeUnit.MILLISECONDS)
              .snapshot(SnapshotRequest.getDefaultInstance());
      while (pieces.hasNext()) {
        pieces.next().getBlob().writeTo(out);
      }
    }
  }

  private static long revisionOf(Path file) throws IOException {
    try (SnapshotFileReader snapshot =
        SnapshotFileReader.open(file, SnapshotFileReader.HashCheck.REQUIRED)) {
      return snapshot.status().revision();
    }
  }

  /** Stops it and tells of all tries. */
  public List<BackupRecord> stop() {
    crowd.stop();
    return List.copyOf(tries);
  }

  @Override
  public void close() {
    crowd.close();
  }
}
