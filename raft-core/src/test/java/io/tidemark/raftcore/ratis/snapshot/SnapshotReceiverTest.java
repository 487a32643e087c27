package io.tidemark.raftcore.ratis.snapshot;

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
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A snapshot of which a part didn't come to the disk is never taken for whole. */
class SnapshotReceiverTest {
  private static final Duration PATIENCE = Duration.ofMillis(20);

  @TempDir Path group;

  private final List<Object> taken = new ArrayList<>();
  private final List<IOException> faults = new ArrayList<>();
  private int pauses;
  private Runnable ratis = () -> {};
  private Executor disk = Runnable::run;

  @Test
  void nothingFollowsWhatCouldNotBeSynced() throws IOException {
    ServerCall.Listener<InstallSnapshotRequestProto> call = call();
    Path arriving = Files.createDirectories(group.resolve("tmp/snapshot-id/cp-1_2"));
    Files.writeString(arriving.resolve("a"), "a");
    Files.createDirectory(arriving.resolve("b")); // can't be written to
    call.onMessage(chunkOf("a"));
    call.onMessage(chunkOf("moved already"));
    call.onMessage(chunkOf("b"));
    assertThrows(UncheckedIOException.class, () -> call.onMessage(chunkOf("a")));
    call.onMessage(chunkOf("a"));
    assertEquals(List.of(chunkOf("a"), chunkOf("moved already"), chunkOf("b")), taken);

    call().onMessage(chunkOf("a"));
    assertEquals(4, taken.size());
  }

  /** A leader that hears nobody for an election timeout would begin again. */
  @Test
  void aSlowDiskHoldsUpOnlyTheLastChunk() throws Exception {
    List<Runnable> syncs = new ArrayList<>();
    disk = syncs::add;
    ServerCall.Listener<InstallSnapshotRequestProto> call = call();
    Path arriving = Files.createDirectories(group.resolve("tmp/snapshot-id/cp-1_2"));
    Files.writeString(arriving.resolve("a"), "a");
    for (int n = 1; n <= 3; n++) {
      call.onMessage(chunkOf("a"));
      assertEquals(n, taken.size());
    }
    assertEquals(1, syncs.size());
    InstallSnapshotRequestProto.Builder last = chunkOf("a").toBuilder();
    last.getSnapshotChunkBuilder().setDone(true);
    Thread end = new Thread(() -> call.onMessage(last.build()));
    end.start();
    while (end.getState() != Thread.State.WAITING) { // that is, without an end
      assertTrue(end.isAlive());
      Thread.onSpinWait();
    }
    assertEquals(3, taken.size());
    for (int n = 0; n < 3; n++) {
      syncs.get(n).run();
    }
    end.join();
    assertEquals(4, taken.size());
  }

  @Test
  void whatWasGivenUpGoesWhenTheNextAttemptBegins() throws IOException {
    Path old = Files.createDirectories(group.resolve("tmp/snapshot-old/cp-1_1"));
    Files.writeString(old.resolve("a"), "a");
    call().onMessage(chunkOf("a"));
    assertTrue(Files.exists(old), "a refused chunk begins nothing");
    Path arriving = Files.createDirectories(group.resolve("tmp/snapshot-id/cp-1_2"));
    Files.writeString(arriving.resolve("a"), "a");
    call().onMessage(chunkOf("a"));
    assertFalse(Files.exists(group.resolve("tmp/snapshot-old")));
    assertTrue(Files.exists(arriving.resolve("a")));
  }

  @Test
  void aSnapshotThatNeverGetsToItsPlaceIsAFault() throws IOException {
    Path arriving = Files.createDirectories(group.resolve("tmp/snapshot-id"));
    call().onMessage(chunkOf("a"));
    ratis =
        () -> {
          pauses++;
          assertDoesNotThrow(() -> Files.move(arriving, group.resolve("sm")));
        };
    call().onMessage(chunkOf("a"));
    assertEquals(List.of(), faults);
    Files.createDirectories(arriving);
    ratis = () -> pauses++;
    call().onMessage(chunkOf("a"));
    assertEquals(1, faults.size());
  }

  private ServerCall.Listener<InstallSnapshotRequestProto> call() {
    return new SnapshotReceiver(
            group, snapshot -> {}, () -> pauses, faults::add, PATIENCE, task -> disk.execute(task))
        .interceptCall(
            new NoopServerCall(),
            new Metadata(),
            (ratis, headers) ->
                new ServerCall.Listener<>() {
                  @Override
                  public void onMessage(InstallSnapshotRequestProto message) {
                    taken.add(message);
                    ratis.run();
                  }
                });
  }

  private static InstallSnapshotRequestProto chunkOf(String file) {
    FileChunkProto chunk = FileChunkProto.newBuilder().setFilename("sm/cp-1_2/" + file).build();
    return InstallSnapshotRequestProto.newBuilder()
        .setSnapshotChunk(SnapshotChunkProto.newBuilder().setRequestId("id").addFileChunks(chunk))
        .build();
  }

  /** A call whose answers nobody reads. */
  private static final class NoopServerCall
      extends ServerCall<InstallSnapshotRequestProto, InstallSnapshotReplyProto> {
    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(InstallSnapshotReplyProto message) {}

    @Override
    public void close(Status status, Metadata trailers) {}

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public MethodDescriptor<InstallSnapshotRequestProto, InstallSnapshotReplyProto>
        getMethodDescriptor() {
      return RaftServerProtocolServiceGrpc.getInstallSnapshotMethod();
    }
  }
}
