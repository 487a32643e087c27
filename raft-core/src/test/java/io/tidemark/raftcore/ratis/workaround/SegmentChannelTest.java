package io.tidemark.raftcore.ratis.workaround;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.apache.ratis.util.IOUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SegmentChannelTest {
  @TempDir Path directory;

  private FileChannel open(String name) throws IOException {
    return FileChannel.open(
        directory.resolve(name), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
  }

  @ParameterizedTest
  @CsvSource({"1024, true", "65536, false"})
  void writesZerosOnlyIfFsyncsAreSmall(int bytesPerFsync, boolean expectZeros) throws IOException {
    ByteBuffer ones = ByteBuffer.allocate(1 << 20);
    Arrays.fill(ones.array(), (byte) 1); // Unlike zeros, these can be told from a hole.
    try (FileChannel segment = SegmentChannel.wrap(open("segment"), false, bytes -> {})) {
      assertEquals(0, segment.size());
      segment.write(ByteBuffer.allocate(bytesPerFsync));
      segment.force(false);
      IOUtils.preallocate(segment, ones.capacity(), ones);
    }
    byte[] content = Files.readAllBytes(directory.resolve("segment"));
    assertEquals(bytesPerFsync + ones.capacity(), content.length);
    assertEquals(expectZeros ? 1 : 0, content[bytesPerFsync]);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void writesNothingAfterAFailedWrite() throws IOException {
    try (FileChannel segment =
        SegmentChannel.wrap(
            FileChannel.open(Path.of("/dev/full"), StandardOpenOption.WRITE), true, bytes -> {})) {
      IOException full =
          assertThrows(IOException.class, () -> segment.write(ByteBuffer.allocate(1)));
      assertSame(
          full,
          assertThrows(IOException.class, () -> segment.write(ByteBuffer.allocate(1))).getCause());
    }
  }

  @Test
  void doesNotQueryTheFileAfterAWrite() throws IOException {
    FileChannel file = open("segment");
    try (FileChannel segment = SegmentChannel.wrap(file, true, bytes -> {})) {
      assertEquals(0, segment.size());
      segment.write(ByteBuffer.allocate(7));
      segment.force(false);
      file.close(); // any further query would fail
      assertEquals(7, segment.size());
      assertEquals(7, segment.position());
    }
  }

  @Test
  void behavesLikePlainFileChannel() throws IOException {
    Random random = new Random(1);
    try (FileChannel plain = open("plain");
        FileChannel segment = SegmentChannel.wrap(open("segment"), true, bytes -> {})) {
      for (int step = 0; step < 200; step++) {
        byte[] bytes = new byte[1 + random.nextInt(1 << random.nextInt(19))];
        random.nextBytes(bytes);
        int kind = random.nextInt(6);
        for (FileChannel file : List.of(plain, segment)) {
          switch (kind) {
            case 0 -> IOUtils.preallocate(file, bytes.length, ByteBuffer.allocate(1 << 20));
            case 1 -> file.truncate(file.position());
            case 2 -> file.position(file.position() / 2);
            default -> assertEquals(bytes.length, file.write(ByteBuffer.wrap(bytes)));
          }
        }
        assertEquals(plain.position(), segment.position());
        assertEquals(plain.size(), segment.size());
      }
    }
    assertEquals(-1, Files.mismatch(directory.resolve("plain"), directory.resolve("segment")));
  }
}
