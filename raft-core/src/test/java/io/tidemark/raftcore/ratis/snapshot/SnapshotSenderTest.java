package io.tidemark.raftcore.ratis.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.IntConsumer;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A transfer counts as done when every chunk was taken, whenever the answers come. */
class SnapshotSenderTest {
  private static final List<InstallSnapshotRequestProto> FIVE =
      Collections.nCopies(5, InstallSnapshotRequestProto.getDefaultInstance());

  private final List<InstallSnapshotRequestProto> sent = new ArrayList<>();
  private final List<String> ends = new ArrayList<>();
  private final List<InstallSnapshotReplyProto> heard = new ArrayList<>();
  private boolean wanted = true;
  private final SnapshotSender transfer =
      new SnapshotSender(Duration.ofMillis(10), () -> wanted, heard::add);

  @ParameterizedTest
  @EnumSource(names = {"SUCCESS", "ALREADY_INSTALLED"})
  void answersMayComeBeforeSendingHasReturned(InstallSnapshotResult result) throws Exception {
    send(FIVE, chunk -> answer(result));
    assertEquals(FIVE, sent);
    assertEquals(5, heard.size());
    assertEquals(List.of("completed"), ends);
  }

  @ParameterizedTest
  @CsvSource({"0, 2", "2, 4", "4, 5"})
  void silenceEndsItWithTwoChunksUnderWayAtMost(int answered, int sentInAll) {
    assertEquals(
        "chunk " + answered + " stays without an answer",
        failure(
            chunk -> {
              if (chunk < answered) {
                answer(InstallSnapshotResult.SUCCESS);
              }
            }));
    assertEquals(sentInAll, sent.size());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3, 4})
  void noLaterAnswerMakesUpForARefusal(int refused) {
    assertEquals(
        "chunk " + refused + " wasn't taken: java.io.IOException: the follower says NOT_LEADER",
        failure(
            chunk ->
                answer(
                    chunk == refused
                        ? InstallSnapshotResult.NOT_LEADER
                        : InstallSnapshotResult.SUCCESS)));
  }

  @Test
  void aStreamThatEndsEarlyIsNoSuccess() {
    assertEquals(
        "chunk 0 wasn't taken: java.io.EOFException: the follower ended the stream",
        failure(chunk -> transfer.onCompleted()));
  }

  @Test
  void whoLeadsNoMoreSendsNoMore() {
    assertEquals("the sender was stopped", failure(chunk -> wanted = false));
    assertEquals(1, sent.size());
  }

  @ParameterizedTest
  @CsvSource({"true, 6, 6", "true, 7, 7", "true, 8, 7", "false, 8, 8"})
  void theLastConfigurationIsNoLaterThanTheSnapshot(boolean done, long newest, long dated)
      throws Exception {
    InstallSnapshotRequestProto.Builder request = InstallSnapshotRequestProto.newBuilder();
    request.getSnapshotChunkBuilder().setDone(done).getTermIndexBuilder().setIndex(7);
    request.getLastRaftConfigurationLogEntryProtoBuilder().setIndex(newest);
    send(List.of(request.build()), chunk -> answer(InstallSnapshotResult.SUCCESS));
    assertEquals(dated, sent.get(0).getLastRaftConfigurationLogEntryProto().getIndex());
  }

  private void answer(InstallSnapshotResult result) {
    transfer.onNext(InstallSnapshotReplyProto.newBuilder().setResult(result).build());
  }

  private String failure(IntConsumer onChunk) {
    IOException failed = assertThrows(IOException.class, () -> send(FIVE, onChunk));
    assertEquals(List.of("cancelled"), ends);
    return String.valueOf(failed.getMessage());
  }

  private void send(List<InstallSnapshotRequestProto> chunks, IntConsumer onChunk)
      throws IOException, InterruptedException {
    transfer.send(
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
