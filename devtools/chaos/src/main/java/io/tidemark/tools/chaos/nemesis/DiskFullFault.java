package io.tidemark.tools.chaos.nemesis;

import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.TimeoutScale;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * Fills a member's disk. The member must exit and say why, the others must keep taking writes, and
 * it must start again once the space is freed.
 */
final class DiskFullFault extends MemberFault {
  private static final Duration TIMEOUT = TimeoutScale.scale(Duration.ofSeconds(30));
  private static final String STOPPED = "the disk is full";

  private boolean stopped;

  /** Requires the target's data directory to be on its own small file system. */
  DiskFullFault(ProcessCluster cluster, int target) {
    super(cluster, target, /* forcesElection= */ true);
  }

  private Path fillerFile() {
    return cluster.member(target).spec().dataDir().resolve("filler");
  }

  @Override
  public void inject() {
    byte[] block = new byte[4096];
    // Keep writing until the member has stopped, to consume any space that it frees.
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    try (OutputStream out = Files.newOutputStream(fillerFile())) {
      while (!stopped && System.nanoTime() < deadline) {
        try {
          out.write(block);
        } catch (IOException full) {
          LockSupport.parkNanos(10_000_000);
          stopped = !cluster.member(target).isAlive();
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    for (int other : cluster.allBut(target)) {
      Await.until("m" + other + " to take a write", TIMEOUT, () -> takesWrite(other));
    }
  }

  /** A NOSPACE alarm rejects a grant as it does a put, and a grant leaves the keys unchanged. */
  private boolean takesWrite(int member) {
    try {
      LeaseGrpc.LeaseBlockingStub leases = cluster.client(member).lease();
      long id = leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(2).build()).getID();
      return leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build()).hasHeader();
    } catch (StatusRuntimeException e) {
      return false;
    }
  }

  @Override
  public String evidence() {
    return stopped && cluster.member(target).recentOutput().contains(STOPPED)
        ? "stopped on a full disk, and the others took writes"
        : "";
  }

  @Override
  public void heal() {
    try {
      Files.deleteIfExists(fillerFile());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (!cluster.member(target).isAlive()) {
      super.heal();
    }
  }
}
