package io.tidemark.raftcore.testing;

import static com.google.common.base.Preconditions.checkState;

import com.google.protobuf.ByteString;
import io.tidemark.common.log.AppliedPosition;
import io.tidemark.raftcore.CheckpointSource;
import io.tidemark.raftcore.ReplicatedStateMachine;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * An append-only list of distinct lines of text. A line that the list already has is ignored, so a
 * proposal with an unknown result can be repeated. The state is saved only with a checkpoint or by
 * {@link #flush}; after a crash the log must supply the rest. Thread-safe.
 */
public final class ToyStateMachine implements ReplicatedStateMachine, CheckpointSource {
  /** Holds the applied term, the applied index and then the list, one line each. */
  private static final String FILE = "lines";

  private final Path directory;
  private final List<String> lines = new ArrayList<>();
  private final AppliedIndexTracker appliedIndex;
  private volatile AppliedPosition applied = AppliedPosition.INITIAL;
  private int appliedProposals;
  private int restores;

  ToyStateMachine(Path directory) {
    this.directory = directory;
    if (Files.exists(directory.resolve(FILE))) {
      load(directory);
    }
    this.appliedIndex = new AppliedIndexTracker(applied.index(), Runnable::run);
  }

  @Override
  public synchronized void apply(long term, long index, ByteString entry) {
    String line = entry.toStringUtf8();
    if (!lines.contains(line)) {
      lines.add(line);
    }
    appliedProposals++;
    advance(term, index);
  }

  @Override
  public synchronized void advance(long term, long index) {
    checkState(index == applied.index() + 1, "entry %s follows %s", index, applied);
    applied = new AppliedPosition(term, index);
    appliedIndex.advance(index);
  }

  @Override
  public synchronized void restore(Path checkpoint, long index) {
    load(checkpoint);
    checkState(applied.index() == index, "the checkpoint of entry %s is at %s", index, applied);
    flush();
    restores++;
    appliedIndex.advance(index);
  }

  /** Rejects an entry of several lines, which a checkpoint could not hold. */
  @Override
  public boolean accepts(ByteString entry) {
    return !entry.toStringUtf8().contains("\n");
  }

  @Override
  public AppliedPosition applied() {
    return applied;
  }

  @Override
  public synchronized AppliedPosition checkpoint(Path target) {
    flush(); // the log before a checkpoint may be purged
    save(target);
    return applied;
  }

  public synchronized List<String> lines() {
    return List.copyOf(lines);
  }

  /** Returns the number of calls of {@link #apply} since the node started. */
  public synchronized int appliedProposals() {
    return appliedProposals;
  }

  /** Returns the number of snapshots that were installed since the node started. */
  public synchronized int restores() {
    return restores;
  }

  AppliedIndexTracker appliedIndex() {
    return appliedIndex;
  }

  synchronized void flush() {
    save(directory);
  }

  private void save(Path target) {
    List<String> content = new ArrayList<>();
    content.add(Long.toString(applied.term()));
    content.add(Long.toString(applied.index()));
    content.addAll(lines);
    try {
      Files.write(Files.createDirectories(target).resolve(FILE), content);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void load(Path source) {
    try {
      List<String> content = Files.readAllLines(source.resolve(FILE));
      lines.clear();
      lines.addAll(content.subList(2, content.size()));
      applied = new AppliedPosition(Long.parseLong(content.get(0)), Long.parseLong(content.get(1)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
