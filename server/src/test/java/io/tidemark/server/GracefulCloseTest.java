package io.tidemark.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.raftcore.failpoint.Failpoint;
import io.tidemark.server.testing.SingleMemberCluster;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a closing member completes the requests that it has accepted. */
@Timeout(60)
final class GracefulCloseTest {
  @Test
  void acceptedWriteSucceeds(@TempDir Path data) throws Exception {
    try (SingleMemberCluster server = SingleMemberCluster.start(data)) {
      PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
      var unused = KVGrpc.newBlockingStub(server.channel).put(put);
      var unknown = Failpoint.setAll("raftBeforeLeaderAppend=1*sleep(150)");
      var response = KVGrpc.newFutureStub(server.channel).put(put);
      while (!response.isDone() && server.member.raft().proposerStats().commands() == 0) {
        Thread.onSpinWait();
      }

      server.member.close();

      assertEquals(3, response.get(30, TimeUnit.SECONDS).getHeader().getRevision());
    }
  }
}
