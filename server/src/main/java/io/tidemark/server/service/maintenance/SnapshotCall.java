package io.tidemark.server.service.maintenance;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.SnapshotResponse;
import io.tidemark.backup.BackupThrottle;
import io.tidemark.backup.SnapshotFileWriter;
import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.member.store.LocalStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.Responder;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams one backup to a client. The read view is pinned for the whole call and released however
 * the call ends. The call is aborted if the client reads nothing for five minutes, because the data
 * that it pins cannot be reclaimed.
 *
 * <p>Runs on its own backup thread. An interrupt fails the call with "server stopped". Only the
 * transport's callbacks are called from other threads.
 */
final class SnapshotCall {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotCall.class);

  /** The same chunk size as in etcd. */
  private static final int CHUNK_BYTES = 32 * 1024;

  private static final Duration STALL_TIMEOUT = Duration.ofMinutes(5);

  private final Responder responder;
  private final String storageVersion;
  private final byte[] chunk = new byte[CHUNK_BYTES];
  private Runnable throttleStep = () -> {};
  private int filled;
  private long remainingBytes;

  SnapshotCall(Responder responder, String storageVersion) {
    this.responder = responder;
    this.storageVersion = storageVersion;
    responder.setOnReadyHandler(this::signal);
    responder.setOnDoneHandler(this::signal);
  }

  void run(LocalStore store) {
    try (ReadView view = store.view()) {
      BackupThrottle throttle = new BackupThrottle(System.nanoTime(), store.revision());
      throttleStep = () -> pause(throttle.pauseNanos(System.nanoTime(), store.revision()));
      SnapshotFileWriter backup = SnapshotFileWriter.measure(view, throttleStep);
      remainingBytes = backup.sizeBytes();
      long startNanos = System.nanoTime();
      LOG.atInfo()
          .addKeyValue("total-bytes", backup.sizeBytes())
          .addKeyValue("revision", view.revision())
          .addKeyValue("storage-version", storageVersion)
          .log("sending database snapshot to client");
      byte[] sha256 = backup.writeTo(this::write);
      flush();
      awaitWritable();
      responder.sendAndClose(response(UnsafeByteOperations.unsafeWrap(sha256)));
      LOG.atInfo()
          .addKeyValue("total-bytes", backup.sizeBytes())
          .addKeyValue("took", GoDuration.formatMillis(System.nanoTime() - startNanos))
          .log("successfully sent database snapshot to client");
    } catch (CallEndedException callEndedException) {
      responder.fail(EtcdError.STOPPED); // no effect if the call has ended for another reason
      LOG.atWarn()
          .addKeyValue("remaining-bytes", remainingBytes)
          .log("stopped sending database snapshot to client");
    } catch (IOException | RuntimeException e) {
      responder.failInternal(e);
    }
  }

  private synchronized void signal() {
    notifyAll();
  }

  private void write(byte[] bytes, int length) throws IOException {
    for (int from = 0; from < length; ) {
      int part = Math.min(length - from, CHUNK_BYTES - filled);
      System.arraycopy(bytes, from, chunk, filled, part);
      filled += part;
      from += part;
      if (filled == CHUNK_BYTES) {
        flush();
      }
    }
  }

  private void flush() throws IOException {
    if (filled == 0) {
      return;
    }
    throttleStep.run();
    awaitWritable();
    remainingBytes -= filled;
    responder.sendMessage(response(ByteString.copyFrom(chunk, 0, filled)));
    filled = 0;
  }

  private CompositeMessage response(ByteString blob) {
    return CompositeMessage.of(
        SnapshotResponse.newBuilder()
            .setRemainingBytes(remainingBytes)
            .setBlob(blob)
            .setVersion(storageVersion)
            .build());
  }

  private synchronized void pause(long nanos) throws CallEndedException {
    long deadline = System.nanoTime() + nanos;
    throwIfEnded();
    for (long timeLeft = nanos; timeLeft > 0; timeLeft = deadline - System.nanoTime()) {
      awaitSignal(timeLeft);
    }
  }

  private synchronized void awaitSignal(long nanos) throws CallEndedException {
    try {
      TimeUnit.NANOSECONDS.timedWait(this, nanos);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    throwIfEnded();
  }

  private synchronized void throwIfEnded() throws CallEndedException {
    if (Thread.currentThread().isInterrupted() || responder.isDone()) {
      throw new CallEndedException();
    }
  }

  private synchronized void awaitWritable() throws CallEndedException {
    long deadline = System.nanoTime() + STALL_TIMEOUT.toNanos();
    throwIfEnded();
    while (!responder.isReady()) {
      long timeLeft = deadline - System.nanoTime();
      if (timeLeft <= 0) {
        responder.fail(
            Status.ABORTED.withDescription(
                "etcdserver: snapshot stream aborted: client has not read for five minutes"));
        throw new CallEndedException();
      }
      awaitSignal(timeLeft);
    }
  }

  /** Unwinds the backup when the call has ended early. */
  private static final class CallEndedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    CallEndedException() {
      super(null, null, false, false);
    }
  }
}
