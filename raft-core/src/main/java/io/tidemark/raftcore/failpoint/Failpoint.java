package io.tidemark.raftcore.failpoint;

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
 * A place in the code with a name. Where etcd has the same place, it is etcd's name. A hit costs
 * the read of one field while nothing is set.
 */
public final class Failpoint {
  private static final Logger LOG = LoggerFactory.getLogger(Failpoint.class);
  private static final Map<String, Failpoint> ALL = new ConcurrentSkipListMap<>();

  /** Before an entry with commands is applied. Thread: apply. */
  public static final Failpoint BEFORE_APPLY_ENTRY = new Failpoint("beforeApplyOneEntryNormal");

  /** After an entry with commands was applied, before anybody is told. Thread: apply. */
  public static final Failpoint AFTER_APPLY_ENTRY = new Failpoint("afterApplyOneEntryNormal");

  /** Before the leader takes an entry into its log. Thread: submitting, under the log's lock. */
  public static final Failpoint BEFORE_LEADER_APPEND = new Failpoint("raftBeforeLeaderAppend");

  /** Before entries are written to the Raft log and fsynced. Thread: log worker. */
  public static final Failpoint BEFORE_SAVE = new Failpoint("raftBeforeSave");

  /** After that, before they are acknowledged. Thread: log worker. */
  public static final Failpoint AFTER_SAVE = new Failpoint("raftAfterSave");

  /** Between the write and the fsync of the Raft log. Thread: log worker. */
  public static final Failpoint BEFORE_SYNC = new Failpoint("walBeforeSync");

  /** After the fsync, before the durable index is recorded. Thread: log worker. */
  public static final Failpoint AFTER_SYNC = new Failpoint("walAfterSync");

  /** Before a stored membership change takes effect in this member. Thread: apply. */
  public static final Failpoint BEFORE_CONF_CHANGE = new Failpoint("beforeApplyOneConfChange");

  /** Before the leader appends the lease renewals that it has accepted. Thread: lease. */
  public static final Failpoint BEFORE_RENEW = new Failpoint("beforeCheckpointInLeaseRenew");

  /** Before the last chunk of a received snapshot is saved. Thread: gRPC. */
  public static final Failpoint BEFORE_SAVE_SNAPSHOT = new Failpoint("raftBeforeSaveSnap");

  /** After that. Thread: gRPC. */
  public static final Failpoint AFTER_SAVE_SNAPSHOT = new Failpoint("raftAfterSaveSnap");

  /** Before a received snapshot is opened. Thread: apply. */
  public static final Failpoint BEFORE_OPEN_SNAPSHOT = new Failpoint("applyBeforeOpenSnapshot");

  /** After that. Thread: apply. */
  public static final Failpoint AFTER_OPEN_SNAPSHOT = new Failpoint("applyAfterOpenSnapshot");

  /** Before the store that was made of a snapshot becomes the live one. Thread: apply. */
  public static final Failpoint BEFORE_APPLY_SNAPSHOT = new Failpoint("raftBeforeApplySnap");

  /** After that. Thread: apply. */
  public static final Failpoint AFTER_APPLY_SNAPSHOT = new Failpoint("raftAfterApplySnap");

  /** Before a checkpoint becomes the member's latest snapshot. Thread: background. */
  public static final Failpoint BEFORE_PUBLISH = new Failpoint("checkpointBeforePublish");

  /** After that, before the log before it goes. Thread: background. */
  public static final Failpoint BEFORE_PURGE = new Failpoint("checkpointBeforePurge");

  /** After a compaction is in the store, before history goes. Thread: apply. */
  public static final Failpoint AFTER_COMPACT = new Failpoint("compactAfterCommitScheduledCompact");

  /** Before each batch of a physical compaction but the last. Thread: compaction. */
  public static final Failpoint BEFORE_COMPACT_BATCH = new Failpoint("compactBeforeCommitBatch");

  /** After such a batch. Thread: compaction. */
  public static final Failpoint AFTER_COMPACT_BATCH = new Failpoint("compactAfterCommitBatch");

  /** Before the last batch, which records the compaction as finished. Thread: compaction. */
  public static final Failpoint BEFORE_FINISH_COMPACT =
      new Failpoint("compactBeforeSetFinishedCompact");

  /** After that batch. Thread: compaction. */
  public static final Failpoint AFTER_FINISH_COMPACT =
      new Failpoint("compactAfterSetFinishedCompact");

  /** Before Defragment waits for physical compaction. Thread: background. */
  public static final Failpoint BEFORE_DEFRAG = new Failpoint("defragBeforeCopy");

  /** At the same place; {@code return} fails the request with its text. Thread: background. */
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

  /** What {@code panic} does; unless told it throws. Only a program's main may end the process. */
  public static void setPanicHandler(Consumer<String> handler) {
    panicHandler = handler;
  }

  /** Does what was set, if anything. May block, throw or not return. */
  public void hit() {
    FailpointTerms current = terms;
    if (current != null) {
      execute(current.next());
    }
  }

  /**
   * Like {@link #hit}, at a place that can report an error.
   *
   * @throws UncheckedIOException with the text of a {@code return} term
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
    LOG.warn("fault point {}: {}", name, effect);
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
   * Sets several points, as gofail's {@code GOFAIL_FAILPOINTS} does.
   *
   * @param assignments {@code NAME=TERMS[;NAME=TERMS]...}
   * @return the names that do not exist, which are ignored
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

  /** The point of that name. */
  static Optional<Failpoint> find(String name) {
    return Optional.ofNullable(ALL.get(name));
  }

  /** What is set at each point, by name; empty where nothing is. */
  static Map<String, String> list() {
    Map<String, String> all = new TreeMap<>();
    ALL.forEach((name, point) -> all.put(name, point.terms()));
    return all;
  }

  /** What is set; empty if nothing is. */
  String terms() {
    FailpointTerms current = terms;
    return current == null ? "" : current.toString();
  }

  /** How often it did something since it was set. */
  long hits() {
    return hits.get();
  }

  /**
   * Sets it.
   *
   * @throws IllegalArgumentException if that can't be read
   */
  void set(String text) {
    FailpointTerms parsed = FailpointTerms.parse(text);
    hits.set(0);
    terms = parsed;
  }

  /** Nothing is set any more. */
  void clear() {
    terms = null;
  }
}
