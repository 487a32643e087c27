package io.tidemark.raftcore.snapshot;

import com.google.common.base.Throwables;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.common.io.DurableFiles;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorageDirectory;

/**
 * Fsyncs an incoming snapshot chunk by chunk, and cleans up after failed transfers.
 *
 * <p>Ratis writes the chunks without an fsync. Gigabytes of dirty pages would accumulate until the
 * final fsync, which would then stall every other user of the disk. This class makes each chunk
 * wait for the fsync of the previous one, which also applies backpressure to the sender. The wait
 * is limited, because a leader that gets no responses steps down and its successor restarts the
 * transfer.
 *
 * <p>Ratis writes each transfer to its own temporary directory and never deletes that of an aborted
 * transfer, so this class does when the next transfer starts. If Ratis fails to move a complete
 * snapshot into place, it leaves the state machine paused permanently; this class reports that as a
 * fatal error.
 *
 * <p>Compare etcd's {@code snapshotHandler}.
 */
public final class SnapshotReceiver {

  /**
   * With this many 1 MiB chunks not yet fsynced, the next chunk waits for the fsync however long it
   * takes, which bounds the dirty pages.
   */
  private static final int MAX_UNSYNCED_CHUNKS = 64;

  /**
   * Truncates the log entries that conflict with a snapshot, just before the snapshot is installed.
   */
  public interface LogTruncator {
    void truncateConflicting(TermIndex snapshot) throws IOException;
  }

  private final Path groupDir;
  private final LogTruncator logTruncator;
  private final IntSupplier pauseCount;
  private final Consumer<IOException> onFatalError;
  private final Duration fsyncWaitTimeout;
  private final Executor fsyncExecutor;

  @GuardedBy("this")
  private boolean closed;

  /**
   * Creates the receiver of one Raft group.
   *
   * @param groupDir the group's storage directory
   * @param pauseCount returns how often Ratis has paused the state machine to install a snapshot
   * @param onFatalError called if the disk fails, or if the state machine was paused but the
   *     snapshot was not moved into place
   * @param fsyncWaitTimeout how long a chunk waits for the fsync of the previous one; must be well
   *     below the election timeout
   * @param fsyncExecutor runs the fsyncs
   */
  public SnapshotReceiver(
      Path groupDir,
      LogTruncator logTruncator,
      IntSupplier pauseCount,
      Consumer<IOException> onFatalError,
      Duration fsyncWaitTimeout,
      Executor fsyncExecutor) {
    this.groupDir = groupDir;
    this.logTruncator = logTruncator;
    this.pauseCount = pauseCount;
    this.onFatalError = onFatalError;
    this.fsyncWaitTimeout = fsyncWaitTimeout;
    this.fsyncExecutor = fsyncExecutor;
  }

  /** Starts to receive the chunks of one call. */
  public Transfer newTransfer() {
    return new Transfer();
  }

  /**
   * Handles the error with which Ratis fails a transfer. One of the file system is fatal. Ratis
   * rejects a stale or damaged chunk with the same type, but creates that exception itself.
   */
  public void onTransferFailed(Throwable failure) {
    if (Throwables.getRootCause(failure) instanceof IOException cause
        && Stream.of(cause.getStackTrace())
            .limit(1)
            .anyMatch(origin -> "java.base".equals(origin.getModuleName()))) {
      onFatalError.accept(cause);
    }
  }

  /**
   * Waits for the chunk that Ratis is storing, and rejects all later ones. Ratis closes without
   * waiting for its calls, which would go on writing in a directory that the next member may own.
   */
  public synchronized void close() {
    closed = true;
  }

  /** The chunks of one call, which arrive one at a time. */
  public final class Transfer {
    /**
     * Set after an I/O failure, to drop all later chunks of the call. The kernel reports a
     * writeback error only once, so a later fsync could falsely succeed.
     */
    private boolean fsyncFailed;

    /** The fsyncs of all chunks so far, in order. Fails with the first failure. */
    private CompletableFuture<Void> fsyncChain = CompletableFuture.completedFuture(null);

    private int unsyncedChunks;

    /** Whether Ratis has stored a chunk of this call. */
    private boolean started;

    private Transfer() {}

    /**
     * Receives one request. Blocks on disk I/O.
     *
     * @param ratis lets Ratis process the request
     * @throws UncheckedIOException if the disk failed; the call must then fail
     */
    public void receive(InstallSnapshotRequestProto request, Runnable ratis) {
      if (fsyncFailed) {
        return;
      }
      if (!request.hasSnapshotChunk()) {
        ratis.run();
        return;
      }
      SnapshotChunkProto snapshotChunk = request.getSnapshotChunk();
      Path tempDir =
          groupDir
              .resolve(RaftStorageDirectory.TMP_DIR_NAME)
              .resolve("snapshot-" + snapshotChunk.getRequestId());
      try {
        // The last chunk moves the snapshot into place, so it waits for all earlier fsyncs.
        awaitFsync(snapshotChunk.getDone() || unsyncedChunks == MAX_UNSYNCED_CHUNKS);
        // Before the install, truncate log entries that conflict with the snapshot, but only if
        // Ratis has accepted this transfer's earlier chunks, if any, which created the directory.
        if (snapshotChunk.getDone()
            && (snapshotChunk.getRequestIndex() == 0 || Files.exists(tempDir))) {
          logTruncator.truncateConflicting(TermIndex.valueOf(snapshotChunk.getTermIndex()));
        }
        if (snapshotChunk.getDone()) {
          Failpoint.BEFORE_SAVE_SNAPSHOT.hit();
        }
        started = handleChunk(snapshotChunk, tempDir, started, ratis);
        if (snapshotChunk.getDone()) {
          Failpoint.AFTER_SAVE_SNAPSHOT.hit();
        }
        unsyncedChunks++;
        // Capture only the paths, so that the chunk can be garbage collected.
        List<Path> files = chunkFiles(snapshotChunk, tempDir);
        fsyncChain = fsyncChain.thenRunAsync(() -> fsync(files), fsyncExecutor);
      } catch (IOException e) {
        fsyncFailed = true;
        throw new UncheckedIOException(e);
      }
    }

    private void awaitFsync(boolean withoutTimeout) throws IOException {
      try {
        if (withoutTimeout) {
          fsyncChain.get();
        } else {
          fsyncChain.get(fsyncWaitTimeout.toNanos(), TimeUnit.NANOSECONDS);
        }
        unsyncedChunks = 0;
      } catch (TimeoutException e) {
        // Continue without the fsync, so that the leader gets a response in time.
      } catch (ExecutionException e) {
        throw new IOException("failed to fsync a received snapshot", e.getCause());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException();
      }
    }
  }

  /**
   * Passes a chunk to Ratis and cleans up afterwards. Synchronized, like Ratis's handler, because
   * another call may be starting a new transfer.
   *
   * @param started whether Ratis has stored an earlier chunk of this transfer
   * @return whether it holds chunks of this transfer now
   */
  private synchronized boolean handleChunk(
      SnapshotChunkProto snapshotChunk, Path tempDir, boolean started, Runnable delegate)
      throws IOException {
    if (closed) {
      throw new IOException("the member is stopping");
    }
    // Ratis checks only the number of a chunk. It would take the last one of an abandoned transfer
    // for that of the newer one, and install a snapshot that lacks all other files.
    if (started && snapshotChunk.getRequestIndex() > 0 && !Files.exists(tempDir)) {
      throw new IOException("a newer transfer has replaced this one");
    }
    int pausesBefore = pauseCount.getAsInt();
    delegate.run();
    if (!Files.exists(tempDir)) {
      return false; // the chunk was rejected, or the snapshot was moved into place
    }
    if (snapshotChunk.getRequestIndex() == 0) {
      SnapshotStorage.deleteOtherTransfers(tempDir);
    }
    if (pauseCount.getAsInt() != pausesBefore) {
      onFatalError.accept(
          new IOException("failed to move the snapshot in " + tempDir + " into place"));
    }
    return true;
  }

  private List<Path> chunkFiles(SnapshotChunkProto snapshotChunk, Path tempDir) {
    Path snapshots = groupDir.resolve(RaftStorageDirectory.STATE_MACHINE_DIR_NAME);
    return snapshotChunk.getFileChunksList().stream()
        .map(chunk -> tempDir.resolve(snapshots.relativize(groupDir.resolve(chunk.getFilename()))))
        .toList();
  }

  private void fsync(List<Path> files) {
    for (Path file : files) {
      try {
        DurableFiles.fsyncFile(file);
      } catch (NoSuchFileException e) {
        // The chunk was rejected, or the snapshot was fsynced and moved into place.
      } catch (IOException e) {
        onFatalError.accept(e);
        throw new UncheckedIOException(e);
      }
    }
  }
}
