package io.tidemark.server.standby;

import com.codahale.metrics.Counter;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.SnapshotRequest;
import io.tidemark.api.etcdserverpb.SnapshotResponse;
import io.tidemark.backup.SnapshotContents;
import io.tidemark.raftcore.snapshot.SnapshotFiles;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Downloads snapshots of the source into a directory of this member. Thread-safe; blocks. */
final class SourceSnapshots {
  private static final Logger LOG = LoggerFactory.getLogger(SourceSnapshots.class);

  /** The file, and as much again for the store and the log, which a full disk would stop. */
  private static final int COPIES_ON_DISK = 2;

  private final Path directory;
  private final Counter downloads;

  /** Deletes what an earlier process has left in the directory. */
  SourceSnapshots(Path directory, Counter downloads) throws IOException {
    this.directory = directory;
    this.downloads = downloads;
    SnapshotFiles.delete(directory);
  }

  /**
   * Returns a snapshot with everything that the source had acknowledged before this call. After a
   * failure, the caller closes the connection, which ends the stream.
   */
  SnapshotContents download(SourceConnection source, String reason) throws IOException {
    LOG.atInfo().addKeyValue("reason", reason).log("downloading a snapshot of the source");
    var unused = source.revision();
    downloads.inc();
    Path file = Files.createTempFile(Files.createDirectories(directory), "snapshot", ".db");
    try {
      try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
        copy(source, out);
      }
      return new SnapshotContents(file);
    } finally {
      Files.delete(file); // it stays readable until it is closed
    }
  }

  private void copy(SourceConnection source, OutputStream out) throws IOException {
    Iterator<SnapshotResponse> parts =
        MaintenanceGrpc.newBlockingStub(source.channel())
            .snapshot(SnapshotRequest.getDefaultInstance());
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
