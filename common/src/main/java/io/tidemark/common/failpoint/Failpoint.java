package io.tidemark.common.failpoint;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A named fault injection point, like those of etcd's gofail. Failpoints that also exist in etcd
 * have etcd's names. A disabled failpoint costs one volatile read. Thread-safe.
 */
public final class Failpoint {
  private static final Logger LOG = LoggerFactory.getLogger(Failpoint.class);
  private static final Map<String, Failpoint> ALL = new ConcurrentSkipListMap<>();

  /** On the apply thread, before a command entry is applied. */
  public static final Failpoint BEFORE_APPLY_ENTRY = new Failpoint("beforeApplyOneEntryNormal");

  /** On the apply thread, after a command entry is applied and before listeners are notified. */
  public static final Failpoint AFTER_APPLY_ENTRY = new Failpoint("afterApplyOneEntryNormal");

  /** On the proposing thread, under the log lock, before the leader appends an entry. */
  public static final Failpoint BEFORE_LEADER_APPEND = new Failpoint("raftBeforeLeaderAppend");

  /** On the log worker, before entries are written to the Raft log and fsynced. */
  public static final Failpoint BEFORE_SAVE = new Failpoint("raftBeforeSave");

  /** On the log worker, after entries are fsynced and before they are acknowledged. */
  public static final Failpoint AFTER_SAVE = new Failpoint("raftAfterSave");

  /** On the log worker, between the write and the fsync of the Raft log. */
  public static final Failpoint BEFORE_SYNC = new Failpoint("walBeforeSync");

  /** On the log worker, after the fsync and before the durable index is recorded. */
  public static final Failpoint AFTER_SYNC = new Failpoint("walAfterSync");

  /** On the apply thread, before a stored membership change takes effect on this member. */
  public static final Failpoint BEFORE_CONF_CHANGE = new Failpoint("beforeApplyOneConfChange");

  /** On the lease thread, before the leader appends the lease renewals that it has accepted. */
  public static final Failpoint BEFORE_RENEW = new Failpoint("beforeCheckpointInLeaseRenew");

  /** On a gRPC thread, before the last chunk of a received snapshot is saved. */
  public static final Failpoint BEFORE_SAVE_SNAPSHOT = new Failpoint("raftBeforeSaveSnap");

  /** On a gRPC thread, after the last chunk of a received snapshot is saved. */
  public static final Failpoint AFTER_SAVE_SNAPSHOT = new Failpoint("raftAfterSaveSnap");

  /** On the apply thread, before a received snapshot is opened. */
  public static final Failpoint BEFORE_OPEN_SNAPSHOT = new Failpoint("applyBeforeOpenSnapshot");

  /** On the apply thread, after a received snapshot is opened. */
  public static final Failpoint AFTER_OPEN_SNAPSHOT = new Failpoint("applyAfterOpenSnapshot");

  /** On the apply thread, before the store from a received snapshot replaces the live store. */
  public static final Failpoint BEFORE_APPLY_SNAPSHOT = new Failpoint("raftBeforeApplySnap");

  /** On the apply thread, after the store from a received snapshot has replaced the live store. */
  public static final Failpoint AFTER_APPLY_SNAPSHOT = new Failpoint("raftAfterApplySnap");

  /** On the background thread, before a checkpoint is published as the latest snapshot. */
  public static final Failpoint BEFORE_PUBLISH = new Failpoint("checkpointBeforePublish");

  /** On the background thread, after a checkpoint is published and before the log is purged. */
  public static final Failpoint BEFORE_PURGE = new Failpoint("checkpointBeforePurge");

  /** On the apply thread, after a compaction is recorded and before physical compaction starts. */
  public static final Failpoint AFTER_COMPACT = new Failpoint("compactAfterCommitScheduledCompact");

  /** On the compaction thread, before each batch of a physical compaction except the last. */
  public static final Failpoint BEFORE_COMPACT_BATCH = new Failpoint("compactBeforeCommitBatch");

  /** On the compaction thread, after each batch of a physical compaction except the last. */
  public static final Failpoint AFTER_COMPACT_BATCH = new Failpoint("compactAfterCommitBatch");

  /** On the compaction thread, before the last batch, which marks the compaction as finished. */
  public static final Failpoint BEFORE_FINISH_COMPACT =
      new Failpoint("compactBeforeSetFinishedCompact");

  /** On the compaction thread, after the last batch of a physical compaction. */
  public static final Failpoint AFTER_FINISH_COMPACT =
      new Failpoint("compactAfterSetFinishedCompact");

  /** On the background thread, before Defragment waits for physical compaction. */
  public static final Failpoint BEFORE_DEFRAG = new Failpoint("defragBeforeCopy");

  /**
   * At the same place as {@link #BEFORE_DEFRAG}; the gofail action {@code return("TEXT")} fails the
   * Defragment request with that text.
   */
  public static final Failpoint DEFRAG_FAIL = new Failpoint("defragdbFail");

  private static volatile Consumer<String> panicHandler =
      message -> {
        throw new IllegalStateException(message);
      };

  private final String name;
  private final AtomicLong hits = new AtomicLong();
  private volatile @Nullable FailpointTerms terms;

  private Failpoint(String name) {
    this.name = name;
    ALL.put(name, this);
  }

  /**
   * Sets what gofail's {@code panic} action does. The default handler throws, because only a
   * program's main class may exit the process.
   */
  public static void setPanicHandler(Consumer<String> handler) {
    panicHandler = handler;
  }

  /** Evaluates this failpoint if it is enabled. May sleep, throw or exit the process. */
  public void hit() {
    FailpointTerms current = terms;
    if (current != null) {
      execute(current.next());
    }
  }

  /**
   * Evaluates this failpoint like {@link #hit}, and also supports gofail's {@code return("TEXT")}
   * action.
   *
   * @throws UncheckedIOException with the text of that action
   */
  public void hitOrFail() {
    FailpointTerms current = terms;
    FailpointTerms.Effect effect = current == null ? FailpointTerms.Effect.NONE : current.next();
    execute(effect);
    if (effect.kind() == FailpointTerms.Kind.RETURN) {
      throw new UncheckedIOException(new IOException(effect.value()));
    }
  }

  private void execute(FailpointTerms.Effect effect) {
    if (effect.kind() == FailpointTerms.Kind.OFF) {
      return;
    }
    hits.incrementAndGet();
    LOG.warn("triggered failpoint {}: {}", name, effect);
    switch (effect.kind()) {
      case SLEEP -> sleep(effect.time());
      case PANIC -> panicHandler.accept("failpoint panic: " + name);
      case PRINT, RETURN, OFF -> {}
    }
  }

  private static void sleep(Duration duration) {
    long deadline = System.nanoTime() + duration.toNanos();
    for (long remaining = duration.toNanos();
        remaining > 0;
        remaining = deadline - System.nanoTime()) {
      LockSupport.parkNanos(remaining);
    }
  }

  /**
   * Enables several failpoints, like gofail's {@code GOFAIL_FAILPOINTS}.
   *
   * @param assignments {@code NAME=TERMS[;NAME=TERMS]...}
   * @return the unknown names, which are ignored
   * @throws IllegalArgumentException if the text is malformed
   */
  public static List<String> setAll(String assignments) {
    List<String> unknown = new ArrayList<>();
    parse(assignments)
        .forEach(
            (name, terms) ->
                find(name).ifPresentOrElse(point -> point.set(terms), () -> unknown.add(name)));
    return unknown;
  }

  /** Splits {@code NAME=TERMS[;NAME=TERMS]...}; throws IllegalArgumentException if malformed. */
  static Map<String, String> parse(String assignments) {
    Map<String, String> termsByName = new LinkedHashMap<>();
    for (String assignment : assignments.split(";", -1)) {
      int equals = assignment.indexOf('=');
      if (equals >= 0) {
        termsByName.put(assignment.substring(0, equals).strip(), assignment.substring(equals + 1));
      } else if (!assignment.isBlank()) {
        throw new IllegalArgumentException("fail to parse failpoint: " + assignment.strip());
      }
    }
    return termsByName;
  }

  static Optional<Failpoint> find(String name) {
    return Optional.ofNullable(ALL.get(name));
  }

  /**
   * Returns each failpoint's gofail expression, such as {@code sleep(100)}, by name; it is empty
   * for a disabled failpoint.
   */
  static Map<String, String> list() {
    Map<String, String> all = new TreeMap<>();
    ALL.forEach((name, point) -> all.put(name, point.terms()));
    return all;
  }

  /**
   * Returns the gofail expression, such as {@code sleep(100)}, or an empty string if this failpoint
   * is disabled.
   */
  String terms() {
    FailpointTerms current = terms;
    return current == null ? "" : current.toString();
  }

  /** Returns how often this failpoint has triggered since the last call to {@link #set}. */
  long hits() {
    return hits.get();
  }

  /**
   * Enables this failpoint and resets its hit count.
   *
   * @throws IllegalArgumentException if the text is not a gofail expression, such as {@code
   *     2*sleep(100)->panic}
   */
  void set(String text) {
    FailpointTerms parsed = FailpointTerms.parse(text);
    hits.set(0);
    terms = parsed;
  }

  /** Disables this failpoint. */
  void clear() {
    terms = null;
  }
}
