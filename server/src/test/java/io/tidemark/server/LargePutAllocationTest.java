package io.tidemark.server;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.server.testing.SingleMemberCluster;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Limits the copies of a large value on the heap, from the socket to the stores of two members. */
@Timeout(120)
@Tag("slow")
final class LargePutAllocationTest {
  private static final int VALUE_BYTES = 1_000_000;
  private static final int WRITES = 10;
  private static final PutRequest PUT =
      PutRequest.newBuilder()
          .setKey(ByteString.copyFromUtf8("k"))
          .setValue(ByteString.copyFrom(new byte[VALUE_BYTES]))
          .build();

  @Test
  void aValueIsCopiedOnArrivalPerMessageAndIntoItsEntry(@TempDir Path data) throws Exception {
    List<MemberConfig> configs = SingleMemberCluster.twoMemberConfigs(data);
    try (SingleMemberCluster a = SingleMemberCluster.launch(configs.get(0));
        SingleMemberCluster b = SingleMemberCluster.launch(configs.get(1))) {
      for (SingleMemberCluster server : List.of(a, b)) {
        server.member.ready().get();
        // The upload, the request, the entry, the forwarded entry if any, and the follower's entry.
        int copies = server.member.isLeader() ? 4 : 5;
        KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(server.channel);
        // The least of several writes omits what is allocated only once, or in the background.
        long least = Long.MAX_VALUE;
        for (int n = 0; n < WRITES; n++) {
          long before = allocatedBytes();
          kv.put(PUT);
          a.member.raft().reads().readBarrier().get();
          b.member.raft().reads().readBarrier().get();
          least = Math.min(least, allocatedBytes() - before);
        }

        // Frames that span two reads take up to half of another copy.
        assertTrue(least < (copies + 1L) * VALUE_BYTES, least + " bytes for " + copies + " copies");
      }
    }
  }

  private static long allocatedBytes() {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    return LongStream.of(threads.getThreadAllocatedBytes(threads.getAllThreadIds())).sum();
  }
}
