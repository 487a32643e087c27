package io.tidemark.ctl.bench.runner;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.SnapshotRequest;
import io.tidemark.api.etcdserverpb.SnapshotResponse;
import io.tidemark.ctl.bench.client.BenchChannelPool;
import io.tidemark.ctl.bench.client.BenchMethodDescriptors;
import io.tidemark.ctl.bench.client.ClientLoops;
import io.tidemark.ctl.bench.report.LatencyRecorder;
import java.io.UncheckedIOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.LongAdder;

/**
 * Takes one backup after another from the first member and drops what arrives, one message asked
 * for at a time as a client that writes a file does.
 *
 * <p>Thread: started and stopped by the thread that runs the load; messages arrive on an event
 * loop, which goes on with the next call, under the lock of this object.
 */
final class SnapshotDownloadLoop extends ClientCall.Listener<byte[]> {
  private final BenchChannelPool benchChannelPool;
  private final LatencyRecorder recorder;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final LongAdder completedCount = new LongAdder();
  private final LongAdder receivedBytes = new LongAdder();
  private boolean stopped;
  private volatile ClientCall<MessageLite, byte[]> call;

  /**
   * None is taken yet.
   *
   * @param recorder counts backups that break off
   */
  SnapshotDownloadLoop(BenchChannelPool benchChannelPool, LatencyRecorder recorder) {
    this.benchChannelPool = benchChannelPool;
    this.recorder = recorder;
    this.call = newCall();
  }

  private ClientCall<MessageLite, byte[]> newCall() {
    return benchChannelPool
        .channel(0, 0)
        .newCall(BenchMethodDescriptors.SNAPSHOT, CallOptions.DEFAULT);
  }

  void start() {
    call.start(this, new Metadata());
    call.request(1);
    call.sendMessage(SnapshotRequest.getDefaultInstance());
    call.halfClose();
  }

  /** Backups that came to their end. */
  long completedCount() {
    return completedCount.sum();
  }

  /** Of all backups, also of the one under way. */
  long receivedBytes() {
    return receivedBytes.sum();
  }

  /** Gives up the one under way: of a large store it would take minutes. */
  void stop() throws InterruptedException {
    synchronized (this) {
      stopped = true;
      call.cancel("enough", null);
    }
    closed.await();
  }

  @Override
  public void onMessage(byte[] message) {
    try {
      receivedBytes.add(SnapshotResponse.parseFrom(message).getBlob().size());
    } catch (InvalidProtocolBufferException e) {
      throw new UncheckedIOException(e);
    }
    call.request(1);
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    synchronized (this) {
      if (status.isOk()) {
        completedCount.increment();
        if (!stopped) {
          call = newCall();
          start();
          return;
        }
      } else if (!stopped) {
        recorder.recordError("backup: " + ClientLoops.formatStatus(status));
      }
    }
    closed.countDown();
  }
}
