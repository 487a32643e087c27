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
  private static final int UNSYNCED_MAX = 64;

  /** The log, right before a snapshot takes its place. */
  public interface LogTruncator {
    void makeWayFor(TermIndex snapshot) throws IOException;
  }

  private final Path group;
  private final LogTruncator log;
  private final IntSupplier pauses;
  private final Consumer<IOException> fault;
  private final Duration patience;
  private final Executor disk;

  /**
   * Snapshots of a group.
   *
   * @param group its directory
   * @param pauses how often its state machine was paused so far, each time for a snapshot that came
   * @param fault hears of a snapshot that the state machine was paused for in vain
   * @param patience how long a chunk waits for the one before it; well below an election timeout
   * @param disk where chunks are brought to the disk
   */
  public SnapshotReceiver(
      Path group,
      LogTruncator log,
      IntSupplier pauses,
      Consumer<IOException> fault,
      Duration patience,
      Executor disk) {
    this.group = group;
    this.log = log;
    this.pauses = pauses;
    this.fault = fault;
    this.patience = patience;
    this.disk = disk;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    ServerCall.Listener<Q> ratis = next.startCall(call, headers);
    if (!call.getMethodDescriptor().getFullMethodName().equals(INSTALL_SNAPSHOT)) {
      return ratis; // entries have no time for this
    }
    return new SimpleForwardingServerCallListener<>(ratis) {
      /** The system tells only once of what it couldn't write: nothing may follow in this call. */
      private boolean lost;

      /** All chunks so far, one after the other; fails with the first that does. */
      private CompletableFuture<Void> synced = CompletableFuture.completedFuture(null);

      private int unsynced;

      @Override
      public void onMessage(Q message) {
        if (lost) {
          return;
        }
        if (!(message instanceof InstallSnapshotRequestProto install)
            || !install.hasSnapshotChunk()) {
          super.onMessage(message);
          return;
        }
        SnapshotChunkProto part = install.getSnapshotChunk();
        Path arriving =
            group
                .resolve(RaftStorageDirectory.TMP_DIR_NAME)
                .resolve("snapshot-" + part.getRequestId());
        try {
          // The last one moves them all to their place.
          awaitSync(part.getDone() || unsynced == UNSYNCED_MAX);
          // With earlier chunks there, Ratis has accepted the sender.
          if (part.getDone() && Files.exists(arriving)) {
            log.makeWayFor(TermIndex.valueOf(part.getTermIndex()));
          }
          if (part.getDone()) {
            Failpoint.BEFORE_SAVE_SNAPSHOT.hit();
          }
          take(part, arriving, () -> super.onMessage(message));
          if (part.getDone()) {
            Failpoint.AFTER_SAVE_SNAPSHOT.hit();
          }
          unsynced++;
          List<Path> files = files(part, arriving); // the chunk itself may go
          synced = synced.thenRunAsync(() -> sync(files), disk);
        } catch (IOException e) {
          lost = true;
          throw new UncheckedIOException(e); // ends the call; the sender begins another
        }
      }

      private void awaitSync(boolean wholly) throws IOException {
        try {
          if (wholly) {
            synced.get();
          } else {
            synced.get(patience.toNanos(), TimeUnit.NANOSECONDS);
          }
          unsynced = 0;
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
  private synchronized void take(SnapshotChunkProto part, Path arriving, Runnable ratis)
      throws IOException {
    int before = pauses.getAsInt();
    ratis.run();
    if (!Files.exists(arriving)) {
      return; // refused, or complete and moved
    }
    if (part.getRequestIndex() == 0) {
      SnapshotStorage.deleteArrivals(arriving);
    }
    if (pauses.getAsInt() != before) {
      fault.accept(new IOException("the snapshot in " + arriving + " can't be moved to its place"));
    }
  }

  private List<Path> files(SnapshotChunkProto part, Path arriving) {
    Path snapshots = group.resolve(RaftStorageDirectory.STATE_MACHINE_DIR_NAME);
    return part.getFileChunksList().stream()
        .map(chunk -> arriving.resolve(snapshots.relativize(group.resolve(chunk.getFilename()))))
        .toList();
  }

  private static void sync(List<Path> files) {
    for (Path file : files) {
      // Refused, or complete and moved: who brings it in looks after the rest.
      if (Files.exists(file)) {
        try {
          DurableFiles.syncContent(file);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    }
  }
}
