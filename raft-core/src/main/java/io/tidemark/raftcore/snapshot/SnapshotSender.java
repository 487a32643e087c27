package io.tidemark.raftcore.snapshot;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.stub.StreamObserver;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.jspecify.annotations.Nullable;

/**
 * Sends one snapshot to a follower over Ratis's InstallSnapshot RPC, in place of Ratis's own
 * sender.
 *
 * <p>Ratis registers a chunk as pending only after sending it. A response that arrives in between
 * aborts the transfer, and the follower receives nothing until a timeout. Ratis also keeps every
 * chunk on the heap until that timeout, even after it is acknowledged, which can exhaust the heap.
 * This class keeps only the sizes of the chunks in flight.
 *
 * <p>The appender thread sends, and responses arrive on a network thread. The state is guarded by
 * this object's lock.
 *
 * <p>Compare etcd-raft's {@code MsgSnap}.
 */
public final class SnapshotSender implements StreamObserver<InstallSnapshotReplyProto> {
  private final long maxInflightBytes;
  private final Duration replyTimeout;
  private final BooleanSupplier shouldContinue;
  private final Consumer<InstallSnapshotReplyProto> replyListener;

  @GuardedBy("this")
  private int ackedChunks;

  /** The sizes of the unacknowledged chunks, oldest first. */
  @GuardedBy("this")
  private final Deque<Integer> inflight = new ArrayDeque<>();

  @GuardedBy("this")
  private long inflightBytes;

  @GuardedBy("this")
  private @Nullable Throwable failure;

  /**
   * Creates the sender for one transfer.
   *
   * @param maxInflightBytes no further chunk is sent while this many bytes are unacknowledged
   * @param replyTimeout how long to wait for each response
   * @param shouldContinue checked after a chunk is built and before it is sent, because a chunk
   *     carries the term at the time it was built
   * @param replyListener called for each response, on the network thread
   */
  public SnapshotSender(
      long maxInflightBytes,
      Duration replyTimeout,
      BooleanSupplier shouldContinue,
      Consumer<InstallSnapshotReplyProto> replyListener) {
    this.maxInflightBytes = maxInflightBytes;
    this.replyTimeout = replyTimeout;
    this.shouldContinue = shouldContinue;
    this.replyListener = replyListener;
  }

  /**
   * Sends the chunks and blocks until the follower has acknowledged all of them. Always closes the
   * stream.
   *
   * @param stream a stream that has this object as its response observer
   * @throws IOException if a chunk is rejected or not acknowledged in time, the stream fails, or
   *     the sender is stopped
   */
  public void send(
      Iterable<InstallSnapshotRequestProto> chunks,
      StreamObserver<InstallSnapshotRequestProto> stream)
      throws IOException, InterruptedException {
    try {
      for (InstallSnapshotRequestProto chunk : chunks) {
        awaitInflightBelow(maxInflightBytes);
        if (!shouldContinue.getAsBoolean()) {
          throw new IOException("the sender was stopped");
        }
        recordSent(chunk.getSerializedSize());
        stream.onNext(chunk);
      }
      awaitInflightBelow(0);
    } catch (Throwable e) {
      stream.onError(e);
      throw e;
    }
    stream.onCompleted();
  }

  private synchronized void recordSent(int bytes) {
    inflight.add(bytes);
    inflightBytes += bytes;
  }

  /** Waits until fewer bytes, or no chunks, are in flight. */
  private synchronized void awaitInflightBelow(long bytes)
      throws IOException, InterruptedException {
    while (!inflight.isEmpty() && (inflightBytes >= bytes || failure != null)) {
      int before = ackedChunks;
      long deadline = System.nanoTime() + replyTimeout.toNanos();
      while (ackedChunks == before) {
        long remainingNanos = deadline - System.nanoTime();
        if (failure != null) {
          throw new IOException(
              "chunk " + ackedChunks + " was not acknowledged: " + failure, failure);
        }
        if (remainingNanos <= 0) {
          throw new IOException("chunk " + ackedChunks + " was not acknowledged in time");
        }
        TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
      }
    }
  }

  @Override
  public void onNext(InstallSnapshotReplyProto reply) {
    replyListener.accept(reply);
    switch (reply.getResult()) {
      case SUCCESS, ALREADY_INSTALLED -> recordAck();
      default -> onError(new IOException("the follower responded with " + reply.getResult()));
    }
  }

  private synchronized void recordAck() {
    if (failure == null && !inflight.isEmpty()) {
      inflightBytes -= inflight.remove();
      ackedChunks++;
      notifyAll();
    }
  }

  @Override
  public synchronized void onError(Throwable cause) {
    if (failure == null) {
      failure = cause;
      notifyAll();
    }
  }

  @Override
  public void onCompleted() {
    onError(new EOFException("the follower closed the stream"));
  }
}
