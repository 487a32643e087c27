package io.tidemark.raftcore.testing;

import static com.google.common.base.Preconditions.checkState;

import com.google.common.base.Joiner;
import com.google.common.base.Splitter;
import com.google.protobuf.ByteString;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.common.log.LogPosition;
import io.tidemark.raftcore.CheckpointSource;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.LogLayout;
import io.tidemark.raftcore.ReplicatedStateMachine;
import io.tidemark.raftcore.config.RaftNodeConfig;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import io.tidemark.raftcore.snapshot.SnapshotFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.ObjLongConsumer;
import java.util.stream.Collectors;

/**
 * An append-only list of distinct lines of text. A line that the list already has is ignored, so a
 * proposal with an unknown result can be repeated. The state is saved only with a checkpoint or by
 * {@link #flush}; after a crash the log must supply the rest. Thread-safe.
 */
public final class ToyStateMachine implements ReplicatedStateMachine, CheckpointSource {
  /** Holds the applied term, the applied index, the configuration and the list, one line each. */
  private static final String FILE = "lines";

  private static final String CHANGE = "members:";

  private final Path directory;
  private final List<String> lines = new ArrayList<>();
  private final AppliedIndexTracker appliedIndex;
  private volatile LogPosition applied = LogPosition.INITIAL;
  private final boolean bootstraps;
  private final ObjLongConsumer<ConfState> onApplied;
  private ConfState confState;
  private int appliedProposals;
  private int restores;

  /**
   * Loads the saved state, or a received snapshot if that is newer.
   *
   * @param onApplied receives the configuration at each applied index
   */
  ToyStateMachine(
      RaftNodeConfig config, ConfState initialCluster, ObjLongConsumer<ConfState> onApplied)
      throws IOException {
    this.directory = config.directory().resolve("toy");
    this.bootstraps = initialCluster.voters().contains(config.memberId());
    this.onApplied = onApplied;
    this.confState = initialCluster;
    if (Files.exists(directory.resolve(FILE))) {
      load(directory);
    }
    Path snapshots = LogLayout.groupDirectory(config.directory(), config.clusterId()).resolve("sm");
    for (SnapshotFiles.SnapshotDir snapshot : SnapshotFiles.list(snapshots)) {
      if (snapshot.position().index() > applied.index()) {
        load(snapshot.directory());
        flush();
      }
    }
    this.appliedIndex = new AppliedIndexTracker(applied.index(), Runnable::run);
  }

  /** Returns the command that changes the members. */
  static ByteString command(ConfState conf) {
    return ByteString.copyFromUtf8(
        CHANGE + Joiner.on(',').join(conf.voters()) + ":" + Joiner.on(',').join(conf.learners()));
  }

  private static ConfState parse(String command) {
    List<Set<Long>> ids =
        Splitter.on(':')
            .splitToStream(command.substring(CHANGE.length()))
            .map(part -> Splitter.on(',').omitEmptyStrings().splitToStream(part))
            .map(part -> part.map(Long::valueOf).collect(Collectors.toSet()))
            .toList();
    return new ConfState(ids.get(0), ids.get(1));
  }

  @Override
  public synchronized ConfState confState() {
    return applied.index() >= 0 || bootstraps ? confState : ConfState.NONE;
  }

  @Override
  public synchronized void apply(long term, long index, ByteString entry) {
    String line = entry.toStringUtf8();
    if (line.startsWith(CHANGE)) {
      confState = parse(line);
      advance(term, index);
      return;
    }
    if (!lines.contains(line)) {
      lines.add(line);
    }
    appliedProposals++;
    advance(term, index);
  }

  @Override
  public synchronized void advance(long term, long index) {
    checkState(index == applied.index() + 1, "entry %s follows %s", index, applied);
    onApplied.accept(confState, index);
    applied = new LogPosition(term, index);
    appliedIndex.advance(index);
  }

  @Override
  public synchronized void restore(Path checkpoint, long index) {
    load(checkpoint);
    checkState(applied.index() == index, "the checkpoint of entry %s is at %s", index, applied);
    Failpoint.BEFORE_APPLY_SNAPSHOT.hit();
    flush();
    Failpoint.AFTER_APPLY_SNAPSHOT.hit();
    restores++;
    appliedIndex.advance(index);
  }

  /** Rejects an entry of several lines, which a checkpoint could not hold. */
  @Override
  public boolean accepts(ByteString entry) {
    return !entry.toStringUtf8().contains("\n");
  }

  @Override
  public LogPosition applied() {
    return applied;
  }

  @Override
  public long logicalBytes() {
    return 0;
  }

  @Override
  public synchronized LogPosition checkpoint(Path target) {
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

  /** Saves the state of a member that was restored from a backup, and has no log yet. */
  synchronized void restoreBackup(List<String> backup) {
    lines.addAll(backup);
    applied = new LogPosition(1, 1);
    onApplied.accept(confState, 1);
    flush();
  }

  synchronized void flush() {
    save(directory);
  }

  private void save(Path target) {
    List<String> content = new ArrayList<>();
    content.add(Long.toString(applied.term()));
    content.add(Long.toString(applied.index()));
    content.add(command(confState).toStringUtf8());
    content.addAll(lines);
    try {
      // A simulated crash copies the directory at any moment, and must not find a partial list.
      Path file = Files.createDirectories(target).resolve(FILE + ".tmp");
      Files.write(file, content);
      Files.move(file, target.resolve(FILE), StandardCopyOption.ATOMIC_MOVE);
      Files.writeString(target.resolve("version"), "1"); // so that a transfer has two chunks
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void load(Path source) {
    try {
      List<String> content = Files.readAllLines(source.resolve(FILE));
      lines.clear();
      confState = parse(content.get(2));
      lines.addAll(content.subList(3, content.size()));
      applied = new LogPosition(Long.parseLong(content.get(0)), Long.parseLong(content.get(1)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
