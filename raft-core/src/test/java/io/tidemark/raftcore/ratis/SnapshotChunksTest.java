package io.tidemark.raftcore.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.server.storage.FileChunkReader;
import org.apache.ratis.server.storage.FileInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a snapshot is sent by says the same as Ratis's own requests, and holds no heap. */
class SnapshotChunksTest {
  private static final int CHUNK = 10_000;

  @TempDir Path directory;

  @Test
  void bytesAreTheFilesOwnAndOutsideTheHeap() throws IOException {
    List<FileInfo> files = new ArrayList<>();
    for (int size : new int[] {25_000, 0, CHUNK, 1}) {
      byte[] content = new byte[size];
      new Random(size).nextBytes(content);
      Path file = Files.write(directory.resolve("f" + size), content);
      files.add(new FileInfo(file, null));
    }
    List<InstallSnapshotRequestProto> inHeap = asRatisDoes(files);
    List<InstallSnapshotRequestProto> mapped = new ArrayList<>();
    new SnapshotChunks(inHeap, files).forEach(mapped::add);

    for (FileInfo file : files) {
      Files.delete(file.getPath());
    }
    assertEquals(inHeap, mapped);
    for (InstallSnapshotRequestProto request : mapped) {
      FileChunkProto chunk = request.getSnapshotChunk().getFileChunks(0);
      assertTrue(chunk.getData().asReadOnlyByteBuffer().isDirect(), chunk.getFilename());
    }
  }

  @ParameterizedTest
  @CsvSource({"true, 6, 6", "true, 7, 7", "true, 8, 7", "false, 8, 8"})
  void theLastConfigurationIsNoLaterThanTheSnapshot(boolean done, long newest, long sent)
      throws IOException {
    List<FileInfo> files =
        List.of(new FileInfo(Files.writeString(directory.resolve("f"), "f"), null));
    InstallSnapshotRequestProto.Builder request = asRatisDoes(files).get(0).toBuilder();
    request.getSnapshotChunkBuilder().setDone(done).getTermIndexBuilder().setIndex(7);
    request.getLastRaftConfigurationLogEntryProtoBuilder().setIndex(newest);

    var dated = new SnapshotChunks(List.of(request.build()), files).iterator().next();

    assertEquals(sent, dated.getLastRaftConfigurationLogEntryProto().getIndex());
  }

  private static List<InstallSnapshotRequestProto> asRatisDoes(List<FileInfo> files)
      throws IOException {
    List<InstallSnapshotRequestProto> requests = new ArrayList<>();
    for (FileInfo file : files) {
      try (FileChunkReader reader =
          FileChunkReader.newInstance(file, file.getPath().getFileName())) {
        FileChunkProto chunk;
        do {
          chunk = reader.readFileChunk(CHUNK);
          requests.add(
              InstallSnapshotRequestProto.newBuilder()
                  .setSnapshotChunk(SnapshotChunkProto.newBuilder().addFileChunks(chunk))
                  .build());
        } while (!chunk.getDone());
      }
    }
    return requests;
  }
}
