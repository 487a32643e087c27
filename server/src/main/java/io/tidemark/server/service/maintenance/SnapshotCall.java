package io.tidemark.server.service.maintenance;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.SnapshotResponse;
import io.tidemark.backup.SnapshotFileWriter;
import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.common.metrics.BucketHistogram;
import io.tidemark.member.store.LocalStore;
import io.tidemark.mvcc.PinnedView;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.flow.Charge;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.Responder;
import java.io.IOException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams one backup to a client. Each step of the file is written on a backup thread when the
 * socket has taken the previous one, so a slow client holds no thread. The pin of the backup is
 * renewed for as long as the call makes progress.
 */
final class SnapshotCall {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotCall.class);

  /** The same chunk size as in etcd. */
  private static final int CHUNK_BYTES = 32 * 1024;

  private static final Status EXPIRED =
      Status.ABORTED.withDescription(
          "etcdserver: snapshot stream aborted: client has not read for five minutes");

  private final long startNanos = System.nanoTime();
  private final Executor executor;
  private final Responder responder;
  private final String storageVersion;
  private final Charge heldBytes;
  private final PinnedView pin;

  /** Confined to the steps, which never overlap. */
  private @Nullable SnapshotFileWriter file;

  /** What is left to send of the last step, or null while the next one is queued or runs. */
  @GuardedBy("this")
  private @Nullable ByteString unsent;

  @GuardedBy("this")
  private long remainingBytes;

  /** Pins the latest applied state. May block. */
  SnapshotCall(Executor executor, Responder responder, LocalStore store, String storageVersion) {
    this.executor = executor;
    this.responder = responder;
    this.storageVersion = storageVersion;
    this.heldBytes = CallAttributes.memory(responder.attributes()).newCharge();
    try (ReadView view = store.view()) {
      this.pin = view.pinForBackup();
    }
  }

  /** Runs the first step, on a backup thread. */
  void start(BucketHistogram durationSeconds) {
    responder.setOnDoneHandler(
        () -> {
          release();
          durationSeconds.observe((System.nanoTime() - startNanos) / 1e9);
        });
    step();
  }

  private void step() {
    try (ReadView view = pin.open()) {
      if (view == null) {
        responder.fail(EXPIRED);
        return;
      }
      if (file == null) {
        file = measure(view);
      }
      if (file.hasNext()) {
        ByteString pages = file.next(view, SnapshotFileWriter.STEP_BYTES);
        onStep(pages, file.heldBytes());
      } else {
        LOG.atInfo()
            .addKeyValue("total-bytes", file.sizeBytes())
            .addKeyValue("took", GoDuration.formatMillis(System.nanoTime() - startNanos))
            .log("successfully sent database snapshot to client");
        send(ByteString.copyFrom(file.checksum()), 0, responder::complete);
      }
    } catch (IOException e) {
      responder.failInternal(e);
    }
  }

  private SnapshotFileWriter measure(ReadView view) throws IOException {
    SnapshotFileWriter measured = SnapshotFileWriter.measure(view, this::onMeasuring);
    synchronized (this) {
      remainingBytes = measured.sizeBytes();
    }
    LOG.atInfo()
        .addKeyValue("total-bytes", measured.sizeBytes())
        .addKeyValue("revision", view.revision())
        .addKeyValue("storage-version", storageVersion)
        .log("sending database snapshot to client");
    return measured;
  }

  private void onMeasuring() {
    pin.renew();
    if (Thread.currentThread().isInterrupted() || responder.isDone()) {
      responder.fail(EtcdError.STOPPED); // no effect if the call has ended for another reason
      throw new CancellationException();
    }
  }

  private synchronized void onStep(ByteString pages, int writerBytes) {
    if (!responder.isDone()) {
      // The writer also keeps the buffer of its last page, which may be as large as the step.
      heldBytes.set(2L * pages.size() + writerBytes);
      unsent = pages;
      sendNext();
    }
  }

  private synchronized void sendNext() {
    pin.renew();
    if (unsent != null && unsent.isEmpty()) {
      unsent = null;
      ReadHandler.submit(executor, responder, this::step);
    } else if (unsent != null) {
      ByteString chunk = unsent.substring(0, Math.min(CHUNK_BYTES, unsent.size()));
      unsent = unsent.substring(chunk.size());
      remainingBytes -= chunk.size();
      send(chunk, remainingBytes, this::sendNext);
    }
  }

  private synchronized void release() {
    pin.close();
    heldBytes.release();
    unsent = null;
    if (remainingBytes > 0) {
      LOG.atWarn()
          .addKeyValue("remaining-bytes", remainingBytes)
          .log("stopped sending database snapshot to client");
    }
  }

  private void send(ByteString blob, long remaining, Runnable onSent) {
    ByteString message =
        SnapshotResponse.newBuilder()
            .setRemainingBytes(remaining)
            .setBlob(blob)
            .setVersion(storageVersion)
            .build()
            .toByteString();
    responder.sendInParts(message, message.size(), null, onSent);
  }
}
