package io.tidemark.backup.archive;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.backup.archive.ArchiveObject.Kind;
import io.tidemark.backup.storage.ObjectStore;
import io.tidemark.raftcore.ratis.LogReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the format of log segments, and how the catalog joins them. */
final class ArchiveTest {
  private static final String TIMELINE = "20270115T080000.000Z-abc";

  @TempDir Path directory;

  private static ArchiveObject object(Kind kind, long first, long last, String keyId) {
    return new ArchiveObject(
        kind, TIMELINE, first, last, 2 * last, Instant.ofEpochMilli(1_800_000_000_123L), keyId, 0);
  }

  private static ArchiveObject segment(long first, long last) {
    return object(Kind.SEGMENT, first, last, "");
  }

  @Test
  void nameAndContentsOfASegmentHaveTheDocumentedFormat() throws IOException {
    ArchiveObject segment = segment(5, 6);
    String name = "log/20270115T080000.000Z-abc/0000000000000000006-5-r12-20270115T080000.123Z.gz";
    assertEquals(name, segment.name());
    assertEquals(Optional.of(segment), ArchiveObject.parse(new ObjectStore.Item(name, 0)));
    assertEquals(Optional.empty(), ArchiveObject.parse(new ObjectStore.Item(name + ".bak", 0)));
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    SegmentCodec.write(
        segment,
        index -> new LogReader.Entry(2, ByteString.copyFromUtf8(index == 5 ? "" : "x")),
        out);
    assertEquals(
        "01004e"
            + HexFormat.of().formatHex(name.getBytes(StandardCharsets.US_ASCII))
            + "0000000000000002"
            + "00000000"
            + "0000000000000002"
            + "00000001"
            + "78",
        HexFormat.of().formatHex(out.toByteArray()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void noTruncationOrChangedByteYieldsOtherEntries(boolean encrypted) throws IOException {
    ArchiveKeys keys =
        encrypted
            ? ArchiveKeys.read(Files.writeString(directory.resolve("key"), "k".repeat(32)))
            : ArchiveKeys.NONE;
    Archive archive = new Archive(ObjectStore.open(directory.toString()), keys);
    ArchiveObject segment = object(Kind.SEGMENT, 1, 3, keys.currentId());
    archive.upload(
        segment,
        out ->
            SegmentCodec.write(
                segment,
                index -> new LogReader.Entry(1, ByteString.copyFromUtf8("secret" + index)),
                out));
    Path stored = directory.resolve(segment.name());
    Path file = directory.resolve("download");
    archive.download(segment, file, bytes -> {});
    byte[] contents = Files.readAllBytes(file);
    byte[] intact = Files.readAllBytes(stored);
    for (int i = 0; i < intact.length; i++) {
      Files.write(stored, Arrays.copyOf(intact, i));
      assertThrows(
          DamagedArchiveException.class, () -> archive.download(segment, file, bytes -> {}));
      byte[] changed = intact.clone();
      changed[i] ^= 0x10;
      Files.write(stored, changed);
      try {
        archive.download(segment, file, bytes -> {});
        assertFalse(encrypted);
        assertArrayEquals(
            contents,
            Files.readAllBytes(file),
            "gzip has header fields and padding that mean nothing");
      } catch (DamagedArchiveException expected) {
        assertTrue(
            String.valueOf(expected.getMessage()).startsWith(segment.name() + " is damaged: "));
      }
    }
  }

  @Test
  void unencryptedCopyOfAnotherClustersSegmentIsNamed() throws IOException {
    Archive archive = new Archive(ObjectStore.open(directory.toString()), ArchiveKeys.NONE);
    ArchiveObject foreign =
        new ArchiveObject(Kind.SEGMENT, "19700101T000000.001Z-def", 1, 1, 2, Instant.EPOCH, "", 0);
    archive.upload(
        segment(1, 1),
        out -> SegmentCodec.write(foreign, index -> new LogReader.Entry(1, ByteString.EMPTY), out));
    assertEquals(
        segment(1, 1).name() + " is damaged: it is a copy of " + foreign.name(),
        assertThrows(
                DamagedArchiveException.class,
                () -> archive.download(segment(1, 1), directory.resolve("download"), bytes -> {}))
            .getMessage());
  }

  @Test
  void unencryptedObjectIsRejectedIfThereAreKeys() throws IOException {
    Archive archive =
        Archive.open(
            directory.toString(), Files.writeString(directory.resolve("key"), "k".repeat(32)));
    archive.upload(
        segment(1, 1),
        out ->
            SegmentCodec.write(
                segment(1, 1), index -> new LogReader.Entry(1, ByteString.EMPTY), out));
    assertThrows(
        DamagedArchiveException.class,
        () -> archive.download(segment(1, 1), directory.resolve("download"), bytes -> {}));
  }

  @Test
  void chainsBridgeOverlapsAndEndAtGaps() {
    List<ArchiveObject> snapshots =
        Stream.of(3, 12, 35).map(index -> object(Kind.SNAPSHOT, 0, index, "")).toList();
    List<ArchiveObject> segments =
        List.of(segment(1, 2), segment(3, 10), segment(15, 16), segment(11, 20), segment(31, 40));
    assertEquals(
        List.of(
            new Catalog.Chain(
                snapshots.get(0),
                List.of(segment(3, 10), segment(11, 20)),
                "log entries 21 to 30 are missing between "
                    + segment(11, 20).name()
                    + " and "
                    + segment(31, 40).name()),
            new Catalog.Chain(snapshots.get(2), List.of(segment(31, 40)), null)),
        new Catalog(TIMELINE, snapshots, segments).chains());
  }
}
