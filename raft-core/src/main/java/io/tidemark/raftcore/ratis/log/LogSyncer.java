package io.tidemark.raftcore.ratis.log;

import io.tidemark.common.io.DurableFiles;
import io.tidemark.raftcore.RaftEventListener;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Fsyncs what Ratis does not, and records how far the log is durable. Blocks on disk I/O. A failure
 * is fatal, and is also thrown.
 *
 * @param directory that of the segments
 */
public record LogSyncer(Path directory, DurableIndexFile durableIndex, RaftEventListener events) {
  private interface Io {
    void run() throws IOException;
  }

  public void advanceDurableIndex(long index) {
    orFail(() -> durableIndex.advance(index));
  }

  public void lowerDurableIndex(long index) {
    orFail(() -> durableIndex.lowerTo(index));
  }

  /** Called before the first entries of a segment are acknowledged, whose name must survive. */
  public void onSegmentOpened() {
    orFail(() -> DurableFiles.fsyncDirectory(directory));
  }

  /** Recovery must never take a missing closed segment for a truncation. */
  public void onSegmentClosed() {
    orFail(durableIndex::fsync);
  }

  /**
   * Makes a truncation durable before the entries that replace the removed ones are written, and an
   * installed snapshot before the log that it replaces is purged.
   */
  public void onNewEnd(long lastIndex) {
    orFail(() -> {
      try (DirectoryStream<Path> cut = Files.newDirectoryStream(directory, "log_*-" + lastIndex)) {
        for (Path segment : cut) {
          DurableFiles.fsyncFile(segment);
        }
      }
      DurableFiles.fsyncDirectory(directory);
      DurableFiles.fsyncDirectory(directory.resolveSibling("."));
      durableIndex.lowerTo(lastIndex);
    });
  }

  private void orFail(Io io) {
    try {
      io.run();
    } catch (IOException e) {
      // The log worker is interrupted when the member stops.
      if (!(e instanceof ClosedByInterruptException)) {
        events.onFatalError("writing the log", e);
      }
      throw new UncheckedIOException(e);
    }
  }
}
