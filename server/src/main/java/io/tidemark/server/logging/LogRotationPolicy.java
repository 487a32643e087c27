package io.tidemark.server.logging;

import ch.qos.logback.core.FileAppender;
import ch.qos.logback.core.rolling.RollingPolicy;
import ch.qos.logback.core.rolling.RolloverFailure;
import ch.qos.logback.core.rolling.helper.CompressionMode;
import ch.qos.logback.core.spi.ContextAwareBase;
import io.tidemark.clusterconfig.LogRotationConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;

/**
 * Adapts {@link LogFileRotator} to Logback, whose own policies cannot keep more than twenty
 * size-based backups unless they also rotate daily. Compression and deletion run on Logback's
 * executor.
 */
final class LogRotationPolicy extends ContextAwareBase implements RollingPolicy {
  private final Path activeFile;
  private final LogFileRotator rotator;
  private volatile boolean started;

  LogRotationPolicy(Path activeFile, LogRotationConfig rotation, Clock clock) {
    this.activeFile = activeFile.toAbsolutePath();
    this.rotator =
        new LogFileRotator(
            activeFile,
            rotation,
            clock,
            task -> getContext().getExecutorService().execute(task),
            failure -> addWarn("failed to clean up rotated files of " + activeFile, failure));
  }

  /**
   * Also schedules a cleanup, because backups left by an earlier process may have expired since.
   */
  @Override
  public void start() {
    started = true;
    rotator.scheduleCleanup();
  }

  @Override
  public void stop() {
    started = false;
  }

  @Override
  public boolean isStarted() {
    return started;
  }

  @Override
  public void rollover() throws RolloverFailure {
    try {
      rotator.rotate();
    } catch (IOException e) {
      throw new RolloverFailure("failed to rename " + activeFile, e);
    }
  }

  @Override
  public String getActiveFileName() {
    return activeFile.toString();
  }

  /** Disables Logback's compression, because this policy compresses backups itself. */
  @Override
  public CompressionMode getCompressionMode() {
    return CompressionMode.NONE;
  }

  @Override
  public void setParent(FileAppender<?> appender) {}
}
