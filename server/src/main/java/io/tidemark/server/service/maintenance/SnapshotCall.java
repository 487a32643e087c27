package io.tidemark.server.service.maintenance;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.SnapshotResponse;
import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.request.Replica;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.backup.SnapshotFileWriter;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One backup on its way to a client. The view is pinned from the begin to the end of the call,
 * however it ends; a client that takes nothing for five minutes is let go, since what it pins can't
 * be reclaimed.
 *
 * <p>Thread: the backup's own, but {@link #stop} and the signals of the transport.
 */
final class SnapshotCall {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotCall.class);

  /** etcd's size of a piece. */
  private static final int PIECE_BYTES = 32 * 1024;

  private static final Duration STALLED_MAX = Duration.ofMinutes(5);

  private final Responder reply;
  private final String storageVersion;
  private final byte[] piece = new byte[PIECE_BYTES];
  private Runnable rests = () -> {};
  private int filled;
  private long remaining;

  @GuardedBy("this")
  private boolean stopped;

  SnapshotCall(Responder reply, String storageVersion) {
    this.reply = reply;
    this.storageVersion = storageVersion;
    reply.whenReady(this::wake);
    reply.whenOver(this::wake);
  }

  void run(Replica replica) {
    try (ReadView view = replica.view()) {
      BackupThrottle pace = new BackupThrottle(System.nanoTime(), replica.revision());
      rests = () -> rest(pace.restAt(System.nanoTime(), replica.revision()));
      SnapshotFileWriter backup = SnapshotFileWriter.measure(view, rests);
      remaining = backup.sizeBytes();
      long startNanos = System.nanoTime();
      LOG.atInfo()
          .addKeyValue("total-bytes", backup.sizeBytes())
          .addKeyValue("revision", view.revision())
          .addKeyValue("storage-version", storageVersion)
          .log("sending database snapshot to client");
      byte[] digest = backup.writeTo(this::write);
      flush();
      awaitRoom();
      reply.send(message(UnsafeByteOperations.unsafeWrap(digest)));
      LOG.atInfo()
          .addKeyValue("total-bytes", backup.sizeBytes())
          .addKeyValue("took", GoDuration.millis(System.nanoTime() - startNanos))
          .log("successfully sent database snapshot to client");
    } catch (CallEndedException ended) {
      // The client went away, or was told why by whoever ended it.
      LOG.atWarn()
          .addKeyValue("remaining-bytes", remaining)
          .log("stopped sending database snapshot to client");
    } catch (IOException | RuntimeException e) {
      reply.fault(e);
    }
  }

  /** Ends the call. Any thread. */
  void stop() {
    reply.fail(EtcdError.STOPPED);
    synchronized (this) {
      stopped = true;
      notifyAll();
    }
  }

  private synchronized void wake() {
    notifyAll();
  }

  private void write(byte[] bytes, int length) throws IOException {
    for (int from = 0; from < length; ) {
      int part = Math.min(length - from, PIECE_BYTES - filled);
      System.arraycopy(bytes, from, piece, filled, part);
      filled += part;
      from += part;
      if (filled == PIECE_BYTES) {
        flush();
      }
    }
  }

  private void flush() throws IOException {
    if (filled == 0) {
      return;
    }
    rests.run();
    awaitRoom();
    remaining -= filled;
    reply.sendPart(message(ByteString.copyFrom(piece, 0, filled)));
    filled = 0;
  }

  private CompositeMessage message(ByteString blob) {
    return CompositeMessage.of(
        SnapshotResponse.newBuilder()
            .setRemainingBytes(remaining)
            .setBlob(blob)
            .setVersion(storageVersion)
            .build()
            .toByteString());
  }

  private synchronized void rest(long nanos) throws CallEndedException {
    long end = System.nanoTime() + nanos;
    goOn();
    for (long left = nanos; left > 0; left = end - System.nanoTime()) {
      try {
        TimeUnit.NANOSECONDS.timedWait(this, left);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new CallEndedException();
      }
      goOn();
    }
  }

  private synchronized void goOn() throws CallEndedException {
    if (stopped || reply.isOver()) {
      throw new CallEndedException();
    }
  }

  private synchronized void awaitRoom() throws CallEndedException {
    long end = System.nanoTime() + STALLED_MAX.toNanos();
    goOn();
    while (!reply.isReady()) {
      long left = Duration.ofNanos(end - System.nanoTime()).toMillis();
      if (left <= 0) {
        reply.fail(
            Status.ABORTED.withDescription("etcdserver: snapshot not taken for five minutes"));
        throw new CallEndedException();
      }
      try {
        wait(left);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new CallEndedException();
      }
      goOn();
    }
  }

  /** Nobody waits for the rest. */
  private static final class CallEndedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    CallEndedException() {
      super(null, null, false, false);
    }
  }
}
