package io.tidemark.raftcore.ratis;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.util.Iterator;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * The requests that send a snapshot, with their bytes mapped from its files instead of in the heap.
 *
 * <p>Ratis keeps each request until its time-out, answered or not: 6 s' worth of a store. On a disk
 * that reads 50 MB/s that was more than a leader had, and when it had ended, more than the next.
 *
 * <p>Each request also has the leader's newest configuration, whose entry may come after the
 * snapshot's last. The receiver would drop it with the next entries that it gets, and go by the one
 * from before the snapshot until that entry is there. So the last request dates it no later than
 * the snapshot. The others don't: after a transfer that is given up, the log may bring another
 * configuration for that index, and Ratis wouldn't start with both.
 *
 * <p>The files don't change while anything is mapped, and may be deleted.
 *
 * @param requests as Ratis makes them: one chunk each, file after file
 * @param files of the snapshot, in the order they are sent
 */
record SnapshotChunks(Iterable<InstallSnapshotRequestProto> requests, List<FileInfo> files)
    implements Iterable<InstallSnapshotRequestProto> {

  @Override
  public Iterator<InstallSnapshotRequestProto> iterator() {
    Iterator<InstallSnapshotRequestProto> inHeap = requests.iterator();
    return new Iterator<>() {
      private int file;

      @Override
      public boolean hasNext() {
        return inHeap.hasNext();
      }

      @Override
      public InstallSnapshotRequestProto next() {
        InstallSnapshotRequestProto.Builder request = inHeap.next().toBuilder();
        FileChunkProto.Builder chunk = request.getSnapshotChunkBuilder().getFileChunksBuilder(0);
        chunk.setData(UnsafeByteOperations.unsafeWrap(map(files.get(file), chunk)));
        if (chunk.getDone()) {
          file++;
        }
        long last = request.getSnapshotChunk().getTermIndex().getIndex();
        if (request.getSnapshotChunk().getDone()
            && request.getLastRaftConfigurationLogEntryProto().getIndex() > last) {
          request.getLastRaftConfigurationLogEntryProtoBuilder().setIndex(last);
        }
        return request.build();
      }
    };
  }

  private static MappedByteBuffer map(FileInfo file, FileChunkProto.Builder chunk) {
    try (FileChannel channel = FileChannel.open(file.getPath(), StandardOpenOption.READ)) {
      return channel.map(FileChannel.MapMode.READ_ONLY, chunk.getOffset(), chunk.getData().size());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
