package io.tidemark.backup;

import com.google.protobuf.InvalidProtocolBufferException;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The database of a stopped etcd member that is known to have all writes of that member. etcd
 * acknowledges a write once it is in the WAL, and commits it to the database later. The member
 * cannot start while this object is open. Not thread-safe; blocks on disk I/O.
 */
public final class EtcdDatabase implements Closeable {
  private static final Path FILE = Path.of("member", "snap", "db");
  private static final String SAVE =
      "run `etcdctl snapshot save FILE`, and then `tidemarkctl snapshot restore FILE`";

  private final Path file;
  private final @Nullable EtcdWal wal;

  private EtcdDatabase(Path file, @Nullable EtcdWal wal) {
    this.file = file;
    this.wal = wal;
  }

  /**
   * Compares a database with its WAL.
   *
   * @param path a data directory, the database in one, or a file from {@code snapshot save}
   * @param walDirectory etcd's {@code --wal-dir}, or null; a WAL in the data directory takes
   *     precedence
   * @throws IOException with a user-facing message, if etcd is running, or if the database may lack
   *     a write
   */
  public static EtcdDatabase open(Path path, @Nullable Path walDirectory) throws IOException {
    Path file = Files.isDirectory(path) ? path.resolve(FILE) : path;
    Path own = defaultWalDirectory(file);
    Path directory =
        walDirectory == null || (own != null && EtcdWal.exists(own)) ? own : walDirectory;
    EtcdWal wal = directory != null && EtcdWal.exists(directory) ? EtcdWal.open(directory) : null;
    EtcdDatabase database = new EtcdDatabase(file, wal);
    try {
      database.check();
      return database;
    } catch (IOException | RuntimeException e) {
      database.close();
      throw e;
    }
  }

  private static @Nullable Path defaultWalDirectory(Path file) throws IOException {
    Path real = file.toRealPath();
    return real.endsWith("snap/db") ? real.resolveSibling("../wal") : null;
  }

  private void check() throws IOException {
    if (wal != null && !wal.tryLock()) {
      throw new IOException(
          "etcd is running on %s, which lacks its latest writes. Stop etcd with SIGTERM, or %s"
              .formatted(file, SAVE));
    }
    long applied;
    Set<String> members = new HashSet<>();
    try (SnapshotFileReader reader =
        SnapshotFileReader.open(file, SnapshotFileReader.HashCheck.IF_PRESENT)) {
      applied = MetaBucket.consistentIndex(reader.bbolt());
      reader.bbolt().forEachEntry("members", (id, member) -> members.add(id.toStringUtf8()));
    }
    if (SnapshotFileReader.hasChecksum(Files.size(file))) {
      return;
    }
    if (wal == null) {
      throw new IOException(
          ("%s may lack writes that are only in etcd's WAL, which was not found. Give its directory"
                  + " with --etcd-wal-dir. Or start etcd, %s")
              .formatted(file, SAVE));
    }
    try {
      if (wal.hasWritesAfter(applied)) {
        throw new IOException(
            "%s lacks writes that are only in etcd's WAL, as after a crash. Start etcd again, %s"
                .formatted(file, SAVE));
      }
    } catch (EOFException | InvalidProtocolBufferException e) {
      throw new IOException(
          "%s may lack writes, because etcd's WAL is torn or damaged. Start etcd again, %s"
              .formatted(file, SAVE),
          e);
    }
    if (wal.highestIndex() < applied || !members.contains(Long.toHexString(wal.memberId()))) {
      throw new IOException(
          "the WAL is not that of %s, or its member was removed. Check --etcd-wal-dir, or %s"
              .formatted(file, SAVE));
    }
  }

  /** Returns the bbolt file. */
  public Path file() {
    return file;
  }

  @Override
  public void close() throws IOException {
    if (wal != null) {
      wal.close();
    }
  }
}
