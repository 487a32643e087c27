package io.tidemark.raftcore.ratis.snapshot;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to send a snapshot, in Ratis's messages.
 *
 * <p>Ratis's own sender notes a chunk after it has sent it: an answer that comes in between ends
 * the transfer, and the follower hears nothing until a time-out. It also keeps each chunk in the
 * heap for that long, answered or not.
 *
 * <p>The appender's thread sends; answers come on a network thread. The lock is this object.
 */
public final class SnapshotSender implements StreamObserver<InstallSnapshotReplyProto> {
  /** One travels while the other is written. */
  private static final int MAX_INFLIGHT_CHUNKS = 2;

  private final Duration replyTimeout;
  private final BooleanSupplier shouldContinue;
  private final Consumer<InstallSnapshotReplyProto> replyListener;

  @GuardedBy("this")
  private int ackedChunks;

  @GuardedBy("this")
  private @Nullable Throwable failure;

  /**
   * A transfer that hasn't begun.
   *
   * @param replyTimeout how long the next answer may take
   * @param shouldContinue asked before each chunk goes, after it was made: it carries the term of
   *     that time
   * @param replyListener is told of each answer, on the network thread
   */
  public SnapshotSender(
      Duration replyTimeout,
      BooleanSupplier shouldContinue,
      Consumer<InstallSnapshotReplyProto> replyListener) {
    this.replyTimeout = replyTimeout;
    this.shouldContinue = shouldContinue;
    this.replyListener = replyListener;
  }

  /**
   * Blocks until the follower has taken all chunks, and ends the stream in any case.
   *
   * @param stream whose answers come to this object
   * @throws IOException if it hasn't, as far as is known
   */
  public void send(
      Iterable<InstallSnapshotRequestProto> chunks,
      StreamObserver<InstallSnapshotRequestProto> stream)
      throws IOException, InterruptedException {
    try {
      int sent = 0;
      for (InstallSnapshotRequestProto chunk : chunks) {
        awaitAcks(sent + 1 - MAX_INFLIGHT_CHUNKS);
        if (!shouldContinue.getAsBoolean()) {
          throw new IOException("the sender was stopped");
        }
        stream.onNext(capConfigurationIndex(chunk));
        sent++;
      }
      awaitAcks(sent);
    } catch (Throwable e) {
      stream.onError(e);
      throw e;
    }
    stream.onCompleted();
  }

  /**
   * Each chunk has the leader's newest configuration, whose entry may come after the snapshot's
   * last. The receiver would drop it with the next entries that it gets, and go by the one from
   * before the snapshot until that entry is there. So the last chunk dates it no later than the
   * snapshot. The others don't: after a transfer that is given up, the log may bring another
   * configuration for that index, and Ratis wouldn't start with both.
   */
  private static InstallSnapshotRequestProto capConfigurationIndex(
      InstallSnapshotRequestProto chunk) {
    long snapshotIndex = chunk.getSnapshotChunk().getTermIndex().getIndex();
    if (!chunk.getSnapshotChunk().getDone()
        || chunk.getLastRaftConfigurationLogEntryProto().getIndex() <= snapshotIndex) {
      return chunk;
    }
    InstallSnapshotRequestProto.Builder capped = chunk.toBuilder();
    capped.getLastRaftConfigurationLogEntryProtoBuilder().setIndex(snapshotIndex);
    return capped.build();
  }

  private synchronized void awaitAcks(int chunks) throws IOException, InterruptedException {
    while (ackedChunks < chunks) {
      int before = ackedChunks;
      long deadline = System.nanoTime() + replyTimeout.toNanos();
      while (ackedChunks == before) {
        long remainingNanos = deadline - System.nanoTime();
        if (failure != null) {
          throw new IOException("chunk " + ackedChunks + " wasn't taken: " + failure, failure);
        }
        if (remainingNanos <= 0) {
          throw new IOException("chunk " + ackedChunks + " stays without an answer");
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
      default -> onError(new IOException("the follower says " + reply.getResult()));
    }
  }

  private synchronized void recordAck() {
    if (failure == null) {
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
    onError(new EOFException("the follower ended the stream"));
  }
}
