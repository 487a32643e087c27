package io.tidemark.raftcore.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.common.collect.Lists;
import io.grpc.stub.StreamObserver;
import io.tidemark.raftcore.testing.ToyCluster;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.IntConsumer;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a transfer succeeds only when every chunk is acknowledged, regardless of the timing of
 * the responses.
 */
class SnapshotSenderTest {
  private static final InstallSnapshotRequestProto CHUNK =
      InstallSnapshotRequestProto.newBuilder().setLeaderTerm(Long.MAX_VALUE).build();
  private static final List<InstallSnapshotRequestProto> FIVE_CHUNKS =
      Collections.nCopies(5, CHUNK);

  private final List<InstallSnapshotRequestProto> sent = new ArrayList<>();
  private final List<String> ends = new ArrayList<>();
  private final List<InstallSnapshotReplyProto> replies = new ArrayList<>();
  private boolean running = true;
  private final SnapshotSender sender =
      new SnapshotSender(
          2L * CHUNK.getSerializedSize(), Duration.ofMillis(10), () -> running, replies::add);

  @ParameterizedTest
  @EnumSource(names = {"SUCCESS", "ALREADY_INSTALLED"})
  void acceptsRepliesBeforeSendReturns(InstallSnapshotResult result) throws Exception {
    send(FIVE_CHUNKS, chunk -> reply(result));
    assertEquals(FIVE_CHUNKS, sent);
    assertEquals(5, replies.size());
    assertEquals(List.of("completed"), ends);
  }

  @ParameterizedTest
  @CsvSource({"0, 2", "2, 4", "4, 5"})
  void timesOutWithAFullWindow(int acked, int totalSent) {
    assertEquals(
        "chunk " + acked + " was not acknowledged in time",
        failure(chunk -> {
          if (chunk < acked) {
            reply(InstallSnapshotResult.SUCCESS);
          }
        }));
    assertEquals(totalSent, sent.size());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3, 4})
  void rejectedChunkFailsTransfer(int rejected) {
    assertEquals(
        "chunk "
            + rejected
            + " was not acknowledged: java.io.IOException: the follower responded with NOT_LEADER",
        failure(chunk ->
            reply(
                chunk == rejected
                    ? InstallSnapshotResult.NOT_LEADER
                    : InstallSnapshotResult.SUCCESS)));
  }

  @Test
  void windowHoldsMoreChunksOfSmallFiles() {
    InstallSnapshotRequestProto small = CHUNK.toBuilder().setLeaderTerm(1).build();
    assertThrows(IOException.class, () -> send(Collections.nCopies(100, small), chunk -> {}));
    assertEquals(2 * CHUNK.getSerializedSize() / small.getSerializedSize(), sent.size());
  }

  @Test
  void earlyEndOfStreamFailsTransfer() {
    assertEquals(
        "chunk 0 was not acknowledged: java.io.EOFException: the follower closed the stream",
        failure(chunk -> sender.onCompleted()));
  }

  @Test
  void stopsSendingAfterLosingLeadership() {
    assertEquals("the sender was stopped", failure(chunk -> running = false));
    assertEquals(1, sent.size());
  }

  @Test
  void keepsNoSentChunkOnTheHeap() throws Exception {
    List<WeakReference<?>> earlier = new ArrayList<>();
    send(
        Lists.transform(FIVE_CHUNKS, chunk -> chunk.toBuilder().setLeaderTerm(1).build()),
        unused -> {
          ToyCluster.await(
              "the earlier chunks to be collected",
              () -> {
                System.gc();
                return earlier.stream().allMatch(chunk -> chunk.get() == null);
              });
          earlier.add(new WeakReference<>(sent.remove(0)));
          reply(InstallSnapshotResult.SUCCESS);
        });
    assertEquals(5, earlier.size());
  }

  private void reply(InstallSnapshotResult result) {
    sender.onNext(InstallSnapshotReplyProto.newBuilder().setResult(result).build());
  }

  private String failure(IntConsumer onChunk) {
    IOException failed = assertThrows(IOException.class, () -> send(FIVE_CHUNKS, onChunk));
    assertEquals(List.of("cancelled"), ends);
    return String.valueOf(failed.getMessage());
  }

  private void send(List<InstallSnapshotRequestProto> chunks, IntConsumer onChunk)
      throws IOException, InterruptedException {
    sender.send(
        chunks,
        new StreamObserver<>() {
          @Override
          public void onNext(InstallSnapshotRequestProto chunk) {
            sent.add(chunk);
            onChunk.accept(sent.size() - 1);
          }

          @Override
          public void onError(Throwable cause) {
            ends.add("cancelled");
          }

          @Override
          public void onCompleted() {
            ends.add("completed");
          }
        });
  }
}
