package io.tidemark.member.datadir;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.member.testing.TestCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a page of zeros in the last record is repaired only if the record was never
 * acknowledged.
 */
@Timeout(120)
@Tag("slow")
public class TornWriteTest {
  private static final int PAGE = 4096;
  private static final String VALUE = "v".repeat(20_000);
  private static final String DURABLE_INDEX = "durable-index";

  @TempDir Path directory;

  /** Leaves the files of member 0 as a power failure during the fsync of a put would. */
  public static void simulateTornWrite(TestCluster cluster, String key) throws Exception {
    Path durable = find(cluster, "current").resolve(DURABLE_INDEX);
    byte[] beforeTheFsync = Files.exists(durable) ? Files.readAllBytes(durable) : new byte[0];
    cluster.putSync(0, key, VALUE);
    cluster.abort(0);
    Files.write(durable, beforeTheFsync);
    zero(cluster, 2 * PAGE, PAGE);
  }

  @Test
  void aTornWriteIsTruncated() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      long revision = cluster.putSync(0, "k", "acknowledged");
      simulateTornWrite(cluster, "torn");

      cluster.startAll();
      assertEquals("acknowledged", cluster.read(0, "k"));
      assertNull(cluster.read(0, "torn"));
      assertEquals(revision + 1, cluster.putSync(0, "k", "more"));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  /**
   * Zeroes first the rest of the record, and then a single page as {@link #simulateTornWrite} does.
   */
  @Test
  void corruptAcknowledgedWriteFailsStartUntilDurableIndexIsDeleted() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      long revision = cluster.putSync(0, "k", "acknowledged");
      cluster.putSync(0, "damaged", VALUE);
      cluster.abort(0);
      Path log = find(cluster, "log_inprogress_");
      byte[] intact = Files.readAllBytes(log);

      for (int length : List.of(intact.length, PAGE)) {
        Files.write(log, intact);
        byte[] damaged = zero(cluster, 2 * PAGE, length);
        String message =
            String.valueOf(
                assertThrows(UncheckedIOException.class, () -> cluster.start(0)).getMessage());
        assertTrue(message.contains("is corrupt or incomplete"), message);
        assertTrue(message.contains("by deleting " + find(cluster, DURABLE_INDEX)), message);
        assertArrayEquals(damaged, Files.readAllBytes(log));
      }

      Files.delete(find(cluster, DURABLE_INDEX));
      cluster.startAll();
      assertNull(cluster.read(0, "damaged"));
      assertEquals(revision + 1, cluster.putSync(0, "k", "more"));
    }
  }

  /**
   * Zeroes bytes of the open segment, starting at the page that contains byte {@code offset} of the
   * value.
   */
  private static byte[] zero(TestCluster cluster, int offset, int length) throws IOException {
    Path log = find(cluster, "log_inprogress_");
    byte[] bytes = Files.readAllBytes(log);
    int value = new String(bytes, StandardCharsets.ISO_8859_1).indexOf(VALUE);
    int from = (value + offset) / PAGE * PAGE;
    Arrays.fill(bytes, from, Math.min(bytes.length, from + length), (byte) 0);
    Files.write(log, bytes);
    return bytes;
  }

  private static Path find(TestCluster cluster, String prefix) throws IOException {
    try (Stream<Path> files = Files.walk(cluster.directoryOf(0).resolve("member/raft"), 3)) {
      return files
          .filter(file -> file.getFileName().toString().startsWith(prefix))
          .findFirst()
          .orElseThrow();
    }
  }
}
