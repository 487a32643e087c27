package io.tidemark.it.history;

import static io.tidemark.checker.Violation.Kind.APPLIED_TWICE;
import static io.tidemark.checker.Violation.Kind.FUTURE;
import static io.tidemark.checker.Violation.Kind.LOST_WRITE;
import static io.tidemark.checker.Violation.Kind.NOT_ATOMIC;
import static io.tidemark.checker.Violation.Kind.ORDER;
import static io.tidemark.checker.Violation.Kind.REJECTED_TOOK_EFFECT;
import static io.tidemark.checker.Violation.Kind.REVISION_REGRESSED;
import static io.tidemark.checker.Violation.Kind.STALE;
import static io.tidemark.checker.Violation.Kind.UNEXPLAINED_EVENT;
import static io.tidemark.checker.Violation.Kind.WRONG_BRANCH;
import static io.tidemark.checker.Violation.Kind.WRONG_COMPACTION;
import static io.tidemark.checker.Violation.Kind.WRONG_PREVIOUS;
import static io.tidemark.checker.Violation.Kind.WRONG_READ;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.checker.EventLog;
import io.tidemark.checker.Violation;
import io.tidemark.it.history.KvResult.Success;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Judges attempts of clients against the store's event log, by revision:
 *
 * <ol>
 *   <li>every acknowledged change is the event at its revision, and every event was asked for,
 *       once;
 *   <li>a transaction that took effect has all its writes, and nothing else, in one revision, and
 *       its comparisons held just before it, even if its client never got a response;
 *   <li>every response shows what the log has at its header revision, or at the requested revision;
 *   <li>a read at a revision fails after a compaction beyond it was acknowledged, and only after
 *       one was requested; a revision that was known before the read is not a future revision;
 *   <li>an attempt that began after another ended has the larger revision if it changed something,
 *       and none that is smaller otherwise (reads of a member's own state excepted);
 *   <li>no member's revision goes back, even across restarts: this also holds for serializable
 *       reads;
 *   <li>no answer shows a revision that was begun only after the answer was given.
 * </ol>
 *
 * Attempts with an unknown outcome are settled by the log. Near-linear in the history's length.
 */
public final class HistoryChecker {
  private final EventLog log;
  private final List<KvOperation> operations;
  private final String scope;
  private final List<CompactionRecord> compactions;
  private final RevisionFloor floor;
  private final Map<Long, RevisionFloor> memberFloors;
  private final Map<Long, KvOperation> causes = new HashMap<>();
  private final List<Violation> violations = new ArrayList<>();

  private HistoryChecker(
      EventLog log,
      List<KvOperation> operations,
      String scope,
      List<CompactionRecord> compactions) {
    this.log = log;
    this.compactions = List.copyOf(compactions);
    this.scope = scope;
    this.operations = List.copyOf(operations);
    this.floor = new RevisionFloor(operations);
    this.memberFloors =
        operations.stream()
            .filter(operation -> operation.outcome().done().isPresent())
            .collect(
                Collectors.groupingBy(
                    operation -> operation.outcome().done().orElseThrow().member(),
                    Collectors.collectingAndThen(Collectors.toList(), RevisionFloor::new)));
  }

  /** Everything that is wrong; empty means the history is fine. */
  public static List<Violation> check(EventLog log, List<KvOperation> operations) {
    return check(log, operations, "");
  }

  /**
   * The same for keys that begin with {@code scope}; others are none of these operations' business.
   */
  public static List<Violation> check(EventLog log, List<KvOperation> operations, String scope) {
    return check(log, operations, scope, List.of());
  }

  /** The same for a store that was compacted meanwhile. */
  public static List<Violation> check(
      EventLog log,
      List<KvOperation> operations,
      String scope,
      List<CompactionRecord> compactions) {
    HistoryChecker checker = new HistoryChecker(log, operations, scope, compactions);
    checker.violations.addAll(log.violations());
    checker.explainPuts();
    checker.explainDeletes();
    for (KvOperation operation : checker.operations) {
      operation.outcome().done().ifPresent(done -> checker.judge(operation, done));
      checker.checkRequestedRevision(operation);
    }
    checker.causes.forEach(checker::judgeOrder);
    checker.causes.forEach(checker::checkTxnEffect);
    return List.copyOf(checker.violations);
  }

  /** Puts name their attempt by its unique value. */
  private void explainPuts() {
    Map<String, KvOperation> byValue = new HashMap<>();
    for (KvOperation operation : operations) {
      for (String value : operation.action().puts().values()) {
        if (byValue.put(value, operation) != null) {
          throw new IllegalArgumentException("value used twice: " + value);
        }
      }
    }
    Map<String, Long> seen = new HashMap<>();
    for (Event event : log.events()) {
      if (event.getType() == Event.EventType.PUT && isInScope(event)) {
        KvOperation cause = byValue.get(event.getKv().getValue().toStringUtf8());
        explain(event, cause, seen);
      }
    }
  }

  private void explain(Event event, @Nullable KvOperation cause, Map<String, Long> seen) {
    long revision = event.getKv().getModRevision();
    String value = event.getKv().getValue().toStringUtf8();
    if (cause == null || !value.equals(cause.action().puts().get(key(event.getKv())))) {
      fault(UNEXPLAINED_EVENT, "nobody asked for " + event, event);
      return;
    }
    Long earlier = seen.putIfAbsent(value, revision);
    if (earlier != null) {
      fault(APPLIED_TWICE, cause + " at " + earlier + " and " + revision, event);
    }
    if (cause.outcome().isRejected()) {
      fault(REJECTED_TOOK_EFFECT, cause + " at " + revision, event);
    }
    if (cause.outcome().done().filter(done -> !done.changed()).isPresent()) {
      fault(WRONG_BRANCH, cause + " reported failure, but wrote at " + revision, event);
    }
    causes.putIfAbsent(revision, cause);
  }

  /** Deletes are named by their revision, or else go to attempts that nobody answered. */
  private void explainDeletes() {
    Map<Long, KvOperation> answered = new HashMap<>();
    Map<String, Deque<KvOperation>> unanswered = new HashMap<>();
    operations.stream()
        .filter(operation -> isDelete(operation.action()))
        .sorted(Comparator.comparingLong(KvOperation::beganNanos))
        .forEach(
            operation -> {
              Optional<Success> done = operation.outcome().done();
              if (done.isPresent() && done.get().changed()) {
                answered.putIfAbsent(done.get().revision(), operation);
              } else if (done.isEmpty() && !operation.outcome().isRejected()) {
                unanswered
                    .computeIfAbsent(operation.action().key(), key -> new ArrayDeque<>())
                    .add(operation);
              }
            });
    for (Event event : log.events()) {
      if (event.getType() == Event.EventType.DELETE && isInScope(event)) {
        explainDelete(event, answered, unanswered);
      }
    }
  }

  private void explainDelete(
      Event event, Map<Long, KvOperation> answered, Map<String, Deque<KvOperation>> unanswered) {
    long revision = event.getKv().getModRevision();
    KvOperation writer = causes.get(revision);
    if (writer != null && writer.action() instanceof KvRequest.Txn) {
      return; // See checkTxnEffect.
    }
    String key = key(event.getKv());
    KvOperation cause = answered.get(revision);
    if (cause == null || !cause.action().key().equals(key)) {
      cause = unanswered.getOrDefault(key, new ArrayDeque<>()).pollFirst();
    }
    if (cause == null) {
      fault(UNEXPLAINED_EVENT, "nobody asked for " + event, event);
    } else {
      causes.putIfAbsent(revision, cause);
    }
  }

  /** An effect never has a revision that was known before its attempt began. */
  private void judgeOrder(long revision, KvOperation cause) {
    long known = floor.before(cause.beganNanos());
    if (revision <= known) {
      violations.add(
          new Violation(
              ORDER,
              cause + " took effect at " + revision + ", but " + known + " was known before",
              cause.action().key(),
              revision));
    }
  }

  /** Checks the revision at which a transaction wrote, whatever its client was told. */
  private void checkTxnEffect(long revision, KvOperation cause) {
    if (!(cause.action() instanceof KvRequest.Txn txn)) {
      return;
    }
    if (!comparisonsHold(txn, revision - 1)) {
      violations.add(
          new Violation(WRONG_BRANCH, cause + " took effect at " + revision, txn.key(), revision));
    }
    List<String> expected = new ArrayList<>();
    txn.puts().forEach((key, value) -> expected.add(write(Event.EventType.PUT, key, value)));
    for (KeyValue deleted : rangesAt(txn.deletes().stream(), revision - 1)) {
      expected.add(write(Event.EventType.DELETE, key(deleted), ""));
    }
    Collections.sort(expected);
    List<String> written =
        log.eventsAt(revision).stream()
            .map(e -> write(e.getType(), key(e.getKv()), e.getKv().getValue().toStringUtf8()))
            .sorted()
            .toList();
    if (!written.equals(expected)) {
      String detail = cause + " should write " + expected + "; the log has " + written;
      violations.add(new Violation(NOT_ATOMIC, detail, txn.key(), revision));
    }
  }

  private static String write(Event.EventType type, String key, String value) {
    return type + " " + key + "=" + value;
  }

  private boolean comparisonsHold(KvRequest.Txn txn, long revision) {
    return txn.expectedMods().entrySet().stream()
        .allMatch(
            expected ->
                log.stateAt(expected.getKey(), revision)
                    .map(KeyValue::getModRevision)
                    .orElse(0L)
                    .equals(expected.getValue()));
  }

  /** Checks that a read at a revision was served or rejected as that revision demands. */
  private void checkRequestedRevision(KvOperation operation) {
    if (!(operation.action() instanceof KvRequest.Read read) || read.revision() == 0) {
      return;
    }
    Stream<CompactionRecord> beyond =
        compactions.stream().filter(c -> c.revision() > read.revision());
    if (operation.outcome() instanceof Success done) {
      if (read.revision() > done.revision()) {
        fault(FUTURE, operation, read);
      } else if (!read.local()
          && beyond.anyMatch(c -> c.acknowledgedNanos() < operation.beganNanos())) {
        fault(WRONG_COMPACTION, operation, read);
      }
    } else if (operation.outcome() instanceof KvResult.Rejected rejected) {
      if (rejected.is(EtcdError.COMPACTED)
          && beyond.noneMatch(c -> c.beganNanos() < operation.endedNanos())) {
        fault(WRONG_COMPACTION, operation, read);
      } else if (rejected.is(EtcdError.FUTURE_REV)
          && !read.local()
          && read.revision() <= floor.before(operation.beganNanos())) {
        fault(STALE, operation, read);
      }
    }
  }

  private void judge(KvOperation operation, Success done) {
    KvOperation writer = causes.get(done.revision());
    if (done.revision() > log.lastRevision()
        || (writer != null && writer.beganNanos() >= operation.endedNanos())) {
      fault(
          done.changed() ? LOST_WRITE : FUTURE,
          operation + "; written by " + writer,
          operation,
          done);
      return;
    }
    if (done.changed() && !operation.equals(writer)) {
      fault(
          LOST_WRITE,
          operation + "; the log has " + log.eventsAt(done.revision()),
          operation,
          done);
      return;
    }
    long known = floor.before(operation.beganNanos());
    if (!done.changed() && !isLocal(operation.action()) && done.revision() < known) {
      fault(STALE, operation + ", but " + known + " was known before", operation, done);
    }
    long served =
        Objects.requireNonNull(memberFloors.get(done.member())).before(operation.beganNanos());
    if (isLocal(operation.action()) && done.revision() < served) {
      fault(
          REVISION_REGRESSED,
          operation + ", but this member had served " + served,
          operation,
          done);
    }
    violations.addAll(operation.action().on(new ResponseChecker(operation, done)));
  }

  /** Compares an answer with the log. */
  private final class ResponseChecker implements KvRequest.Visitor<List<Violation>> {
    private final KvOperation operation;
    private final Success done;

    ResponseChecker(KvOperation operation, Success done) {
      this.operation = operation;
      this.done = done;
    }

    @Override
    public List<Violation> put(KvRequest.Put put) {
      return expectPrevious(Stream.of(StringKeyRange.of(put.key())));
    }

    @Override
    public List<Violation> delete(KvRequest.Delete delete) {
      return done.changed()
          ? expectPrevious(Stream.of(StringKeyRange.of(delete.key())))
          : expect(WRONG_READ, List.of(), log.rangeAt(delete.key(), "", done.revision()));
    }

    @Override
    public List<Violation> txn(KvRequest.Txn txn) {
      if (done.changed()) {
        return expectPrevious(
            Stream.concat(
                txn.puts().keySet().stream().map(StringKeyRange::of), txn.deletes().stream()));
      }
      List<KeyValue> compared =
          rangesAt(txn.expectedMods().keySet().stream().map(StringKeyRange::of), done.revision());
      return comparisonsHold(txn, done.revision())
          ? List.of(about(WRONG_BRANCH, operation + " on " + compared, operation, done))
          : expect(WRONG_READ, done.found(), compared);
    }

    @Override
    public List<Violation> read(KvRequest.Read read) {
      long revision = read.revision() == 0 ? done.revision() : read.revision();
      List<KeyValue> all = rangesAt(Stream.of(read.range()), revision);
      if (done.count() != all.size()) {
        return List.of(about(WRONG_READ, operation + "; the log has " + all, operation, done));
      }
      int returned = read.limit() == 0 ? all.size() : Math.min(read.limit(), all.size());
      return expect(WRONG_READ, done.found(), all.subList(0, returned));
    }

    private List<Violation> expectPrevious(Stream<StringKeyRange> written) {
      return expect(WRONG_PREVIOUS, done.found(), rangesAt(written, done.revision() - 1));
    }

    private List<Violation> expect(
        Violation.Kind kind, List<KeyValue> shown, List<KeyValue> recorded) {
      return shown.equals(recorded)
          ? List.of()
          : List.of(about(kind, operation + "; the log has " + recorded, operation, done));
    }
  }

  /** The key-value pairs of disjoint ranges as of a revision, sorted by key. */
  private List<KeyValue> rangesAt(Stream<StringKeyRange> ranges, long revision) {
    return ranges
        .sorted(Comparator.comparing(StringKeyRange::key))
        .flatMap(range -> log.rangeAt(range.key(), range.end(), revision).stream())
        .toList();
  }

  private static String key(KeyValue pair) {
    return pair.getKey().toStringUtf8();
  }

  private boolean isInScope(Event event) {
    return event.getKv().getKey().toStringUtf8().startsWith(scope);
  }

  private void fault(Violation.Kind kind, String detail, Event event) {
    violations.add(
        new Violation(
            kind, detail, event.getKv().getKey().toStringUtf8(), event.getKv().getModRevision()));
  }

  private void fault(Violation.Kind kind, String detail, KvOperation operation, Success done) {
    violations.add(about(kind, detail, operation, done));
  }

  private void fault(Violation.Kind kind, KvOperation operation, KvRequest.Read read) {
    violations.add(new Violation(kind, operation.toString(), read.key(), read.revision()));
  }

  private static Violation about(
      Violation.Kind kind, String detail, KvOperation operation, Success done) {
    return new Violation(kind, detail, operation.action().key(), done.revision());
  }

  private static boolean isDelete(KvRequest action) {
    return action instanceof KvRequest.Delete;
  }

  private static boolean isLocal(KvRequest action) {
    return action instanceof KvRequest.Read read && read.local();
  }
}
