package io.tidemark.backup.archive;

import io.tidemark.backup.SnapshotFileWriter;
import io.tidemark.backup.SnapshotRestore;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.rocksdb.RocksDbLibrary;
import io.tidemark.raftcore.ratis.LogReader;
import io.tidemark.raftcore.snapshot.SnapshotFiles;
import io.tidemark.statemachine.KvStateMachine;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.command.EntryFormatException;
import io.tidemark.statemachine.member.InitialCluster;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Verifies a timeline, or turns a point in it into a snapshot file. For that it loads a snapshot
 * into a temporary store, and applies the log with the same state machine as a member. The
 * temporary files need about twice the size of the store.
 *
 * <p>Not thread-safe; blocks on I/O. All exceptions have user-facing messages.
 */
public final class ArchiveRestorer implements Closeable {
  private final Archive archive;
  private final Catalog catalog;
  private final Path scratch;
  private final Listener listener;
  private long remainingBytes;

  /** Observes a restore or a verification. */
  public interface Listener {
    /** Reports that more stored bytes have been downloaded, and how many are left. */
    void onProgress(long bytes, long remainingBytes);

    /** Reports a missing or damaged object that does not end the operation. */
    void onProblem(String description);
  }

  /**
   * A restored point.
   *
   * @param file a snapshot file, which exists until the restorer is closed
   */
  public record Result(Path file, long revision) {}

  /**
   * Creates a restorer.
   *
   * @param scratch a directory that the restorer empties now, and deletes when it is closed
   */
  public ArchiveRestorer(Archive archive, Catalog catalog, Path scratch, Listener listener)
      throws IOException {
    this.archive = archive;
    this.catalog = catalog;
    this.scratch = scratch;
    this.listener = listener;
    SnapshotFiles.delete(scratch);
    Files.createDirectories(scratch);
    if (Files.getFileStore(scratch).supportsFileAttributeView("posix")) {
      Files.setPosixFilePermissions(scratch, PosixFilePermissions.fromString("rwx------"));
    }
  }

  /**
   * Reads every object, reports the missing and damaged ones to the listener, and returns the
   * intact ones.
   */
  public Catalog verify() throws IOException {
    catalog.chains().stream()
        .map(Catalog.Chain::gap)
        .filter(Objects::nonNull)
        .forEach(listener::onProblem);
    remainingBytes = catalog.bytes();
    return new Catalog(catalog.timeline(), intact(catalog.snapshots()), intact(catalog.segments()));
  }

  private List<ArchiveObject> intact(List<ArchiveObject> objects) throws IOException {
    List<ArchiveObject> intact = new ArrayList<>();
    for (ArchiveObject object : objects) {
      try {
        download(object);
        intact.add(object);
      } catch (DamagedArchiveException e) {
        listener.onProblem(String.valueOf(e.getMessage()));
      }
    }
    return intact;
  }

  /**
   * Writes the state at a point as a snapshot file. If the nearest snapshot is damaged, starts from
   * an earlier one.
   *
   * @throws IOException if the point cannot be restored exactly; the message has the last point
   *     before it that can
   */
  public Result restore(RestorePoint point, MvccLimits limits) throws IOException {
    // A snapshot at the very revision may include later changes of users or leases, so it is the
    // last choice. The result is then the same whenever the archive is read.
    List<ArchiveObject> candidates =
        new ArrayList<>(catalog.snapshots().stream().filter(point::isAfter).toList());
    Collections.reverse(candidates);
    catalog.snapshots().stream()
        .filter(snapshot -> !point.isAfter(snapshot) && !point.isBefore(snapshot))
        .forEach(candidates::add);
    if (candidates.isEmpty()) {
      throw new IOException(
          "cannot restore "
              + point
              + ": the oldest restorable point is "
              + describe(catalog.snapshots().get(0)));
    }
    RocksDbLibrary.load(scratch);
    String firstProblem = null;
    for (ArchiveObject snapshot : candidates) {
      Catalog.Chain chain = catalog.chainFrom(snapshot);
      String problem = checkReaches(chain, point);
      if (problem == null) {
        List<ArchiveObject> segments = needed(chain, point);
        remainingBytes = snapshot.size() + segments.stream().mapToLong(ArchiveObject::size).sum();
        problem = load(snapshot, limits);
        if (problem == null) {
          return replay(snapshot, segments, point, limits);
        }
      }
      firstProblem = firstProblem == null ? problem : firstProblem;
    }
    throw new DamagedArchiveException("cannot restore " + point + ": " + firstProblem);
  }

  /** Returns why a chain ends before a point, or null if it does not. */
  private @Nullable String checkReaches(Catalog.Chain chain, RestorePoint point) {
    ArchiveObject newestSnapshot = catalog.snapshots().get(catalog.snapshots().size() - 1);
    boolean isLast = chain.gap() == null && chain.end().lastIndex() >= newestSnapshot.lastIndex();
    if (!point.isAfter(chain.end()) || (isLast && point.equals(RestorePoint.LATEST))) {
      return null;
    }
    String cause =
        isLast
            ? "the archive ends earlier (it also does if the cluster has been idle since)"
            : Objects.requireNonNullElse(
                chain.gap(), "log entries are missing after " + chain.end().name());
    return cause + "; the last restorable point is " + describe(chain.end());
  }

  /** Returns the segments up to the one that contains a point. */
  private static List<ArchiveObject> needed(Catalog.Chain chain, RestorePoint point) {
    long whole = chain.segments().stream().takeWhile(point::isAfter).count();
    return point.isAfter(chain.snapshot())
        ? chain.segments().stream().limit(whole + 1).toList()
        : List.of();
  }

  /** Loads a snapshot into the temporary store. Returns null, or the problem if it is damaged. */
  private @Nullable String load(ArchiveObject snapshot, MvccLimits limits) throws IOException {
    try {
      SnapshotRestore.loadForReplay(
          download(snapshot), snapshot.name(), scratch.resolve("store"), limits);
      return null;
    } catch (DamagedArchiveException e) {
      listener.onProblem(String.valueOf(e.getMessage()));
      return e.getMessage() + ", and no earlier snapshot leads to that point";
    }
  }

  private Result replay(
      ArchiveObject snapshot, List<ArchiveObject> segments, RestorePoint point, MvccLimits limits)
      throws IOException {
    Path file = scratch.resolve("snapshot.db");
    long revision;
    try (MvccStore store = MvccStore.open(scratch.resolve("store"), limits, "restore")) {
      KvStateMachine machine =
          new KvStateMachine(store, new InitialCluster(0, List.of()), new AuthStore());
      ArchiveObject reached = snapshot;
      for (ArchiveObject segment : segments) {
        // An entry that was uploaded before the time precedes it, even if its member's clock is
        // ahead.
        RestorePoint bound = point.isAfter(segment) ? RestorePoint.LATEST : point;
        try {
          if (!SegmentCodec.read(
              segment,
              download(segment),
              (index, entry) -> apply(machine, store, index, entry, bound))) {
            break;
          }
          if (store.revision() != segment.revision()) {
            throw new DamagedArchiveException(
                "applying " + segment.name() + " leads to revision " + store.revision());
          }
        } catch (DamagedArchiveException e) {
          throw new DamagedArchiveException(
              "cannot restore "
                  + point
                  + ": "
                  + e.getMessage()
                  + "; the last restorable point is "
                  + describe(reached));
        }
        reached = segment;
      }
      Files.deleteIfExists(scratch.resolve("object"));
      try (ReadView view = store.view();
          OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
        SnapshotFileWriter.measure(view, () -> {}).writeWithChecksum(out);
        revision = view.revision();
      }
    } catch (StorageException | EntryFormatException | IllegalStateException e) {
      throw new IOException("cannot restore " + point + ": " + e.getMessage(), e);
    }
    SnapshotFiles.delete(scratch.resolve("store"));
    return new Result(file, revision);
  }

  /**
   * Applies an entry as far as it precedes the point, and returns whether the point is still ahead.
   */
  private static boolean apply(
      KvStateMachine machine,
      MvccStore store,
      long index,
      LogReader.Entry entry,
      RestorePoint point) {
    if (entry.commands().isEmpty()) {
      machine.advance(entry.term(), index);
    } else if (index > store.applied().index()) {
      if (Instant.ofEpochMilli(EntryCodec.peekTimeMillis(entry.commands())).isAfter(point.time())) {
        return false;
      }
      machine.applyUpTo(entry.term(), index, entry.commands(), point.revision());
    }
    return store.revision() < point.revision();
  }

  private Path download(ArchiveObject object) throws IOException {
    Path file = scratch.resolve("object");
    archive.download(
        object,
        file,
        bytes -> {
          remainingBytes = Math.max(0, remainingBytes - bytes);
          listener.onProgress(bytes, remainingBytes);
        });
    return file;
  }

  private static String describe(ArchiveObject object) {
    return "revision " + object.revision() + " at " + object.time();
  }

  /** Deletes the temporary files. */
  @Override
  public void close() throws IOException {
    SnapshotFiles.delete(scratch);
  }
}
