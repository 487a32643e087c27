package io.tidemark.it.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.it.client.MemberClient;
import io.tidemark.it.harness.ClusterSpec;
import io.tidemark.it.harness.ProcessCluster;
import io.tidemark.it.process.MemberSpec;
import io.tidemark.it.support.ClustersExtension;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** {@code --max-request-bytes} limits client requests, not what is replicated or read back. */
@Tag("kv")
class MaxRequestBytesIT {
  private static final int FLAG_MAX = 16 << 20;

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @Test
  void membersWithTheDefaultLimitReplicateAndReplayTheLargestRequest() {
    String raised = "--max-request-bytes=" + FLAG_MAX;
    ProcessCluster cluster =
        clusters.closing(
            ClusterSpec.of(2)
                .start(spec -> spec.name().equals("m0") ? spec.withFlags(raised) : spec));
    ByteString value = ByteString.copyFrom(new byte[FLAG_MAX - 100]);
    PutRequest put =
        PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).setValue(value).build();
    long revision = cluster.client(0).put(put).answer().getHeader().getRevision();

    restartWithTheDefaultLimit(cluster);
    for (MemberClient client : cluster.clients()) {
      var stored = client.get("k").answer().getKvs(0);
      assertEquals(revision, stored.getModRevision());
      assertEquals(value.size(), stored.getValue().size());
    }
  }

  private static void restartWithTheDefaultLimit(ProcessCluster cluster) {
    cluster.kill(0);
    MemberSpec spec = cluster.member(0).spec();
    cluster.member(0).respec(spec.among(spec.initialCluster(), List.of()));
    cluster.restart(0);
    cluster.awaitLeader();
  }
}
