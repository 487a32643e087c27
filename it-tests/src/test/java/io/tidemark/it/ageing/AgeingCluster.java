package io.tidemark.it.ageing;

import io.grpc.StatusRuntimeException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthDisableRequest;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.it.backup.ArchiveFixture;
import io.tidemark.it.security.rpc.RpcExerciser;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Three members with the least memory, so that their caches fill soon, and with auto-compaction and
 * a continuous backup. Clients use the first two. The third has a tiny quota, and is the one that
 * is stopped.
 */
final class AgeingCluster implements AutoCloseable {
  static final List<Integer> MEMBERS = List.of(0, 1, 2);
  static final int THIRD = 2;
  static final int THIRD_QUOTA_BYTES = 1 << 20;
  static final Duration TIMEOUT = Duration.ofSeconds(60);

  final ProcessCluster processes;

  /** The index of a fourth process, which joins and leaves. */
  final int visitor;

  private final List<Long> ids;
  private volatile String rootToken = "";
  private volatile String userToken = "";

  AgeingCluster(ArchiveFixture archive) {
    processes =
        ClusterSpec.of(MEMBERS.size())
            .flags(archive.memberFlags())
            .flags("--backup-snapshot-interval=5s", "--backup-retention=10s")
            .flags("--memory-bytes=" + (256 << 20), "--snapshot-count=9999", "--unsafe-no-fsync")
            .flags("--auto-compaction-retention=2s", "--election-timeout=2000")
            .flags("--strict-reconfig-check=false", "--bcrypt-cost=4", "--auth-token-ttl=3600")
            .start(AgeingCluster::adjust);
    visitor = processes.allocateMember();
    ids =
        MEMBERS.stream()
            .map(member -> root(member).status().orThrow().getHeader().getMemberId())
            .toList();
    RpcExerciser.setUp(processes.client(0).channel());
  }

  /** With a heap of a fixed size, what the resident memory gains is native memory. */
  private static MemberSpec adjust(MemberSpec spec) {
    String flags = MemberProcess.JVM_FLAGS + " -Xms96m -Xmx96m -XX:+AlwaysPreTouch";
    MemberSpec fixed = spec.withEnvironment(Map.of("TIDEMARK_JVM_FLAGS", flags));
    return spec.name().equals("m" + THIRD)
        ? fixed.withFlags("--quota-backend-bytes=" + THIRD_QUOTA_BYTES)
        : fixed;
  }

  void setAuthEnabled(boolean enabled) {
    if (enabled) {
      var unused = root(0).auth().authEnable(AuthEnableRequest.getDefaultInstance());
      rootToken = RpcExerciser.login(processes.client(0).channel(), "root");
      userToken = RpcExerciser.login(processes.client(0).channel(), RpcExerciser.ORDINARY_USER);
    } else {
      var unused = root(0).auth().authDisable(AuthDisableRequest.getDefaultInstance());
    }
  }

  String rootToken() {
    return rootToken;
  }

  String userToken() {
    return userToken;
  }

  MemberClient root(int member) {
    return processes.client(member).withTimeout(TIMEOUT).withToken(rootToken);
  }

  /** Returns in turn a client of root and of the ordinary user, on the first and second member. */
  MemberClient client(long number) {
    return root((int) (number / 2 % 2)).withToken(number % 2 == 0 ? rootToken : userToken);
  }

  long id(int member) {
    return ids.get(member);
  }

  /** Writes a key, and compacts all earlier history. */
  void compact() {
    long revision = root(0).put("k", "v").orThrow().getHeader().getRevision();
    try {
      var unused =
          KVGrpc.newBlockingStub(root(0).interceptedChannel())
              .compact(
                  CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
    } catch (StatusRuntimeException e) {
      if (!EtcdError.COMPACTED.message().equals(e.getStatus().getDescription())) {
        throw e;
      }
    }
  }

  @Override
  public void close() {
    processes.close();
  }
}
