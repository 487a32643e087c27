package io.tidemark.raftcore.ratis.handler;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.junit.jupiter.api.Test;

class AppendEntriesHandlerTest {
  private static final long PROBE_ID = 3;
  private static final AppendEntriesRequestProto PROBE =
      AppendEntriesRequestProto.newBuilder()
          .setServerRequest(RaftRpcRequestProto.newBuilder().setCallId(PROBE_ID))
          .setPreviousLog(TermIndexProto.newBuilder().setIndex(10))
          .build();

  private long flushIndex = 9;

  private long ackedIndex(long callId, AppendResult result, long match) {
    AppendEntriesReplyProto reply =
        AppendEntriesReplyProto.newBuilder()
            .setServerReply(RaftRpcReplyProto.newBuilder().setCallId(callId))
            .setResult(result)
            .setMatchIndex(match)
            .build();
    return AppendEntriesHandler.withDurableMatchIndex(reply, PROBE, flushIndex).getMatchIndex();
  }

  @Test
  void neverAcknowledgesEntriesBeforeFsync() {
    assertEquals(8, ackedIndex(1, AppendResult.SUCCESS, 8));
    assertEquals(9, ackedIndex(1, AppendResult.SUCCESS, 12));
    assertEquals(9, ackedIndex(PROBE_ID, AppendResult.SUCCESS, -1));
  }

  @Test
  void heartbeatAcknowledgesOnlyItsPreviousEntry() {
    flushIndex = 20;
    assertEquals(10, ackedIndex(PROBE_ID, AppendResult.SUCCESS, -1));
    assertEquals(-1, ackedIndex(PROBE_ID - 1, AppendResult.SUCCESS, -1));
    assertEquals(-1, ackedIndex(PROBE_ID, AppendResult.INCONSISTENCY, -1));
    assertEquals(-1, ackedIndex(PROBE_ID, AppendResult.NOT_LEADER, -1));
  }
}
