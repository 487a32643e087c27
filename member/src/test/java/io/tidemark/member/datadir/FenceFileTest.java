package io.tidemark.member.datadir;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

final class FenceFileTest {
  /** Opening a FIFO that has no reader blocks, as on a stalled disk. */
  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void memberStopsEvenIfTheWriteBlocks(@TempDir Path directory) throws Exception {
    Path fifo = directory.resolve("fenced.new");
    assertEquals(0, new ProcessBuilder("mkfifo", fifo.toString()).start().waitFor());

    String error = FenceFile.record(directory, "old").toString();

    assertTrue(error.contains("a voter has fenced timeline old"), error);
    assertFalse(FenceFile.isFenced(directory, "old"));
    try (FileChannel unusedReader =
        FileChannel.open(fifo, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      Files.delete(fifo);
    }
  }
}
