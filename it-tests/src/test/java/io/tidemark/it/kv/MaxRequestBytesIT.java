package io.tidemark.it.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.MemberSpec;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests that {@code --max-request-bytes} limits only client requests, not replication or log
 * replay.
 */
@Tag("kv")
class MaxRequestBytesIT {
  private static final int MAX_FLAG_VALUE = 16 << 20;

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  @Test
  void membersWithTheDefaultLimitReplicateAndReplayTheLargestRequest() {
    String raised = "--max-request-bytes=" + MAX_FLAG_VALUE;
    Map<String, String> heap = Map.of("TIDEMARK_JVM_FLAGS", "-Xmx2g");
    ProcessCluster cluster =
        clustersExtension.register(
            ClusterSpec.of(2)
                .start(spec ->
                    spec.name().equals("m0")
                        ? spec.withFlags(raised)
                        : spec.withEnvironment(heap)));
    ByteString value = ByteString.copyFrom(new byte[MAX_FLAG_VALUE - 100]);
    PutRequest put =
        PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).setValue(value).build();
    long revision = cluster.client(0).put(put).orThrow().getHeader().getRevision();

    restartWithTheDefaultLimit(cluster);
    for (MemberClient client : cluster.clients()) {
      var stored = client.get("k").orThrow().getKvs(0);
      assertEquals(revision, stored.getModRevision());
      assertEquals(value.size(), stored.getValue().size());
    }
  }

  private static void restartWithTheDefaultLimit(ProcessCluster cluster) {
    cluster.kill(0);
    MemberSpec spec = cluster.member(0).spec();
    cluster.member(0).setSpec(spec.withInitialCluster(spec.initialCluster(), List.of()));
    cluster.restart(0);
    cluster.awaitLeader();
  }
}
