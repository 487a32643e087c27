package io.tidemark.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnknownFieldSet.Field;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Covers the logs that a test cannot make a real etcd write; see also {@code EtcdImportIT}. */
final class EtcdWalTest {
  @TempDir Path directory;

  /**
   * A record is p for a put, l for a login, e for an empty entry or s for a snapshot, and its
   * index. A slash begins a file. The database has applied entry 5.
   */
  @ParameterizedTest
  @CsvSource({
    "p4 p5, false",
    "p5 p6, true",
    "p5 e6 l7, false",
    "p5 e6 p7 e8, true",
    "p5 p6 p7 e6, false",
    "p5 p6 p7 e7, true",
    "p4 p5 p6/e7/e8, true",
    "p1/p2 p3 p4 p5/e6, false",
    "p5 p6/e6, false",
    "p5 s5, false",
    "p5 s9 e10, true"
  })
  void findsTheWritesAfterTheDatabase(String log, boolean expected) throws IOException {
    String[] files = log.split("/", -1);
    for (int i = 0; i < files.length; i++) {
      long first = Long.parseLong(files[i].split(" ", -1)[0].substring(1));
      byte[] records = encode(files[i]);
      Files.write(file(i, first), Arrays.copyOf(records, records.length + 64)); // preallocated
    }
    assertEquals(expected, hasWrites());
  }

  @Test
  void rejectsAnIncompleteRecord() throws IOException {
    byte[] records = encode("p5 p6");
    Files.write(file(0, 0), Arrays.copyOf(records, records.length - 9));
    assertThrows(EOFException.class, this::hasWrites);
  }

  private boolean hasWrites() throws IOException {
    try (EtcdWal wal = EtcdWal.open(directory)) {
      return wal.hasWritesAfter(5);
    }
  }

  private Path file(int sequence, long firstIndex) {
    return directory.resolve("%016x-%016x.wal".formatted(sequence, firstIndex));
  }

  private static byte[] encode(String records) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (String text : records.split(" ", -1)) {
      long index = Long.parseLong(text.substring(1));
      ByteString header = bytes(100, ByteString.EMPTY);
      ByteString request =
          switch (text.charAt(0)) {
            case 'p' -> header.concat(bytes(4, ByteString.copyFromUtf8(text)));
            case 'l' -> header.concat(bytes(1012, ByteString.EMPTY));
            default -> ByteString.EMPTY;
          };
      ByteString record =
          text.charAt(0) == 's'
              ? number(1, 5).concat(bytes(3, number(1, index)))
              : number(1, 2).concat(bytes(3, number(3, index).concat(bytes(4, request))));
      int padding = -record.size() & 7;
      out.writeBytes(
          ByteBuffer.allocate(Long.BYTES + record.size() + padding)
              .order(ByteOrder.LITTLE_ENDIAN)
              .putLong(record.size() | (padding == 0 ? 0 : (0x80L | padding) << 56))
              .put(record.toByteArray())
              .array());
    }
    return out.toByteArray();
  }

  private static ByteString number(int field, long value) {
    return message(field, Field.newBuilder().addVarint(value));
  }

  private static ByteString bytes(int field, ByteString value) {
    return message(field, Field.newBuilder().addLengthDelimited(value));
  }

  private static ByteString message(int number, Field.Builder field) {
    return UnknownFieldSet.newBuilder().addField(number, field.build()).build().toByteString();
  }
}
