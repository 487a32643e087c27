package io.tidemark.tools.harness;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/**
 * A test program that writes files, fsyncs only some of the writes and directory entries, prints
 * {@code written}, and waits to be killed.
 */
final class PartialFsyncProgram {
  private PartialFsyncProgram() {}

  public static void main(String[] arguments) throws IOException {
    Path directory = Path.of(arguments[0]);
    try (FileChannel appended = open(directory.resolve("appended"));
        FileChannel overwritten = open(directory.resolve("overwritten"));
        FileChannel neverSynced = open(directory.resolve("never"));
        FileChannel renamed = open(directory.resolve("renamed.tmp"));
        FileChannel log = open(directory.resolve("log_inprogress_0"));
        FileChannel deleted = open(directory.resolve("deleted"))) {
      write(appended, "abc", 0);
      appended.force(false);
      write(appended, "def", 3);
      write(appended, "ghi", 6);

      write(overwritten, "abcdefgh", 0);
      write(overwritten, "12", 2);
      overwritten.force(true);
      write(overwritten, "XYZ", 1);
      write(overwritten, "---", 3);
      write(overwritten, "longer", 6);

      write(neverSynced, "abc", 0);

      write(renamed, "abc", 0);
      renamed.force(false);
      Files.move(directory.resolve("renamed.tmp"), directory.resolve("renamed"));

      write(log, "\0\0\0\0\0\0", 0);
      log.force(false);
      write(log, "one", 0);
      log.force(false);
      write(log, "two", 3);

      write(deleted, "abc", 0);
    }
    Files.delete(directory.resolve("deleted"));
    Files.writeString(directory.resolve("replaced"), "old");
    Files.writeString(directory.resolve("replaced.tmp"), "new");
    Files.createDirectories(directory.resolve("removed/inner"));
    Files.writeString(directory.resolve("truncated"), "abcdef");
    for (String name : new String[] {"replaced", "replaced.tmp", "truncated", "removed", "."}) {
      try (FileChannel synced = FileChannel.open(directory.resolve(name))) {
        synced.force(true);
      }
    }
    try (FileChannel truncated = open(directory.resolve("truncated"));
        FileChannel created = open(directory.resolve("created"))) {
      truncated.truncate(2);
      created.force(true);
    }
    Files.move(
        directory.resolve("replaced.tmp"),
        directory.resolve("replaced"),
        StandardCopyOption.ATOMIC_MOVE);
    Files.move(directory.resolve("removed"), directory.resolve("moved"));
    Files.delete(directory.resolve("moved/inner"));
    Files.delete(directory.resolve("moved"));
    System.out.println("written");
    System.out.flush();
    int unused = System.in.read();
  }

  private static FileChannel open(Path file) throws IOException {
    return FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
  }

  private static void write(FileChannel file, String text, long position) throws IOException {
    file.position(position);
    file.write(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)));
  }
}
