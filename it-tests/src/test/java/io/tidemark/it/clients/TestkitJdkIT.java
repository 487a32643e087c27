package io.tidemark.it.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.testkit.TidemarkCluster;
import io.tidemark.testkit.TidemarkMember;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.ExternalCommand;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the test kit as an application does: on the newest JDK, without the launcher's flags. */
@Tag("clients")
class TestkitJdkIT {
  @Test
  void closedMembersAreCollected() {
    ExternalCommand.Result result =
        ExternalCommand.of(
                ClusterSpec.newestJdk().resolve("bin/java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Application.class.getName())
            .run(Duration.ofMinutes(3));
    assertEquals(0, result.exitCode(), result::describe);
  }

  /** Ends a member in each possible way, and then waits until its memory is free. */
  static final class Application {
    /** Less than the write buffer of one Raft log. */
    private static final long MAX_BUFFER_BYTES = 16 << 20;

    public static void main(String[] args) {
      runCluster();
      Await.until(
          "the release of the direct buffers",
          Duration.ofSeconds(30),
          () -> bufferBytesAfterGc() < MAX_BUFFER_BYTES);
    }

    private static void runCluster() {
      try (TidemarkCluster cluster = TidemarkCluster.builder().start()) {
        TidemarkMember member = cluster.member(0);
        member.restart();
        member.kill();
        member.start();
      }
    }

    private static long bufferBytesAfterGc() {
      System.gc();
      return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
          .mapToLong(BufferPoolMXBean::getMemoryUsed)
          .sum();
    }
  }
}
