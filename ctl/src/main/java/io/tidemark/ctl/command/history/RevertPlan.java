package io.tidemark.ctl.command.history;

import com.google.common.hash.Hashing;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.ctl.cli.CommandException;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;

/**
 * The changes of a revert in a local file, from which it can be finished after the history has been
 * compacted. The file has the three numbers below, the number of changes that are known to be done,
 * and then one length-delimited {@link Event} per key. An event of the type DELETE is a key that is
 * skipped, because it has changed since. Methods block.
 *
 * @param from the revision that was current when the changes were read
 * @param target the revision to return to
 * @param timeMillis the time that selected {@code target}, since the epoch; 0 if there was none
 */
record RevertPlan(Path file, long from, long target, long timeMillis) {
  private static final int PROGRESS_OFFSET = 3 * Long.BYTES;

  /**
   * Returns the path with which the files of all plans for a cluster and a scope start.
   *
   * @param scope tells apart the commands that must not finish each other's plans
   */
  static Path stem(Path directory, long clusterId, String timeline, ByteString scope) {
    byte[] identity = ByteString.copyFromUtf8(timeline + "/").concat(scope).toByteArray();
    String hash = Hashing.sha256().hashBytes(identity).toString();
    return directory.resolve("revert-%x-%.32s-".formatted(clusterId, hash));
  }

  /** Returns the saved plans that start with a {@link #stem}. */
  static List<RevertPlan> list(Path stem) throws IOException {
    List<RevertPlan> plans = new ArrayList<>();
    for (Path file : find(stem, "*.plan")) {
      try (DataInputStream in = new DataInputStream(Files.newInputStream(file))) {
        plans.add(new RevertPlan(file, in.readLong(), in.readLong(), in.readLong()));
      }
    }
    return plans;
  }

  private static List<Path> find(Path start, String glob) throws IOException {
    List<Path> found = new ArrayList<>();
    Path directory = start.resolveSibling("");
    if (Files.isDirectory(directory)) {
      try (DirectoryStream<Path> files =
          Files.newDirectoryStream(directory, start.getFileName() + glob)) {
        files.forEach(found::add);
      }
    }
    return found;
  }

  /**
   * Creates or replaces the file atomically and durably, so that a saved plan is always complete.
   * Only its owner can read it.
   *
   * @param changes passes every change to its argument
   */
  void save(Consumer<Consumer<KeyRevert>> changes, List<ByteString> skipped) throws IOException {
    Path directory = file.resolveSibling("");
    if (!Files.isDirectory(directory)) {
      Files.createDirectories(directory);
    }
    Path temporary = Files.createTempFile(directory, file.getFileName().toString(), ".tmp");
    try (FileOutputStream stream = new FileOutputStream(temporary.toFile())) {
      DataOutputStream out = new DataOutputStream(new BufferedOutputStream(stream));
      out.writeLong(from);
      out.writeLong(target);
      out.writeLong(timeMillis);
      out.writeLong(0);
      changes.accept(change -> {
        try {
          change.toEvent().writeDelimitedTo(out);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      });
      for (ByteString key : skipped) {
        Event.Builder event = Event.newBuilder().setType(Event.EventType.DELETE);
        event.getKvBuilder().setKey(key);
        event.build().writeDelimitedTo(out);
      }
      out.flush();
      stream.getFD().sync();
      Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
    try (FileChannel channel = FileChannel.open(directory)) {
      channel.force(true);
    }
  }

  /**
   * Visits the saved changes with their numbers, and holds one of them at a time. Those that are
   * done are {@linkplain KeyRevert#asDone marked}.
   */
  void forEach(ObjLongConsumer<KeyRevert> visitor) throws IOException {
    read(visitor, key -> {});
  }

  void forEachSkipped(Consumer<ByteString> visitor) throws IOException {
    read((change, number) -> {}, visitor);
  }

  private void read(ObjLongConsumer<KeyRevert> visitor, Consumer<ByteString> skipped)
      throws IOException {
    try (DataInputStream in =
        new DataInputStream(new BufferedInputStream(Files.newInputStream(file)))) {
      // The guards of these changes hold only for the revision at which they were read.
      if (in.readLong() != from) {
        throw CommandException.failure(
            "another run of this revert has replaced " + file + "; let that run finish");
      }
      in.skipNBytes(PROGRESS_OFFSET - Long.BYTES);
      long done = in.readLong();
      long number = 0;
      for (Event event; (event = Event.parseDelimitedFrom(in)) != null; number++) {
        KeyRevert change = KeyRevert.of(event);
        if (event.getType() == Event.EventType.DELETE) {
          skipped.accept(change.key());
        } else {
          visitor.accept(number < done ? change.asDone() : change, number);
        }
      }
    }
  }

  /** Records that the first changes are done, unless more are known to be. */
  void markDone(long count) {
    try (RandomAccessFile access = new RandomAccessFile(file.toFile(), "rw")) {
      access.seek(PROGRESS_OFFSET);
      long done = Math.max(count, access.readLong());
      access.seek(PROGRESS_OFFSET);
      access.write(Longs.toByteArray(done));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Deletes the file, and the temporary files of runs that were killed while they saved it. */
  void delete() throws IOException {
    for (Path path : find(file, "*")) {
      Files.deleteIfExists(path);
    }
  }
}
