package io.tidemark.server.logging;

import ch.qos.logback.core.FileAppender;
import io.tidemark.clusterconfig.LogRotationConfig;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;

/**
 * A log file that {@link LogFileRotator} rotates by size. Logback's own policies cannot keep more
 * than twenty size-based backups unless they also rotate daily. Compression and deletion run on
 * Logback's executor.
 */
final class RotatingFileAppender<E> extends FileAppender<E> {
  private final File file;
  private final long maxBytes;
  private final LogFileRotator rotator;

  RotatingFileAppender(Path file, LogRotationConfig rotation, Clock clock) {
    this.file = file.toFile();
    this.maxBytes = (long) rotation.maxMegabytes() << 20;
    this.rotator =
        new LogFileRotator(
            file,
            rotation,
            clock,
            task -> getContext().getExecutorService().execute(task),
            failure -> addWarn("failed to clean up rotated files of " + file, failure));
  }

  /**
   * Also schedules a cleanup, because backups left by an earlier process may have expired since.
   */
  @Override
  public void start() {
    rotator.scheduleCleanup();
    super.start();
  }

  /** Called by one thread, that of the output's {@link QueueingAppender}. */
  @Override
  protected void subAppend(E event) {
    if (file.length() >= maxBytes) {
      closeOutputStream();
      try {
        rotator.rotate();
      } catch (IOException e) {
        addWarn("failed to rename " + file, e);
      }
      try {
        openFile(getFile());
      } catch (IOException e) {
        addError("failed to open " + file, e);
      }
    }
    super.subAppend(event);
  }
}
