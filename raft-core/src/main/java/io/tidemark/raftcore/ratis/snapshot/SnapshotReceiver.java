package io.tidemark.raftcore.ratis.snapshot;

import io.tidemark.raftcore.failpoint.Failpoint;
import io.tidemark.raftcore.snapshot.DurableFiles;
import io.tidemark.raftcore.snapshot.SnapshotStorage;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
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
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Brings a snapshot to the disk as it arrives, chunk by chunk, and looks after what Ratis leaves
 * behind when that fails.
 *
 * <p>Ratis only writes it. The system would hold a store of gigabytes in memory until somebody asks
 * for it to be durable, and whoever shares the disk then waits for all of it. So the next chunk
 * waits until this one is on the disk, and the sender goes at that pace too. It doesn't wait for
 * long: a leader that hears nobody steps down, and who leads then sends all of it again.
 *
 * <p>Each attempt has a directory of its own, which nobody deletes when it is given up: the first
 * chunk of the next does. And a snapshot that came, but couldn't be moved to its place, leaves the
 * state machine paused for ever: a fault.
 */
public final class SnapshotReceiver implements ServerInterceptor {
  private static final String INSTALL_SNAPSHOT =
      RaftServerProtocolServiceGrpc.getInstallSnapshotMethod().getFullMethodName();

  /** Chunks of a megabyte. With so many on their way to the disk the next one waits for it. */
  private static final int MAX_UNSYNCED_CHUNKS = 64;

  /** The log, right before a snapshot takes its place. */
  public interface LogTruncator {
    void truncateConflicting(TermIndex snapshot) throws IOException;
  }

  private final Path groupDir;
  private final LogTruncator logTruncator;
  private final IntSupplier pauseCount;
  private final Consumer<IOException> onFatalError;
  private final Duration fsyncWaitTimeout;
  private final Executor fsyncExecutor;

  /**
   * Snapshots of a group.
   *
   * @param groupDir its directory
   * @param pauseCount how often its state machine was paused so far, each time for a snapshot that
   *     came
   * @param onFatalError hears of a snapshot that the state machine was paused for in vain
   * @param fsyncWaitTimeout how long a chunk waits for the one before it; well below an election
   *     timeout
   * @param fsyncExecutor where chunks are brought to the disk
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

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    ServerCall.Listener<Q> delegate = next.startCall(call, headers);
    if (!call.getMethodDescriptor().getFullMethodName().equals(INSTALL_SNAPSHOT)) {
      return delegate; // entries have no time for this
    }
    return new SimpleForwardingServerCallListener<>(delegate) {
      /** The system tells only once of what it couldn't write: nothing may follow in this call. */
      private boolean fsyncFailed;

      /** All chunks so far, one after the other; fails with the first that does. */
      private CompletableFuture<Void> fsyncChain = CompletableFuture.completedFuture(null);

      private int unsyncedChunks;

      @Override
      public void onMessage(Q message) {
        if (fsyncFailed) {
          return;
        }
        if (!(message instanceof InstallSnapshotRequestProto request)
            || !request.hasSnapshotChunk()) {
          super.onMessage(message);
          return;
        }
        SnapshotChunkProto snapshotChunk = request.getSnapshotChunk();
        Path tempDir =
            groupDir
                .resolve(RaftStorageDirectory.TMP_DIR_NAME)
                .resolve("snapshot-" + snapshotChunk.getRequestId());
        try {
          // The last one moves them all to their place.
          awaitFsync(snapshotChunk.getDone() || unsyncedChunks == MAX_UNSYNCED_CHUNKS);
          // With earlier chunks there, Ratis has accepted the sender.
          if (snapshotChunk.getDone() && Files.exists(tempDir)) {
            logTruncator.truncateConflicting(TermIndex.valueOf(snapshotChunk.getTermIndex()));
          }
          if (snapshotChunk.getDone()) {
            Failpoint.BEFORE_SAVE_SNAPSHOT.hit();
          }
          handleChunk(snapshotChunk, tempDir, () -> super.onMessage(message));
          if (snapshotChunk.getDone()) {
            Failpoint.AFTER_SAVE_SNAPSHOT.hit();
          }
          unsyncedChunks++;
          List<Path> files = chunkFiles(snapshotChunk, tempDir); // the chunk itself may go
          fsyncChain = fsyncChain.thenRunAsync(() -> fsync(files), fsyncExecutor);
        } catch (IOException e) {
          fsyncFailed = true;
          throw new UncheckedIOException(e); // ends the call; the sender begins another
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
          // The sender needs an answer first.
        } catch (ExecutionException e) {
          throw new IOException("a snapshot can't be brought to the disk", e.getCause());
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          throw new InterruptedIOException();
        }
      }
    };
  }

  /** One chunk at a time, as Ratis does: another attempt may be beginning in another call. */
  private synchronized void handleChunk(
      SnapshotChunkProto snapshotChunk, Path tempDir, Runnable delegate) throws IOException {
    int pausesBefore = pauseCount.getAsInt();
    delegate.run();
    if (!Files.exists(tempDir)) {
      return; // refused, or complete and moved
    }
    if (snapshotChunk.getRequestIndex() == 0) {
      SnapshotStorage.deleteOtherTransfers(tempDir);
    }
    if (pauseCount.getAsInt() != pausesBefore) {
      onFatalError.accept(
          new IOException("the snapshot in " + tempDir + " can't be moved to its place"));
    }
  }

  private List<Path> chunkFiles(SnapshotChunkProto snapshotChunk, Path tempDir) {
    Path snapshots = groupDir.resolve(RaftStorageDirectory.STATE_MACHINE_DIR_NAME);
    return snapshotChunk.getFileChunksList().stream()
        .map(chunk -> tempDir.resolve(snapshots.relativize(groupDir.resolve(chunk.getFilename()))))
        .toList();
  }

  private static void fsync(List<Path> files) {
    for (Path file : files) {
      // Refused, or complete and moved: who brings it in looks after the rest.
      if (Files.exists(file)) {
        try {
          DurableFiles.fsyncFile(file);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    }
  }
}
