package io.tidemark.mvcc.rocksdb;

import com.google.common.io.ByteStreams;
import io.tidemark.common.io.DurableFiles;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Creates a checkpoint from the files that RocksDB has already flushed. RocksDB's own checkpoint
 * always flushes again, and waits until that flush would not stall writes. Under heavy writes this
 * takes as long as flushing two full sets of memtables, while the Raft log keeps growing.
 *
 * <p>Thread-safe. Blocks on disk I/O.
 */
final class CheckpointFiles {
  private static final String CURRENT = "CURRENT";

  private CheckpointFiles() {}

  /**
   * Creates and fsyncs the checkpoint in {@code target}. After a failure the directory is unusable.
   */
  static void copy(RocksDB db, Path target) throws RocksDBException, IOException {
    Files.createDirectory(target);
    db.disableFileDeletions();
    try {
      RocksDB.LiveFiles live = db.getLiveFiles(false);
      for (String listed : live.files) {
        String name = listed.substring(listed.lastIndexOf('/') + 1);
        Path file = Path.of(db.getName(), name);
        if (name.endsWith(".sst")) {
          linkOrCopy(file, target.resolve(name));
        } else if (name.startsWith("MANIFEST-")) {
          // The MANIFEST keeps growing, and RocksDB may have switched to a new one by now, so copy
          // only the listed size and write CURRENT to match.
          copyPrefix(file, live.manifestFileSize, target.resolve(name));
          Files.writeString(target.resolve(CURRENT), name + "\n");
        } else if (!name.equals(CURRENT)) {
          copyPrefix(file, Files.size(file), target.resolve(name));
        }
      }
    } finally {
      db.enableFileDeletions();
    }
    DurableFiles.fsyncFile(target.resolve(CURRENT));
    DurableFiles.fsyncDirectory(target);
  }

  private static void linkOrCopy(Path sstFile, Path copy) throws IOException {
    try {
      Files.createLink(copy, sstFile);
    } catch (UnsupportedOperationException | FileSystemException hardLinksUnsupported) {
      copyPrefix(sstFile, Files.size(sstFile), copy);
    }
  }

  private static void copyPrefix(Path file, long bytes, Path copy) throws IOException {
    try (InputStream from = Files.newInputStream(file);
        OutputStream to = Files.newOutputStream(copy)) {
      if (ByteStreams.limit(from, bytes).transferTo(to) < bytes) {
        throw new EOFException(file + " is shorter than " + bytes + " bytes");
      }
    }
    DurableFiles.fsyncFile(copy);
  }
}
