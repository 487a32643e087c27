package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests that a write never waits for the round trip of another entry: while the leader receives no
 * acknowledgement, each new write still reaches the followers' logs.
 */
@Tag("chaos")
@SuppressWarnings("NullAway.Init")
class PipeliningIT {
  private static final int WRITES = 80;
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  private static ProcessCluster cluster;
  private static int leader;
  private static List<Integer> followers;

  @BeforeAll
  static void start() {
    cluster = CLUSTERS.start(ClusterSpec.of(3).withPeerProxies().flags("--election-timeout=10000"));
    leader = cluster.awaitLeader();
    followers = List.copyOf(cluster.allBut(leader));
  }

  @Test
  void writesThroughTheLeader() throws Exception {
    write(leader, followers, () -> cluster.links().dropIncoming(leader));
  }

  /** The one follower can only send to the leader, and the other can only receive from it. */
  @Test
  void writesThroughAFollower() throws Exception {
    write(
        followers.get(0),
        List.of(followers.get(1)),
        () -> {
          cluster.links().cutOneWay(leader, followers.get(0));
          cluster.links().cutOneWay(followers.get(1), leader);
        });
  }

  private static void write(int through, List<Integer> receivers, Runnable holdAcknowledgements)
      throws Exception {
    // Three entries, so that the leader has seen each follower acknowledge one.
    long revision = 0;
    for (int member : cluster.all()) {
      revision = cluster.client(member).put("k", "v").orThrow().getHeader().getRevision();
    }
    holdAcknowledgements.run();

    KVGrpc.KVFutureStub kv = KVGrpc.newFutureStub(cluster.client(through).channel());
    List<Future<PutResponse>> puts = new ArrayList<>();
    for (int n = 0; n < WRITES; n++) {
      String key = "/through-" + through + "/" + n + "/";
      puts.add(kv.put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build()));
      for (int receiver : receivers) {
        Await.until(key + " in the log of m" + receiver, TIMEOUT, () -> logHas(receiver, key));
      }
    }
    assertEquals(0, puts.stream().filter(Future::isDone).count());

    cluster.links().heal();
    for (Future<PutResponse> put : puts) {
      assertEquals(++revision, put.get().getHeader().getRevision());
    }
  }

  private static boolean logHas(int member, String key) {
    try (Stream<Path> files = Files.walk(cluster.member(member).spec().dataDir())) {
      Path segment =
          files
              .filter(file -> file.getFileName().toString().startsWith("log_inprogress_"))
              .findAny()
              .orElseThrow();
      return Files.readString(segment, StandardCharsets.ISO_8859_1).contains(key);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
