package io.tidemark.tools.chaos.nemesis;

import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.tidemark.api.etcdserverpb.AlarmResponse;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.MemberProcess;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Fills a member's disk, which must make the member exit. The member may raise the NOSPACE alarm
 * first, which is disarmed once it has exited. Healing frees the space and restarts the member.
 */
final class DiskFullFault extends MemberFault {
  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(30);

  private int exitCode = -1;

  /** Requires the target's data directory to be on its own small file system. */
  DiskFullFault(ProcessCluster cluster, int target) {
    super(cluster, target, /* forcesElection= */ true);
  }

  private Path fillerFile() {
    return cluster.member(target).spec().dataDir().resolve("filler");
  }

  @Override
  public void inject() {
    MemberProcess process = cluster.member(target);
    byte[] block = new byte[4096];
    // Keep writing until the member exits, to consume any space that it frees.
    long deadline = System.nanoTime() + EXIT_TIMEOUT.toNanos();
    try (OutputStream out = Files.newOutputStream(fillerFile())) {
      while (process.isAlive() && System.nanoTime() < deadline) {
        try {
          out.write(block);
        } catch (IOException full) {
          LockSupport.parkNanos(1_000_000);
        }
      }
    } catch (IOException e) {
      if (process.isAlive()) {
        throw new UncheckedIOException(e);
      }
    }
    exitCode = process.awaitExit(Duration.ofSeconds(1));
    disarmAlarm();
  }

  /** Lets the remaining members accept writes again. */
  private void disarmAlarm() {
    MemberClient survivor = cluster.client(cluster.otherThan(target));
    AlarmRequest list = AlarmRequest.newBuilder().setAlarm(AlarmType.NOSPACE).build();
    Await.until(
        "the NOSPACE alarm to be disarmed",
        EXIT_TIMEOUT,
        () -> {
          CallResult<AlarmResponse> listed = survivor.alarm(list);
          if (!listed.isSuccess()) {
            return false;
          }
          List<AlarmMember> alarms = listed.orThrow().getAlarmsList();
          for (AlarmMember alarm : alarms) {
            survivor.alarm(
                list.toBuilder()
                    .setAction(AlarmAction.DEACTIVATE)
                    .setMemberID(alarm.getMemberID())
                    .build());
          }
          return alarms.isEmpty();
        });
  }

  @Override
  public String evidence() {
    String output = cluster.member(target).recentOutput();
    return exitCode == 1
            && output.contains("the disk is full: free up space and restart the member")
        ? "exited with a disk-full error"
        : "";
  }

  @Override
  public void heal() {
    try {
      Files.deleteIfExists(fillerFile());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    cluster.member(target).start();
  }
}
