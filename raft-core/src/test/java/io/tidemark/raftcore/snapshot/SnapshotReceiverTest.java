package io.tidemark.raftcore.snapshot;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the fsync, backpressure and cleanup of incoming snapshots. A snapshot must never be
 * installed after a failed fsync.
 */
class SnapshotReceiverTest {
  private static final Duration TIMEOUT = Duration.ofMillis(20);

  @TempDir Path groupDir;

  private final List<Object> forwarded = new ArrayList<>();
  private final List<IOException> fatalErrors = new ArrayList<>();
  private int pauses;
  private Runnable ratis = () -> {};
  private Executor fsyncExecutor = Runnable::run;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void rejectsALateChunkOfAReplacedTransfer(boolean isLast) throws IOException {
    Consumer<InstallSnapshotRequestProto> abandoned = call();
    Files.createDirectories(groupDir.resolve("tmp/snapshot-id"));
    abandoned.accept(chunkOf("a"));

    InstallSnapshotRequestProto.Builder newer = chunkOf("a").toBuilder();
    newer.getSnapshotChunkBuilder().setRequestId("newer");
    Files.createDirectories(groupDir.resolve("tmp/snapshot-newer"));
    call().accept(newer.build());

    InstallSnapshotRequestProto.Builder late = chunkOf("b").toBuilder();
    late.getSnapshotChunkBuilder().setRequestIndex(1).setDone(isLast);
    assertThrows(UncheckedIOException.class, () -> abandoned.accept(late.build()));
    assertEquals(List.of(chunkOf("a"), newer.build()), forwarded);
    assertEquals(List.of(), fatalErrors);
  }

  @Test
  void dropsChunksAfterFailedFsync() throws IOException {
    Consumer<InstallSnapshotRequestProto> call = call();
    Path tempDir = Files.createDirectories(groupDir.resolve("tmp/snapshot-id/checkpoint-1_2"));
    Files.writeString(tempDir.resolve("a"), "a");
    Files.createDirectory(tempDir.resolve("b")); // a directory makes the fsync fail
    call.accept(chunkOf("a"));
    call.accept(chunkOf("moved already"));
    call.accept(chunkOf("b"));
    assertEquals(1, fatalErrors.size());
    assertThrows(UncheckedIOException.class, () -> call.accept(chunkOf("a")));
    call.accept(chunkOf("a"));
    assertEquals(List.of(chunkOf("a"), chunkOf("moved already"), chunkOf("b")), forwarded);
  }

  /**
   * Blocking every chunk would leave the leader without responses for an election timeout, and the
   * transfer would restart.
   */
  @Test
  void slowDiskBlocksOnlyLastChunk() throws Exception {
    List<Runnable> fsyncs = new ArrayList<>();
    fsyncExecutor = fsyncs::add;
    Consumer<InstallSnapshotRequestProto> call = call();
    Path tempDir = Files.createDirectories(groupDir.resolve("tmp/snapshot-id/checkpoint-1_2"));
    Files.writeString(tempDir.resolve("a"), "a");
    for (int n = 1; n <= 3; n++) {
      call.accept(chunkOf("a"));
      assertEquals(n, forwarded.size());
    }
    assertEquals(1, fsyncs.size());
    InstallSnapshotRequestProto.Builder last = chunkOf("a").toBuilder();
    last.getSnapshotChunkBuilder().setDone(true);
    Thread lastChunkThread = new Thread(() -> call.accept(last.build()));
    lastChunkThread.start();
    // WAITING means a wait without a timeout
    while (lastChunkThread.getState() != Thread.State.WAITING) {
      assertTrue(lastChunkThread.isAlive());
      Thread.onSpinWait();
    }
    assertEquals(3, forwarded.size());
    for (int n = 0; n < 3; n++) {
      fsyncs.get(n).run();
    }
    lastChunkThread.join();
    assertEquals(4, forwarded.size());
  }

  @Test
  void deletesAbandonedTransferWhenNextBegins() throws IOException {
    Path old = Files.createDirectories(groupDir.resolve("tmp/snapshot-old/checkpoint-1_1"));
    Files.writeString(old.resolve("a"), "a");
    call().accept(chunkOf("a"));
    assertTrue(Files.exists(old), "a rejected chunk must not start a transfer");
    Path tempDir = Files.createDirectories(groupDir.resolve("tmp/snapshot-id/checkpoint-1_2"));
    Files.writeString(tempDir.resolve("a"), "a");
    call().accept(chunkOf("a"));
    assertFalse(Files.exists(groupDir.resolve("tmp/snapshot-old")));
    assertTrue(Files.exists(tempDir.resolve("a")));
  }

  @Test
  void failedSnapshotMoveIsFatal() throws IOException {
    Path tempDir = Files.createDirectories(groupDir.resolve("tmp/snapshot-id"));
    call().accept(chunkOf("a"));
    ratis =
        () -> {
          pauses++;
          assertDoesNotThrow(() -> Files.move(tempDir, groupDir.resolve("sm")));
        };
    call().accept(chunkOf("a"));
    assertEquals(List.of(), fatalErrors);
    Files.createDirectories(tempDir);
    ratis = () -> pauses++;
    call().accept(chunkOf("a"));
    assertEquals(1, fatalErrors.size());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void storesNoChunkAfterItIsClosed(boolean isLast) {
    SnapshotReceiver receiver = newReceiver();
    Consumer<InstallSnapshotRequestProto> call = call(receiver);
    receiver.close();

    InstallSnapshotRequestProto.Builder late = chunkOf("a").toBuilder();
    late.getSnapshotChunkBuilder().setDone(isLast);
    assertThrows(UncheckedIOException.class, () -> call.accept(late.build()));
    assertEquals(List.of(), forwarded);
    assertEquals(List.of(), fatalErrors);
  }

  @Test
  void closeWaitsForTheChunkThatIsBeingStored() throws InterruptedException {
    SnapshotReceiver receiver = newReceiver();
    Thread closer = new Thread(receiver::close);
    ratis =
        () -> {
          closer.start();
          while (closer.getState() != Thread.State.BLOCKED) {
            assertTrue(closer.isAlive());
            Thread.onSpinWait();
          }
        };
    call(receiver).accept(chunkOf("a"));
    closer.join();
    assertEquals(List.of(chunkOf("a")), forwarded);
  }

  private SnapshotReceiver newReceiver() {
    return new SnapshotReceiver(
        groupDir,
        snapshot -> {},
        () -> pauses,
        fatalErrors::add,
        TIMEOUT,
        task -> fsyncExecutor.execute(task));
  }

  private Consumer<InstallSnapshotRequestProto> call() {
    return call(newReceiver());
  }

  private Consumer<InstallSnapshotRequestProto> call(SnapshotReceiver receiver) {
    SnapshotReceiver.Transfer transfer = receiver.newTransfer();
    return request ->
        transfer.receive(
            request,
            () -> {
              forwarded.add(request);
              ratis.run();
            });
  }

  private static InstallSnapshotRequestProto chunkOf(String file) {
    FileChunkProto chunk =
        FileChunkProto.newBuilder().setFilename("sm/checkpoint-1_2/" + file).build();
    return InstallSnapshotRequestProto.newBuilder()
        .setSnapshotChunk(SnapshotChunkProto.newBuilder().setRequestId("id").addFileChunks(chunk))
        .build();
  }
}
