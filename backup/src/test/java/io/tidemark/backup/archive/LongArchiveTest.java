package io.tidemark.backup.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.backup.archive.ArchiveObject.Kind;
import io.tidemark.backup.archive.ArchiveObject.State;
import io.tidemark.backup.storage.ObjectStore;
import io.tidemark.raftcore.LogReader;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.EntryCodec;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what is listed, read and retained of an archive with many pages of objects. */
@Tag("slow")
final class LongArchiveTest {
  private static final String TIMELINE = "20200101T000000.000Z-abc";
  private static final int SEGMENTS_PER_SNAPSHOT = 1800;
  private static final ArchiveListener NO_PROBLEMS = problem -> fail(problem);

  @TempDir Path directory;

  /** Counts the reads of a directory, and fills it without an fsync for each object. */
  private static final class CountingStore implements ObjectStore {
    final Path root;
    final ObjectStore store;
    int listings;
    int names;
    int reads;

    CountingStore(Path root) {
      this.root = root;
      this.store = ObjectStore.open(root.toString());
    }

    @Override
    public void put(String name, Content content) throws IOException {
      try (OutputStream out = Files.newOutputStream(root.resolve(name))) {
        content.writeTo(out);
      }
    }

    @Override
    public InputStream get(String name) throws IOException {
      reads++;
      return store.get(name);
    }

    @Override
    public List<Item> list(String prefix, String startAfter, int limit) throws IOException {
      assertTrue(limit <= Listing.MAX_PAGE_SIZE);
      List<Item> items = store.list(prefix, startAfter, limit);
      listings++;
      names += items.size();
      return items;
    }

    @Override
    public void delete(String name) throws IOException {
      store.delete(name);
    }

    @Override
    public void close() throws IOException {
      store.close();
    }
  }

  private static Instant timeOf(long index) {
    return Instant.ofEpochSecond(1_600_000_000 + 2 * index);
  }

  /** Each segment has one entry, whose index is also its revision. */
  private void fill(int segments) throws IOException {
    Archive archive = new Archive(new CountingStore(directory), ArchiveKeys.NONE);
    var commands = List.of(Command.put(PutRequest.getDefaultInstance()).encode());
    for (Kind kind : Kind.values()) {
      Files.createDirectories(directory.resolve(kind.prefix(TIMELINE)));
      for (long i = 1; i <= segments; i += kind == Kind.SEGMENT ? 1 : SEGMENTS_PER_SNAPSHOT) {
        State start = kind == Kind.SEGMENT ? new State(i - 1, i - 1) : State.NONE;
        var object =
            new ArchiveObject(
                kind, TIMELINE, start, new State(i, i), i, timeOf(i), true, i, "", 0, "");
        var entry =
            new LogReader.Entry(
                1, EntryCodec.encode(new BatchId(1, 1, i), timeOf(i).toEpochMilli(), commands));
        archive.upload(
            object,
            out -> {
              if (kind == Kind.SEGMENT) {
                SegmentCodec.write(object, index -> entry, out);
              }
            });
      }
    }
  }

  /** Asserts the objects of a plan, and returns the numbers of listings, listed names and reads. */
  private static List<Integer> plan(Path root, RestorePoint point, long snapshot, long end)
      throws IOException {
    CountingStore store = new CountingStore(root);
    Archive archive = new Archive(store, ArchiveKeys.NONE);
    RestorePlan plan =
        RestorePlan.find(archive, new Catalog(archive, TIMELINE), point, NO_PROBLEMS);
    List<Long> indexes = new ArrayList<>(List.of(plan.snapshot().lastIndex()));
    plan.forEachSegment(segment -> indexes.add(segment.lastIndex()));
    assertEquals(LongStream.rangeClosed(snapshot, end).boxed().toList(), indexes);
    return List.of(store.listings, store.names, store.reads);
  }

  @Test
  void restoreListsAndReadsOnlyWhatItNeeds() throws IOException {
    fill(6000);
    assertEquals(List.of(2, 4 + 600, 0), plan(directory, RestorePoint.LATEST, 5401, 6000));
    assertEquals(
        List.of(2, 4 + Listing.FIRST_PAGE_SIZE, 0),
        plan(directory, RestorePoint.ofRevision(1900), 1801, 1901));
    assertEquals(1, plan(directory, RestorePoint.ofTime(timeOf(3700)), 3601, 3700).get(2));
    assertEquals(1, plan(directory, RestorePoint.ofTime(timeOf(3601)), 3601, 3601).get(2));

    CountingStore store = new CountingStore(directory);
    Archive archive = new Archive(store, ArchiveKeys.NONE);
    assertEquals(
        6004,
        new ArchiveVerifier(archive, new Catalog(archive, TIMELINE), NO_PROBLEMS)
            .verifyChains()
            .objects());
    assertEquals(6000, store.reads, "the first snapshot, and the segments after it");

    // One snapshot with another key rules out the others.
    Archive keyed =
        Archive.open(
            directory.toString(), Files.writeString(directory.resolve("key"), "k".repeat(32)));
    Catalog catalog = new Catalog(keyed, TIMELINE);
    catalog.markDamaged(catalog.snapshots().findFirst().orElseThrow());
    assertEquals(
        "cannot restore the latest state: no snapshot can be read",
        assertThrows(
                IOException.class,
                () -> RestorePlan.find(keyed, catalog, RestorePoint.LATEST, NO_PROBLEMS))
            .getMessage());
  }

  @Test
  @Tag("long")
  void archiveIsSearchedAndVerifiedInAHeapThatIsSmallerThanItsListing() throws Exception {
    fill(200_000);
    Path log = directory.resolve("output");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx24m",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                LongArchiveTest.class.getName(),
                directory.toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertEquals(0, process.waitFor(), Files.readString(log));
    } finally {
      process.destroyForcibly();
    }
  }

  /** Runs in the JVM with the small heap. */
  public static void main(String[] arguments) throws IOException {
    Path root = Path.of(arguments[0]);
    assertEquals(List.of(2, 112 + 200, 0), plan(root, RestorePoint.LATEST, 199_801, 200_000));
    assertEquals(1, plan(root, RestorePoint.ofTime(timeOf(90_100)), 90_001, 90_100).get(2));
    try (Archive archive = Archive.open(arguments[0], null)) {
      var result = new ArchiveVerifier(archive, archive.catalog(null, ""), NO_PROBLEMS).verifyAll();
      assertEquals(
          List.of(200_000L), result.chains().stream().map(c -> c.end().revision()).toList());
    }
  }
}
