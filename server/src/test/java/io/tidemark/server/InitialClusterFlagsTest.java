package io.tidemark.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.MemberAddRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.types.MemberIds;
import io.tidemark.member.bootstrap.ClusterBootstrap;
import io.tidemark.server.testing.SingleMemberCluster;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Tests that the {@code --initial-*} flags apply only to the first start, and that a join is
 * retried.
 */
@Timeout(180)
@Tag("slow")
final class InitialClusterFlagsTest {
  private static final String PEER_URLS_IGNORED = "--initial-advertise-peer-urls differs";
  private static final String CLUSTER_IGNORED = "--initial-cluster, --initial-cluster-state or";

  @TempDir Path data;

  private final Logger logger = (Logger) LoggerFactory.getLogger(ClusterBootstrap.class);
  private final BlockingQueue<String> warnings = new LinkedBlockingQueue<>();
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          if (event.getLevel() == ch.qos.logback.classic.Level.WARN) {
            warnings.add(event.getFormattedMessage() + " " + event.getKeyValuePairs());
          }
        }
      };

  @BeforeEach
  void captureWarnings() {
    appender.start();
    logger.addAppender(appender);
  }

  @AfterEach
  void detach() {
    logger.detachAppender(appender);
  }

  @Test
  void theDataDirectoryWinsOverEveryInitialFlag() throws Exception {
    MemberConfig first = SingleMemberCluster.config(data, List.of());
    ResponseHeader before = putThrough(first);
    putThrough(first);
    assertWarnings();

    // Restart with a new peer port, a different token, and a malformed --initial-cluster that omits
    // this member.
    ResponseHeader after =
        putThrough(
            SingleMemberCluster.config(
                data,
                List.of(),
                "--initial-cluster-token=other",
                "--initial-cluster=a=https://127.0.0.1:1,b=https://127.0.0.1:1,c="));
    assertEquals(before.getClusterId(), after.getClusterId());
    assertEquals(before.getMemberId(), after.getMemberId());
    assertEquals(4, after.getRevision());
    assertWarnings(PEER_URLS_IGNORED, CLUSTER_IGNORED);
  }

  @Test
  void aJoinIsRetriedAndTheMemberRestartsWithOnlyItselfListed() throws Exception {
    MemberConfig first = SingleMemberCluster.config(data.resolve("first"), List.of());
    Path directory = data.resolve("second");
    MemberConfig second =
        SingleMemberCluster.joiningConfig("second", directory, "lone=" + peerUrl(first));
    long id;
    try (SingleMemberCluster leader = SingleMemberCluster.start(first)) {
      MemberAddRequest add = MemberAddRequest.newBuilder().addPeerURLs(peerUrl(second)).build();
      id = ClusterGrpc.newBlockingStub(leader.channel).memberAdd(add).getMember().getID();
    }

    FutureTask<ResponseHeader> joined =
        new FutureTask<>(() -> {
          try {
            return putThrough(second);
          } finally {
            warnings.add("the joining member has stopped");
          }
        });
    new Thread(joined, "joining").start();
    String failure = warnings.take();
    assertTrue(failure.startsWith("failed to get cluster response; retrying"), failure);
    assertTrue(failure.contains(peerUrl(first)) && failure.contains("Connection refused"), failure);

    try (Member leader = Member.start(first)) {
      leader.ready().get();
      assertEquals(id, joined.get().getMemberId());
      warnings.clear();

      // What `kubeadm upgrade` writes: only this member, and no --initial-cluster-state.
      ResponseHeader after =
          putThrough(
              SingleMemberCluster.config(
                  directory,
                  List.of(),
                  "--name=second",
                  "--listen-peer-urls=" + peerUrl(second),
                  "--initial-advertise-peer-urls=" + peerUrl(second),
                  "--initial-cluster=second=" + peerUrl(second)));
      assertEquals(id, after.getMemberId());
      assertEquals(joined.get().getClusterId(), after.getClusterId());
      assertEquals(3, after.getRevision());
      assertWarnings(CLUSTER_IGNORED);
    }
  }

  @Test
  void peerUrlsAreComparedAfterNameResolution() throws Exception {
    String firstAddress = peerUrl(SingleMemberCluster.config(data, List.of()));
    String firstName = firstAddress.replace("127.0.0.1", "localhost");
    MemberConfig first =
        SingleMemberCluster.config(
            "first",
            firstAddress,
            data.resolve("first"),
            List.of(),
            "--initial-cluster=first=" + firstName);
    // The ID is derived from the --initial-cluster entry, because the other initial members see
    // only that.
    assertEquals(
        MemberIds.memberId(List.of(URI.create(firstName)), "etcd-cluster", OptionalLong.empty()),
        putThrough(first).getMemberId());

    MemberConfig second =
        SingleMemberCluster.joiningConfig(
            "second", data.resolve("second"), "first=" + firstAddress);
    try (SingleMemberCluster leader = SingleMemberCluster.start(first)) {
      assertWarnings();
      String secondName = peerUrl(second).replace("127.0.0.1", "localhost");
      MemberAddRequest add = MemberAddRequest.newBuilder().addPeerURLs(secondName).build();
      long id = ClusterGrpc.newBlockingStub(leader.channel).memberAdd(add).getMember().getID();
      assertEquals(id, putThrough(second).getMemberId());
    }
  }

  @Test
  void joinWithNoOtherMemberListedFailsImmediately() throws Exception {
    MemberConfig alone =
        SingleMemberCluster.config(data, List.of(), "--initial-cluster-state=existing");
    IOException failure = assertThrows(IOException.class, () -> Member.start(alone).close());
    assertTrue(
        String.valueOf(failure.getMessage()).endsWith("--initial-cluster lists no other member"),
        failure::getMessage);
  }

  private void assertWarnings(String... prefixes) throws InterruptedException {
    assertEquals(prefixes.length, warnings.size(), warnings::toString);
    for (String prefix : prefixes) {
      String warning = warnings.take();
      assertTrue(warning.startsWith(prefix), warning);
    }
  }

  private static String peerUrl(MemberConfig config) {
    return config.urls().advertisePeer().get(0).toString();
  }

  /** Starts a member, writes through it and stops it. */
  private static ResponseHeader putThrough(MemberConfig config) throws Exception {
    try (SingleMemberCluster member = SingleMemberCluster.start(config)) {
      PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
      return KVGrpc.newBlockingStub(member.channel).put(put).getHeader();
    }
  }
}
