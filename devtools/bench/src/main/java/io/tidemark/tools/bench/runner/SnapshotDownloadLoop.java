package io.tidemark.tools.bench.runner;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.SnapshotRequest;
import io.tidemark.api.etcdserverpb.SnapshotResponse;
import io.tidemark.tools.bench.client.BenchChannelPool;
import io.tidemark.tools.bench.client.BenchMethodDescriptors;
import io.tidemark.tools.bench.client.ClientLoops;
import io.tidemark.tools.bench.report.LatencyRecorder;
import java.io.UncheckedIOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.LongAdder;

/**
 * Repeatedly downloads a snapshot from the first endpoint and discards the data. It requests one
 * message at a time, like a client that writes to a file.
 *
 * <p>The benchmark thread starts and stops the loop. Messages arrive on an event loop, which starts
 * the next download while holding this object's lock.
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
   * Creates the loop without starting it.
   *
   * @param recorder receives the errors of failed downloads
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

  /** Returns the number of completed downloads. */
  long completedCount() {
    return completedCount.sum();
  }

  /** Returns the total bytes received, including those of the download in progress. */
  long receivedBytes() {
    return receivedBytes.sum();
  }

  /**
   * Cancels the download in progress, which could take minutes for a large store, and waits for the
   * call to close.
   */
  void stop() throws InterruptedException {
    synchronized (this) {
      stopped = true;
      call.cancel("benchmark finished", null);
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
