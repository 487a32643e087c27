package io.tidemark.server.service.maintenance;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.SnapshotResponse;
import io.tidemark.backup.BackupThrottle;
import io.tidemark.backup.SnapshotFileWriter;
import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.member.store.LocalStore;
import io.tidemark.mvcc.PinnedView;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.Responder;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams one backup to a client. The read view is held for the whole call, whatever is compacted,
 * and released however the call ends. The call is aborted if the client reads nothing for five
 * minutes, because the data that it pins cannot be reclaimed.
 *
 * <p>The file is written in turns on a backup thread. While other calls need a thread, a turn ends
 * once it has waited for its client for longer than it has worked. The writer cannot be suspended,
 * so the next turn generates the file again, and skips what was sent. An interrupt fails the call
 * with "server stopped".
 */
final class SnapshotCall {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotCall.class);

  /** The same chunk size as in etcd. */
  private static final int CHUNK_BYTES = 32 * 1024;

  private static final Duration STALL_TIMEOUT = Duration.ofMinutes(5);

  /** A turn waits at least this long, so that a round trip does not end it. */
  private static final long MIN_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final SnapshotRpcHandler handler;
  private final Responder responder;
  private final LocalStore store;
  private final String storageVersion;

  // These are confined to the turns, which never overlap.
  private @Nullable ReadView view;
  private @Nullable PinnedView pin;
  private @Nullable SnapshotFileWriter backup;
  private Runnable throttleStep = () -> {};
  private long startNanos;
  private long remainingBytes;

  /** When the client last took a chunk, or the first one was ready. */
  private long progressNanos;

  /** Ends the pause between two turns if the client has stalled. Null outside such a pause. */
  @GuardedBy("this")
  private @Nullable Future<?> stallTimer;

  SnapshotCall(
      SnapshotRpcHandler handler, Responder responder, LocalStore store, String storageVersion) {
    this.handler = handler;
    this.responder = responder;
    this.store = store;
    this.storageVersion = storageVersion;
  }

  /**
   * Runs a turn.
   *
   * @return whether the call has ended; otherwise the caller must call {@link #suspend}
   */
  boolean runTurn() {
    try {
      Turn turn = new Turn();
      if (backup == null) {
        backup = measure();
      }
      if (!turn.send(backup)) {
        return false;
      }
      LOG.atInfo()
          .addKeyValue("total-bytes", backup.sizeBytes())
          .addKeyValue("took", GoDuration.formatMillis(elapsedNanos()))
          .log("successfully sent database snapshot to client");
    } catch (CallEndedException callEndedException) {
      responder.fail(EtcdError.STOPPED); // no effect if the call has ended for another reason
      LOG.atWarn()
          .addKeyValue("remaining-bytes", remainingBytes)
          .log("stopped sending database snapshot to client");
    } catch (IOException | RuntimeException e) {
      responder.failInternal(e);
    }
    release();
    return true;
  }

  private SnapshotFileWriter measure() throws IOException {
    startNanos = System.nanoTime();
    ReadView opened = store.view();
    view = opened;
    pin = opened.pinWithoutLimit();
    BackupThrottle throttle = new BackupThrottle(startNanos, store.revision());
    throttleStep = () -> pause(throttle.pauseNanos(System.nanoTime(), store.revision()));
    SnapshotFileWriter measured = SnapshotFileWriter.measure(opened, throttleStep);
    remainingBytes = measured.sizeBytes();
    progressNanos = System.nanoTime();
    LOG.atInfo()
        .addKeyValue("total-bytes", measured.sizeBytes())
        .addKeyValue("revision", opened.revision())
        .addKeyValue("storage-version", storageVersion)
        .log("sending database snapshot to client");
    return measured;
  }

  /** Returns the time since the first turn began. */
  long elapsedNanos() {
    return System.nanoTime() - startNanos;
  }

  /** Asks for the next turn once the client has read, has stalled or is gone. */
  synchronized void suspend() {
    stallTimer =
        CallAttributes.eventLoop(responder.attributes())
            .schedule(this::signal, nanosUntilStall(), TimeUnit.NANOSECONDS);
    if (responder.isReady() || responder.isDone()) {
      signal();
    }
  }

  /** Wakes the running turn, or asks for the next one. Called on the event loop. */
  synchronized void signal() {
    notifyAll();
    if (stallTimer != null) {
      stallTimer.cancel(false);
      stallTimer = null;
      handler.resume(this, responder.flow());
    }
  }

  /** Fails a call that is between two turns, when the backup threads have stopped. */
  void stop() {
    responder.fail(EtcdError.STOPPED);
    release();
  }

  private void release() {
    if (pin != null) {
      pin.close();
    }
    if (view != null) {
      view.close();
    }
  }

  private long nanosUntilStall() {
    return progressNanos + STALL_TIMEOUT.toNanos() - System.nanoTime();
  }

  private CompositeMessage response(ByteString blob) {
    return CompositeMessage.of(
        SnapshotResponse.newBuilder()
            .setRemainingBytes(remainingBytes)
            .setBlob(blob)
            .setVersion(storageVersion)
            .build());
  }

  private synchronized void pause(long nanos) {
    long deadline = System.nanoTime() + nanos;
    throwIfEnded();
    for (long timeLeft = nanos; timeLeft > 0; timeLeft = deadline - System.nanoTime()) {
      awaitSignal(timeLeft);
    }
  }

  /** Returns whether the client can take a chunk, now or after a short wait. */
  private synchronized boolean awaitWritable() {
    throwIfEnded();
    if (!responder.isReady()) {
      if (nanosUntilStall() <= 0) {
        responder.fail(
            Status.ABORTED.withDescription(
                "etcdserver: snapshot stream aborted: client has not read for five minutes"));
        throw new CallEndedException();
      }
      awaitSignal(MIN_WAIT_NANOS);
    }
    return responder.isReady();
  }

  private synchronized void awaitSignal(long nanos) {
    try {
      TimeUnit.NANOSECONDS.timedWait(this, nanos);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    throwIfEnded();
  }

  private void throwIfEnded() {
    if (Thread.currentThread().isInterrupted() || responder.isDone()) {
      throw new CallEndedException();
    }
  }

  /** One pass over the file, which sends the part that the client does not have yet. */
  private final class Turn {
    private final long turnStartNanos = System.nanoTime();
    private final byte[] chunk = new byte[CHUNK_BYTES];
    private int filled;
    private long bytesToSkip;
    private long waitedNanos;

    /** Returns false if the turn has ended before the file. */
    boolean send(SnapshotFileWriter file) throws IOException {
      bytesToSkip = file.sizeBytes() - remainingBytes;
      try {
        awaitClient();
        byte[] sha256 = file.writeTo(this::write);
        flush();
        responder.sendAndClose(response(UnsafeByteOperations.unsafeWrap(sha256)));
        return true;
      } catch (TurnEndedException e) {
        return false;
      }
    }

    private void write(byte[] bytes, int length) {
      int from = (int) Math.min(bytesToSkip, length);
      bytesToSkip -= from;
      throttleStep.run();
      while (from < length) {
        int part = Math.min(length - from, CHUNK_BYTES - filled);
        System.arraycopy(bytes, from, chunk, filled, part);
        filled += part;
        from += part;
        if (filled == CHUNK_BYTES) {
          flush();
        }
      }
    }

    private void flush() {
      if (filled == 0) {
        return;
      }
      awaitClient();
      remainingBytes -= filled;
      responder.sendMessage(response(ByteString.copyFrom(chunk, 0, filled)));
      progressNanos = System.nanoTime();
      filled = 0;
    }

    private void awaitClient() {
      for (boolean writable = false; !writable; ) {
        long before = System.nanoTime();
        long workedNanos = before - turnStartNanos - waitedNanos;
        if (waitedNanos >= Math.max(MIN_WAIT_NANOS, workedNanos) && handler.hasQueuedCalls()) {
          throw new TurnEndedException();
        }
        writable = awaitWritable();
        waitedNanos += System.nanoTime() - before;
      }
    }
  }

  /** Unwinds the backup when the call has ended early. */
  private static final class CallEndedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    CallEndedException() {
      super(null, null, false, false);
    }
  }

  /** Unwinds the backup when the call leaves its thread to another. */
  private static final class TurnEndedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    TurnEndedException() {
      super(null, null, false, false);
    }
  }
}
