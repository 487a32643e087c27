package io.tidemark.backup.archive;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import com.google.protobuf.ByteString;
import io.tidemark.backup.archive.ArchiveObject.Kind;
import io.tidemark.backup.archive.ArchiveObject.State;
import io.tidemark.backup.storage.ObjectStore;
import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.raftcore.LogReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the format of log segments, and how the catalog joins them. */
@Tag("slow")
final class ArchiveTest {
  private static final String TIMELINE = "20270115T080000.000Z-abc";

  private static final long START_MILLIS = 1_800_000_000_123L;

  @TempDir Path directory;

  private static State state(long index) {
    return new State(index, 0xa00 + index);
  }

  private static ArchiveObject object(Kind kind, State start, State end, String keyId) {
    Instant time = Instant.ofEpochMilli(START_MILLIS + 1000 * end.index());
    return new ArchiveObject(
        kind, TIMELINE, start, end, 2 * end.index(), time, true, 77, keyId, 0, "");
  }

  private static ArchiveObject segment(State start, State end) {
    return object(Kind.SEGMENT, start, end, "");
  }

  private static ArchiveObject segment(long first, long last) {
    return segment(state(first - 1), state(last));
  }

  private static ArchiveObject snapshot(State state) {
    return object(Kind.SNAPSHOT, State.NONE, state, "");
  }

  private static byte[] download(Archive archive, ArchiveObject object) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    archive.download(object, out, bytes -> {});
    return out.toByteArray();
  }

  private Archive plainArchive() {
    return new Archive(ObjectStore.open(directory.toString()), ArchiveKeys.NONE);
  }

  private static void upload(Archive archive, ArchiveObject object, String contents)
      throws IOException {
    archive.upload(
        object,
        out ->
            SegmentCodec.write(
                object,
                index -> new LogReader.Entry(1, ByteString.copyFromUtf8(contents + index)),
                out));
  }

  private Catalog catalogOf(List<ArchiveObject> objects) throws IOException {
    for (ArchiveObject object : objects) {
      upload(plainArchive(), object, "");
    }
    return new Catalog(plainArchive(), TIMELINE);
  }

  private RestorePlan plan(Catalog catalog, RestorePoint point) throws IOException {
    return RestorePlan.find(plainArchive(), catalog, point, problem -> fail(problem));
  }

  private static List<String> names(ArchiveObject... objects) {
    return Stream.of(objects).map(ArchiveObject::name).toList();
  }

  private static List<String> names(RestorePlan plan) throws IOException {
    List<String> names = new ArrayList<>(names(plan.snapshot()));
    plan.forEachSegment(segment -> names.add(segment.name()));
    return names;
  }

  @Test
  void snapshotOnOneSideOfAForkDoesNotHideIt() throws IOException {
    Catalog catalog =
        catalogOf(List.of(snapshot(state(2)), segment(3, 4), snapshot(state(4)), segment(5, 8)));
    upload(plainArchive(), segment(state(2), new State(6, -1)), "copy");
    List<String> problems = new ArrayList<>();
    assertThrows(
        IOException.class,
        () -> RestorePlan.find(plainArchive(), catalog, RestorePoint.LATEST, problems::add));
    assertTrue(problems.get(0).contains("different copies"), problems::toString);
  }

  @Test
  void nameAndContentsOfASegmentHaveTheDocumentedFormat() throws IOException {
    ArchiveObject segment = segment(5, 6);
    String name =
        "log/20270115T080000.000Z-abc/0000000000000000006-5-r12-20270115T080006.123Z-e77"
            + "-0000000000000a04-0000000000000a06.v3.gz";
    assertEquals(name, segment.name());
    assertEquals(Optional.of(segment), ArchiveObject.parse(new ObjectStore.Item(name, 0, "")));
    assertEquals(Optional.empty(), ArchiveObject.parse(new ObjectStore.Item(name + ".bak", 0, "")));
    assertEquals(new State(6, 0xcd2662154e6d76b2L), State.of(6, 1));
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    SegmentCodec.write(
        segment,
        index -> new LogReader.Entry(2, ByteString.copyFromUtf8(index == 5 ? "" : "x")),
        out);
    assertEquals(
        "010077"
            + HexFormat.of().formatHex(name.getBytes(StandardCharsets.US_ASCII))
            + "0000000000000002"
            + "00000000"
            + "0000000000000002"
            + "00000001"
            + "78",
        HexFormat.of().formatHex(out.toByteArray()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ".v2"})
  void anArchiveOfAnEarlierReleaseIsNotListed(String format) throws IOException {
    for (ArchiveObject object : List.of(snapshot(state(4)), segment(5, 6))) {
      upload(plainArchive(), object, "");
      Files.move(
          directory.resolve(object.name()),
          directory.resolve(object.name().replace(".v3", format)));
    }
    for (Executable listing :
        List.<Executable>of(
            () -> plainArchive().timelines(),
            () -> plainArchive().catalog(TIMELINE, "--timeline"),
            () -> plainArchive().list(Kind.SEGMENT, TIMELINE, 0, 1))) {
      assertEquals(
          TidemarkVersion.earlierRelease("timeline " + TIMELINE + " of the archive")
              + ". If the archive has other timelines too, move the folders of this one out of it",
          assertThrows(IOException.class, listing).getMessage());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void noTruncationOrChangedByteYieldsOtherEntries(boolean encrypted) throws IOException {
    ArchiveKeys keys =
        encrypted
            ? ArchiveKeys.read(Files.writeString(directory.resolve("key"), "k".repeat(32)))
            : ArchiveKeys.NONE;
    Archive archive = new Archive(ObjectStore.open(directory.toString()), keys);
    ArchiveObject segment = object(Kind.SEGMENT, state(0), state(3), keys.currentId());
    upload(archive, segment, "secret");
    Path stored = directory.resolve(segment.name());
    byte[] contents = download(archive, segment);
    byte[] intact = Files.readAllBytes(stored);
    for (int i = 0; i < intact.length; i++) {
      Files.write(stored, Arrays.copyOf(intact, i));
      assertThrows(DamagedArchiveException.class, () -> archive.verify(segment));
      byte[] changed = intact.clone();
      changed[i] ^= 0x10;
      Files.write(stored, changed);
      try {
        byte[] downloaded = download(archive, segment);
        assertFalse(encrypted);
        assertArrayEquals(
            contents, downloaded, "gzip has header fields and padding that mean nothing");
      } catch (DamagedArchiveException expected) {
        assertTrue(
            String.valueOf(expected.getMessage()).startsWith(segment.name() + " is damaged: "));
      }
    }
  }

  @Test
  void unencryptedCopyOfAnotherObjectIsNamed() throws IOException {
    Archive archive = plainArchive();
    for (List<ArchiveObject> pair :
        List.of(
            List.of(segment(1, 1), segment(2, 2)),
            List.of(snapshot(state(1)), snapshot(state(2))))) {
      upload(archive, pair.get(0), "");
      Files.copy(directory.resolve(pair.get(0).name()), directory.resolve(pair.get(1).name()));
      assertEquals(
          pair.get(1).name() + " is damaged: it does not begin with its name",
          assertThrows(DamagedArchiveException.class, () -> archive.verify(pair.get(1)))
              .getMessage());
    }
  }

  @Test
  void unencryptedObjectIsPlainGzip() throws IOException {
    plainArchive().upload(segment(1, 1), out -> out.write(7));
    byte[] stored = Files.readAllBytes(directory.resolve(segment(1, 1).name()));
    assertArrayEquals(
        new byte[] {7}, new GZIPInputStream(new ByteArrayInputStream(stored)).readAllBytes());
  }

  /** Random contents survive gzip unchanged, so only encryption can hide them. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyAnEncryptedObjectHidesItsContents(boolean encrypted) throws IOException {
    ArchiveKeys keys =
        encrypted
            ? ArchiveKeys.read(Files.writeString(directory.resolve("key"), "k".repeat(32)))
            : ArchiveKeys.NONE;
    ArchiveObject segment = object(Kind.SEGMENT, state(0), state(1), keys.currentId());
    byte[] value = new byte[200_000];
    new Random(1).nextBytes(value);
    new Archive(ObjectStore.open(directory.toString()), keys)
        .upload(
            segment,
            out ->
                SegmentCodec.write(
                    segment, index -> new LogReader.Entry(1, ByteString.copyFrom(value)), out));

    String stored =
        Files.readString(directory.resolve(segment.name()), StandardCharsets.ISO_8859_1);
    assertEquals(
        !encrypted, stored.contains(new String(value, 100_000, 16, StandardCharsets.ISO_8859_1)));
  }

  @Test
  void unencryptedObjectIsRejectedIfThereAreKeys() throws IOException {
    Archive archive =
        Archive.open(
            directory.toString(), Files.writeString(directory.resolve("key"), "k".repeat(32)));
    upload(archive, segment(1, 1), "");
    assertThrows(DamagedArchiveException.class, () -> archive.verify(segment(1, 1)));
  }

  @Test
  void chainsBypassDeadEndsAndEndAtGaps() throws IOException {
    List<ArchiveObject> snapshots =
        Stream.of(2, 16, 20, 30).map(index -> snapshot(state(index))).toList();
    List<ArchiveObject> segments =
        List.of(segment(1, 2), segment(3, 10), segment(11, 16), segment(11, 20), segment(31, 40));
    Catalog catalog = catalogOf(Stream.concat(snapshots.stream(), segments.stream()).toList());
    List<List<String>> chains = new ArrayList<>();
    for (Catalog.Chain chain : catalog.chains()) {
      List<String> names = new ArrayList<>();
      catalog.walk(chain, chain.start(), object -> names.add(object.name()));
      chains.add(names);
    }
    assertEquals(
        List.of(
            names(snapshots.get(0), segment(3, 10), segment(11, 20), snapshots.get(2)),
            names(snapshots.get(3), segment(31, 40))),
        chains);
    // The newest snapshot before this revision is on the dead end.
    assertEquals(
        names(snapshots.get(0), segment(3, 10), segment(11, 20)),
        names(plan(catalog, RestorePoint.ofRevision(32))));
    assertEquals(
        "log entries 21 to 30 are missing between "
            + segment(11, 20).name()
            + " and "
            + segment(31, 40).name(),
        catalog.gapAfter(catalog.chains().get(0)));
  }

  @Test
  void segmentOfAnotherHistoryIsNeverJoined() throws IOException {
    ArchiveObject foreign = segment(new State(2, -1), new State(5, -2));
    Catalog catalog = catalogOf(List.of(snapshot(state(2)), foreign));
    assertEquals(state(2), catalog.chains().get(0).end().end());
    assertEquals(
        "cannot restore the latest state: "
            + foreign.name()
            + " does not continue the history of "
            + snapshot(state(2)).name()
            + "; the last restorable point is revision 4 at 2027-01-15T08:00:02.123Z"
            + "; to restore that point, use --to-revision 4",
        assertThrows(IOException.class, () -> plan(catalog, RestorePoint.LATEST)).getMessage());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void verificationTellsAForkFromALateUpload(boolean isFork) throws IOException {
    Archive archive = plainArchive();
    upload(archive, snapshot(state(2)), "");
    ArchiveObject late = segment(state(2), isFork ? new State(4, -1) : state(4));
    upload(archive, late, isFork ? "b" : "a");
    upload(archive, segment(late.end(), new State(5, -2)), isFork ? "b" : "a");
    upload(archive, segment(3, 6), "a");
    List<String> problems = new ArrayList<>();
    ChainFinder finder =
        new ArchiveVerifier(archive, archive.catalog(null, ""), problems::add)
            .verifyOverlaps(Long.MAX_VALUE);
    assertEquals(isFork ? 1 : 0, problems.size(), problems::toString);
    assertEquals(isFork ? 2 : 6, finder.chains().get(0).end().lastIndex());

    // The remedy leaves one history.
    archive.delete(late);
    ArchiveVerifier.Result result =
        new ArchiveVerifier(archive, archive.catalog(null, ""), problem -> fail(problem))
            .verifyAll();
    assertEquals(6, result.chains().get(0).end().lastIndex());
  }

  @Test
  void timelinesOfAClusterAreOrderedByNumber() throws IOException {
    Archive archive = plainArchive();
    List<String> ids = Stream.of(1, 2, 10).map(n -> Archive.timeline(TIMELINE, n)).toList();
    for (String id : ids) {
      upload(
          archive,
          new ArchiveObject(
              Kind.SNAPSHOT, id, State.NONE, state(1), 1, Instant.EPOCH, true, 0, "", 0, ""),
          "");
    }
    assertEquals(ids, archive.timelines());
  }

  /** Any objects are deleted or damaged. */
  @Test
  void exactlyTheListedRevisionsHaveAPlan() throws IOException {
    List<ArchiveObject> objects = new ArrayList<>();
    for (int index = 2; index <= 8; index += 2) {
      objects.add(snapshot(state(index)));
      objects.add(segment(index + 1, index + 2));
    }
    List<ArchiveObject> listed = catalogOf(objects).objects().toList();
    for (int mask = 0; mask < 1 << objects.size(); mask++) {
      Set<ArchiveObject> damaged = new HashSet<>();
      BitSet.valueOf(new long[] {mask}).stream().forEach(bit -> damaged.add(listed.get(bit)));
      Catalog catalog = new Catalog(plainArchive(), TIMELINE);
      damaged.forEach(catalog::markDamaged);
      for (int revision = 3; revision <= 21; revision++) {
        long wanted = revision;
        RestorePoint point = RestorePoint.ofRevision(wanted);
        if (catalog.chains().stream()
            .noneMatch(c -> c.start().revision() <= wanted && wanted <= c.end().revision())) {
          assertThrows(IOException.class, () -> plan(catalog, point));
          continue;
        }
        RestorePlan plan = plan(catalog, point);
        ArchiveObject reached = plan.snapshot();
        assertTrue(reached.revision() <= wanted && !damaged.contains(reached));
        List<ArchiveObject> segments = new ArrayList<>();
        plan.forEachSegment(segments::add);
        for (ArchiveObject segment : segments) {
          assertEquals(reached.end(), segment.start());
          assertFalse(damaged.contains(segment));
          reached = segment;
        }
        assertTrue(reached.revision() >= wanted);
      }
    }
  }
}
