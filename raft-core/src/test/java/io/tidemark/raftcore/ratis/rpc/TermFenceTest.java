package io.tidemark.raftcore.ratis.rpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.apache.ratis.conf.RaftProperties;
import org.junit.jupiter.api.Test;

/** {@code DelayedAppendEntriesTest} tests the fence itself. */
class TermFenceTest {
  @Test
  void rejectsTheAsynchronousAppendsThatRatisEnablesByDefault() {
    assertEquals(
        "raft.server.log.append-entries.compose.enabled must be false, or a delayed append can overwrite committed entries",
        assertThrows(
                IllegalArgumentException.class,
                () -> TermFence.checkProperties(new RaftProperties()))
            .getMessage());
  }
}
