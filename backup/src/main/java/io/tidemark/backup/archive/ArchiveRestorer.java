package io.tidemark.backup.archive;

import io.tidemark.backup.SnapshotFileWriter;
import io.tidemark.backup.SnapshotRestore;
import io.tidemark.backup.archive.ArchiveObject.State;
import io.tidemark.backup.bbolt.CorruptFileException;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.rocksdb.RocksDbLibrary;
import io.tidemark.raftcore.LogReader;
import io.tidemark.raftcore.snapshot.SnapshotFiles;
import io.tidemark.statemachine.EntryApplier;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.statemachine.cluster.InitialCluster;
import io.tidemark.statemachine.command.EntryFormatException;
import io.tidemark.statemachine.stamp.LogDigest;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/**
 * Turns a point in a timeline into a snapshot file. For that it loads a snapshot into a temporary
 * store, and applies the log with the same state machine as a member. The temporary files need
 * about twice the size of the store.
 *
 * <p>Not thread-safe; blocks on I/O. All exceptions have user-facing messages.
 */
public final class ArchiveRestorer implements Closeable {
  private final Archive archive;
  private final Path scratch;
  private final ArchiveListener listener;
  private long remainingBytes;

  /**
   * A restored point.
   *
   * @param file a snapshot file, which exists until the restorer is closed
   * @param plan the objects that were used
   */
  public record Result(Path file, long revision, RestorePlan plan) {}

  /**
   * Creates a restorer.
   *
   * @param scratch a directory that the restorer empties now, and deletes when it is closed
   */
  public ArchiveRestorer(Archive archive, Path scratch, ArchiveListener listener)
      throws IOException {
    this.archive = archive;
    this.scratch = scratch;
    this.listener = listener;
    SnapshotFiles.delete(scratch);
    Files.createDirectories(scratch);
    if (Files.getFileStore(scratch).supportsFileAttributeView("posix")) {
      Files.setPosixFilePermissions(scratch, PosixFilePermissions.fromString("rwx------"));
    }
  }

  /**
   * Writes the state at a point as a snapshot file. If an object is damaged, reports it and starts
   * again without it.
   *
   * @throws IOException if the point cannot be restored exactly; the message has the last point
   *     before it that can
   */
  public Result restore(Catalog catalog, RestorePoint point, MvccLimits limits) throws IOException {
    while (true) {
      try {
        return restore(RestorePlan.find(archive, catalog, point, listener), limits);
      } catch (DamagedArchiveException e) {
        listener.onProblem(String.valueOf(e.getMessage()));
        catalog.markDamaged(e.object);
      } catch (StorageException
          | EntryFormatException
          | IllegalStateException
          | UncheckedIOException e) {
        throw new IOException("cannot restore " + point + ": " + e.getMessage(), e);
      }
    }
  }

  private Result restore(RestorePlan plan, MvccLimits limits) throws IOException {
    RocksDbLibrary.load(scratch);
    remainingBytes = plan.bytes();
    Path directory = scratch.resolve("store");
    SnapshotFiles.delete(directory);
    try {
      SnapshotRestore.loadForReplay(download(plan.snapshot()), directory, limits);
    } catch (CorruptFileException e) {
      throw new DamagedArchiveException(plan.snapshot(), "is damaged: " + e.getMessage());
    }
    Path file = scratch.resolve("snapshot.db");
    long revision;
    try (MvccStore store = MvccStore.open(directory, limits, "restore")) {
      replay(store, plan);
      Files.deleteIfExists(scratch.resolve("object"));
      try (ReadView view = store.view();
          OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
        SnapshotFileWriter.measure(view, () -> {}).writeWithChecksum(view, out);
        revision = view.revision();
      }
    }
    SnapshotFiles.delete(directory);
    return new Result(file, revision, plan);
  }

  /** The state machine holds all leases and roles, so it must not outlive this method. */
  private void replay(MvccStore store, RestorePlan plan) throws IOException {
    EntryApplier machine =
        new EntryApplier(store, new InitialCluster(0, List.of()), new AuthStore());
    checkState(store, plan.snapshot());
    plan.forEachSegment(segment -> {
      try (InputStream in = new BufferedInputStream(Files.newInputStream(download(segment)))) {
        if (SegmentCodec.read(segment, in, (index, entry) -> apply(machine, plan, index, entry))) {
          checkState(store, segment);
        }
      }
      return true;
    });
  }

  /** Applies an entry as far as it precedes the point, and returns whether all of it does. */
  private static boolean apply(
      EntryApplier machine, RestorePlan plan, long index, LogReader.Entry entry) {
    if (index > plan.lastIndex()) {
      return false;
    }
    if (entry.commands().isEmpty()) {
      machine.advance(entry.term(), index);
      return true;
    }
    return machine.applyUpTo(entry.term(), index, entry.commands(), plan.revision());
  }

  /** Fails unless the store is in the state that the name of an object promises. */
  private static void checkState(MvccStore store, ArchiveObject object)
      throws DamagedArchiveException {
    try (ReadView view = store.view()) {
      State state = State.of(view.applied().index(), LogDigest.load(view).checksum());
      if (!state.equals(object.end()) || view.revision() != object.revision()) {
        throw new DamagedArchiveException(object, "does not lead to the state in its name");
      }
    }
  }

  /** Downloads all of an object, so that none of it is used before its checksum is verified. */
  private Path download(ArchiveObject object) throws IOException {
    Path file = scratch.resolve("object");
    try (OutputStream out = Files.newOutputStream(file)) {
      archive.download(
          object,
          out,
          bytes -> {
            remainingBytes = Math.max(0, remainingBytes - bytes);
            listener.onProgress(bytes, remainingBytes);
          });
    }
    return file;
  }

  /** Deletes the temporary files. */
  @Override
  public void close() throws IOException {
    SnapshotFiles.delete(scratch);
  }
}
