package io.tidemark.ctl.command.history;

import io.tidemark.api.mvccpb.Event;
import io.tidemark.values.Dependent;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reorders the changes of a revert, so that keys are created in the order in which they were first
 * created. In Kubernetes, an owner then precedes its dependents, which the garbage collector would
 * otherwise delete again. Updates and deletions keep their places. The dependents of dependents
 * come last, level by level, so that one {@link OwnerBarrier} serves each level.
 *
 * <p>The values wait in a file without a name, and the heap holds a few numbers for each key. Not
 * thread-safe; blocks on disk I/O.
 */
final class RevertOrder implements Closeable {
  /** The create revision is 0 unless the change creates its key. */
  private record Entry(
      long offset, int length, long createRevision, @Nullable Dependent dependent) {}

  /** Also ends the search in a cycle of owners. */
  private static final int MAX_LEVEL = 8;

  private final FileChannel file;
  private final List<Entry> entries = new ArrayList<>();
  private long size;

  RevertOrder(Path directory) throws IOException {
    Files.createDirectories(directory);
    file =
        FileChannel.open(
            Files.createTempFile(directory, "revert-", ".tmp"),
            StandardOpenOption.READ,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE);
  }

  void add(KeyRevert change) {
    byte[] bytes = change.toEvent().toByteArray();
    try {
      Channels.newOutputStream(file).write(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    long created =
        change.creates() && change.target() != null ? change.target().getCreateRevision() : 0;
    entries.add(new Entry(size, bytes.length, created, change.createdDependent()));
    size += bytes.length;
  }

  /** Visits the changes in the order in which to write them. Nothing may be added afterwards. */
  void forEach(Consumer<KeyRevert> visitor) {
    Map<String, Integer> levels = levels();
    Iterator<Entry> creations =
        entries.stream()
            .filter(entry -> entry.createRevision() != 0)
            .sorted(
                Comparator.<Entry>comparingInt(entry ->
                        entry.dependent() == null
                            ? 0
                            : levels.getOrDefault(entry.dependent().uid(), 0))
                    .thenComparingLong(Entry::createRevision))
            .iterator();
    for (Entry place : entries) {
      Entry entry = place.createRevision() == 0 ? place : creations.next();
      try {
        byte[] bytes =
            Channels.newInputStream(file.position(entry.offset())).readNBytes(entry.length());
        visitor.accept(KeyRevert.of(Event.parseFrom(bytes)));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** Returns for the UID of each dependent how many dependents are above it. */
  private Map<String, Integer> levels() {
    List<Dependent> dependents =
        entries.stream().map(Entry::dependent).filter(Objects::nonNull).toList();
    Map<String, Integer> levels = new HashMap<>();
    for (int pass = 0; pass <= MAX_LEVEL; pass++) {
      for (Dependent dependent : dependents) {
        int owners =
            dependent.ownerUids().stream()
                .mapToInt(uid -> levels.getOrDefault(uid, -1))
                .max()
                .orElse(-1);
        levels.put(dependent.uid(), Math.min(MAX_LEVEL, owners + 1));
      }
    }
    return levels;
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
