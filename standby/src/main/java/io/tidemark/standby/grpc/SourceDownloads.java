package io.tidemark.standby.grpc;

import com.codahale.metrics.Counter;
import io.grpc.Channel;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.SnapshotRequest;
import io.tidemark.api.etcdserverpb.SnapshotResponse;
import io.tidemark.backup.SnapshotContents;
import io.tidemark.raftcore.snapshot.SnapshotFiles;
import io.tidemark.standby.cluster.StandbyException;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;

/** The directory in which a member keeps what it has yet to copy. Thread-safe; blocks. */
public final class SourceDownloads {
  /** The file, and as much again for the store and the log, which a full disk would stop. */
  private static final int COPIES_ON_DISK = 2;

  /** A spool may take this much, or else the size of the source, at which a snapshot is cheaper. */
  private static final long MIN_SPOOL_BYTES = 256 << 20;

  private final Path directory;
  private final Counter downloads;

  /**
   * Deletes what an earlier process has left in the directory.
   *
   * @param downloads counts the snapshots
   */
  public SourceDownloads(Path directory, Counter downloads) throws IOException {
    this.directory = directory;
    this.downloads = downloads;
    SnapshotFiles.delete(directory);
  }

  /** Returns a spool that leaves most of the free space to a snapshot and to the store. */
  WatchSpool newSpool(long sourceBytes) throws IOException {
    Path file = Files.createTempFile(Files.createDirectories(directory), "watch", ".spool");
    long free = Files.getFileStore(directory).getUsableSpace();
    return new WatchSpool(file, Math.min(Math.max(MIN_SPOOL_BYTES, sourceBytes), free / 8));
  }

  /**
   * Downloads a snapshot. After a failure, the caller closes the channel, which ends the stream.
   */
  SnapshotContents snapshot(Channel source) throws IOException {
    downloads.inc();
    Path file = Files.createTempFile(Files.createDirectories(directory), "snapshot", ".db");
    try {
      try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
        copy(source, out);
      }
      return SnapshotContents.open(file);
    } finally {
      Files.delete(file); // it stays readable until it is closed
    }
  }

  private void copy(Channel source, OutputStream out) throws IOException {
    Iterator<SnapshotResponse> parts =
        MaintenanceGrpc.newBlockingStub(source).snapshot(SnapshotRequest.getDefaultInstance());
    for (boolean first = true; parts.hasNext(); first = false) {
      SnapshotResponse part = parts.next();
      if (first) {
        requireSpace(COPIES_ON_DISK * part.getRemainingBytes());
      }
      part.getBlob().writeTo(out);
    }
  }

  private void requireSpace(long bytes) throws IOException {
    long free = Files.getFileStore(directory).getUsableSpace();
    if (free < bytes) {
      throw new StandbyException(
          "a snapshot of the source needs %d bytes in %s, but only %d are free; enlarge the volume, or defragment the source"
              .formatted(bytes, directory, free));
    }
  }
}
