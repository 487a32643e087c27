package io.tidemark.member;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.raftcore.LogLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a member on which Ratis fails to save the configuration entry of a new leader. */
@Timeout(120)
@Tag("slow")
final class FailedConfigurationWriteTest {
  @TempDir Path directory;

  @Test
  void stopsWithTheCauseAndStartsAgain() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 2)) {
      cluster.start(0); // alone, so it applies nothing yet
      Path group =
          LogLayout.groupDirectory(cluster.directoryOf(0).resolve("member"), cluster.clusterId());
      Path obstacle = Files.createDirectory(group.resolve("current/raft-meta.conf.tmp"));

      cluster.start(1);

      TestCluster.await("the fatal error", () -> !cluster.fatalErrors.isEmpty());
      cluster.abort(0);
      String error = cluster.fatalErrors.remove();
      assertTrue(error.contains("saving the Raft configuration"), error);
      assertTrue(error.contains(obstacle.toString()), error);

      Files.delete(obstacle);
      cluster.start(0);
      cluster.put(0, "key", ByteString.copyFromUtf8("value")).get();
    }
  }
}
