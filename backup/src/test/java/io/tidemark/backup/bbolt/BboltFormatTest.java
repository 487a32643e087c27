package io.tidemark.backup.bbolt;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BboltFormatTest {
  @TempDir Path directory;

  @Test
  void checksumIsFnv1a() {
    byte[] text = "foobar".getBytes(StandardCharsets.US_ASCII);
    assertEquals(0x85944171f73967e8L, BboltFormat.checksum(text, 0, text.length));
  }

  @Test
  void goldenBytesOfAnInlineBucket() throws IOException {
    byte[] file = write(Map.of("b", Map.of("k", "v")));
    assertEquals(4 * 4096, file.length);
    String metaAfterPageId =
        "0400"
            + "0000"
            + "00000000" // flags, count, overflow
            + "edda0ced"
            + "02000000"
            + "00100000"
            + "00000000" // magic, version, page size, flags
            + "0300000000000000"
            + "0000000000000000" // root bucket
            + "0200000000000000" // freelist page
            + "0400000000000000"; // page count
    assertEquals("0000000000000000" + metaAfterPageId + "0000000000000000", hex(file, 0, 72));
    assertEquals("0100000000000000" + metaAfterPageId + "0100000000000000", hex(file, 4096, 72));
    assertEquals("0200000000000000" + "1000" + "0000" + "00000000", hex(file, 2 * 4096, 16));
    assertEquals(
        "0300000000000000"
            + "0200"
            + "0100"
            + "00000000" // header of the root bucket's only page
            + "01000000"
            + "10000000"
            + "01000000"
            + "32000000" // bucket element
            + "62" // bucket name
            + "0000000000000000"
            + "0000000000000000" // root page 0: the bucket is inline
            + "0000000000000000"
            + "0200"
            + "0100"
            + "00000000"
            + "00000000"
            + "10000000"
            + "01000000"
            + "01000000"
            + "6b"
            + "76",
        hex(file, 3 * 4096, 16 + 16 + 1 + 50));
    assertEquals(HexFormat.of().formatHex(new byte[4096 - 83]), hex(file, 3 * 4096 + 83, 4013));
  }

  @Test
  void leavesContinueInOverflowPages() throws IOException {
    Map<String, String> entries = new LinkedHashMap<>();
    entries.put("a", "x");
    entries.put("b", "y".repeat(66_000));
    entries.put("c", "z");
    byte[] file = write(Map.of("n", entries));
    // Pages 3 to 19 hold a and b, page 20 holds c, page 21 is their branch and page 22 is the root
    // bucket.
    assertEquals(23 * 4096, file.length);
    assertEquals("0300000000000000" + "0200" + "0200" + "10000000", hex(file, 3 * 4096, 16));
    assertEquals("1400000000000000" + "0200" + "0100" + "00000000", hex(file, 20 * 4096, 16));
    assertEquals(
        "1500000000000000"
            + "0100"
            + "0200"
            + "00000000"
            + "20000000"
            + "01000000"
            + "0300000000000000"
            + "11000000"
            + "01000000"
            + "1400000000000000"
            + "6163",
        hex(file, 21 * 4096, 16 + 2 * 16 + 2));
    assertEquals(entries, read(file, "n"));
  }

  @Test
  void valuesOfHalfAPageFillTheFile() throws IOException {
    Map<String, String> entries = new LinkedHashMap<>();
    for (int i = 0; i < 1_000; i++) {
      entries.put("%04d".formatted(i), "v".repeat(2_048));
    }
    byte[] file = write(Map.of("n", entries));
    assertTrue(file.length < 1_000 * 2_048 * 1.1, file.length + " bytes");
    assertEquals(entries, read(file, "n"));
  }

  @Test
  void aTreeOfSeveralLevels() throws IOException {
    Map<String, String> entries = new LinkedHashMap<>();
    for (int i = 0; i < 3_000; i++) {
      entries.put("%0200d".formatted(i), "v".repeat(1_000) + i);
    }
    byte[] file = write(Map.of("deep", entries, "also", Map.of("k", "v")));
    assertEquals(entries, read(file, "deep"));
    assertEquals(Map.of("k", "v"), read(file, "also"));
    assertEquals(Map.of(), read(file, "absent"));
    Path path = Files.write(directory.resolve("last"), file);
    try (BboltReader open = BboltReader.open(path, file.length)) {
      assertEquals(ByteString.copyFromUtf8("%0200d".formatted(2_999)), open.lastKey("deep"));
      assertNull(open.lastKey("absent"));
    }
  }

  @Test
  void detectsContentChangeBetweenPasses() throws IOException {
    int[] pass = {0};
    Source source =
        out -> {
          out.beginBucket();
          out.put(
              ByteString.copyFromUtf8("k"),
              Value.of(ByteString.copyFrom(new byte[5_000 * pass[0]++])));
          out.endBucket("b");
        };
    BboltWriter.Layout layout = run(source, new BboltWriter());
    assertThrows(IllegalStateException.class, () -> run(source, new BboltWriter(layout, _ -> {})));
  }

  @Test
  void keysMustAscend() {
    Source source =
        out -> {
          out.beginBucket();
          out.put(ByteString.copyFromUtf8("b"), Value.of(ByteString.EMPTY));
          out.put(ByteString.copyFromUtf8("a"), Value.of(ByteString.EMPTY));
        };
    assertThrows(IllegalArgumentException.class, () -> run(source, new BboltWriter()));
  }

  private interface Source {
    void writeTo(BboltWriter out) throws IOException;
  }

  private static BboltWriter.Layout run(Source source, BboltWriter out) throws IOException {
    source.writeTo(out);
    return out.finish();
  }

  private static byte[] write(Map<String, Map<String, String>> buckets) throws IOException {
    Source source =
        out -> {
          for (Map.Entry<String, Map<String, String>> bucket : new TreeMap<>(buckets).entrySet()) {
            out.beginBucket();
            for (Map.Entry<String, String> entry : bucket.getValue().entrySet()) {
              out.put(
                  ByteString.copyFromUtf8(entry.getKey()),
                  Value.of(ByteString.copyFromUtf8(entry.getValue())));
            }
            out.endBucket(bucket.getKey());
          }
        };
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    BboltWriter.Layout layout = run(source, new BboltWriter());
    run(source, new BboltWriter(layout, file::writeBytes));
    assertEquals(layout.sizeBytes(), file.size());
    return file.toByteArray();
  }

  private Map<String, String> read(byte[] file, String bucket) throws IOException {
    Path path = Files.write(directory.resolve("file"), file);
    Map<String, String> found = new LinkedHashMap<>();
    try (BboltReader open = BboltReader.open(path, file.length)) {
      open.forEachEntry(bucket, (key, value) -> found.put(utf8(key), utf8(value)));
    }
    return found;
  }

  private static String utf8(ByteString bytes) {
    return bytes.toStringUtf8();
  }

  private static String hex(byte[] file, int from, int length) {
    return HexFormat.of().formatHex(file, from, from + length);
  }
}
