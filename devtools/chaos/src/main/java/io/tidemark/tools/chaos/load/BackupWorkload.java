package io.tidemark.tools.chaos.load;

import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.SnapshotRequest;
import io.tidemark.api.etcdserverpb.SnapshotResponse;
import io.tidemark.backup.SnapshotFileReader;
import io.tidemark.backup.bbolt.CorruptFileException;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.Workload;
import io.tidemark.tools.harness.ReplicaStates;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/**
 * A client that downloads a backup from a random member every few seconds and verifies the file.
 */
public final class BackupWorkload extends Workload<BackupRecord> {
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration BACKUP_TIMEOUT = Duration.ofSeconds(10);

  private final List<MemberClient> members;
  private final Path file;

  /**
   * Starts the client.
   *
   * @param file the download target, overwritten by each backup
   */
  public BackupWorkload(List<MemberClient> members, Path file, long seed) {
    this.members = members;
    this.file = file;
    start("it-backup-", 1, seed, this::takeBackup);
  }

  private void takeBackup(int worker, Random random) {
    sleep(Duration.ofMillis(3_000 + random.nextInt(3_000)));
    int member = random.nextInt(members.size());
    MemberClient client = members.get(member).withTimeout(REQUEST_TIMEOUT);
    client.resetConnectBackoff();
    // A backup reflects its member's applied state, so it may lack writes that other members have
    // acknowledged.
    long floor = ReplicaStates.localRevision(client);
    long startNanos = System.nanoTime();
    long revision = 0;
    String outcome = BackupRecord.COMPLETE;
    try {
      download(client);
      revision = revisionOf(file);
    } catch (StatusRuntimeException e) {
      outcome = e.getStatus().getCode() + " " + e.getStatus().getDescription();
    } catch (CorruptFileException damaged) {
      outcome = BackupRecord.DAMAGED + ": " + damaged.getMessage();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    long endNanos = System.nanoTime();
    long ceiling = ReplicaStates.localRevision(client);
    records.add(new BackupRecord(member, floor, revision, ceiling, outcome, startNanos, endNanos));
  }

  private void download(MemberClient client) throws IOException {
    try (OutputStream out = Files.newOutputStream(file)) {
      Iterator<SnapshotResponse> chunks =
          MaintenanceGrpc.newBlockingStub(client.channel())
              .withDeadlineAfter(BACKUP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
              .snapshot(SnapshotRequest.getDefaultInstance());
      while (chunks.hasNext()) {
        chunks.next().getBlob().writeTo(out);
      }
    }
  }

  private static long revisionOf(Path file) throws IOException {
    try (SnapshotFileReader snapshot =
        SnapshotFileReader.open(file, SnapshotFileReader.HashCheck.REQUIRED)) {
      return snapshot.status().revision();
    }
  }
}
