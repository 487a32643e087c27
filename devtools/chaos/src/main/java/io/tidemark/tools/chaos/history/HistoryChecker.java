package io.tidemark.tools.chaos.history;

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
import io.tidemark.tools.chaos.history.KvResult.Success;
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
 * Checks a history of key-value operations for linearizability. Unlike Porcupine or Knossos, it
 * does not search for a linearization: revisions give the order, and the event log (all watch
 * events in revision order) gives the state at each revision. It verifies that:
 *
 * <ol>
 *   <li>every acknowledged write is the event at its revision, and every event is caused by exactly
 *       one operation;
 *   <li>a transaction that took effect has all its writes, and nothing else, in one revision, and
 *       its comparisons held at the previous revision, even if its client received no response;
 *   <li>every response matches the event log at its header revision, or at the requested revision;
 *   <li>a read at a past revision fails if a later compaction was acknowledged before the read, and
 *       fails as compacted only if such a compaction was requested; a revision observed before the
 *       read is not rejected as a future revision;
 *   <li>real-time order holds: an operation invoked after another completed has a greater revision
 *       if it is a write, and no lower revision otherwise (except for serializable reads);
 *   <li>a member's revision never decreases, even across restarts and for serializable reads;
 *   <li>no response reflects a write that was invoked after the response was received.
 * </ol>
 *
 * <p>Indeterminate operations ({@code :info} in Jepsen) are resolved against the event log. The
 * running time is near-linear in the length of the history.
 */
public final class HistoryChecker {
  private final EventLog log;
  private final List<KvOperation> operations;
  private final String keyPrefix;
  private final List<CompactionRecord> compactions;
  private final RevisionFloor floor;
  private final Map<Long, RevisionFloor> memberFloors;
  private final Map<Long, KvOperation> writerByRevision = new HashMap<>();
  private final List<Violation> violations = new ArrayList<>();

  private HistoryChecker(
      EventLog log,
      List<KvOperation> operations,
      String keyPrefix,
      List<CompactionRecord> compactions) {
    this.log = log;
    this.compactions = List.copyOf(compactions);
    this.keyPrefix = keyPrefix;
    this.operations = List.copyOf(operations);
    this.floor = new RevisionFloor(operations);
    this.memberFloors =
        operations.stream()
            .filter(kvOperation -> kvOperation.result().success().isPresent())
            .collect(
                Collectors.groupingBy(
                    kvOperation -> kvOperation.result().success().orElseThrow().memberId(),
                    Collectors.collectingAndThen(Collectors.toList(), RevisionFloor::new)));
  }

  /** Returns all violations, or an empty list if the history is valid. */
  public static List<Violation> check(EventLog log, List<KvOperation> operations) {
    return check(log, operations, "");
  }

  /** Returns all violations, ignoring events on keys that do not start with {@code keyPrefix}. */
  public static List<Violation> check(
      EventLog log, List<KvOperation> operations, String keyPrefix) {
    return check(log, operations, keyPrefix, List.of());
  }

  /** Returns all violations in a history during which the store was compacted. */
  public static List<Violation> check(
      EventLog log,
      List<KvOperation> operations,
      String keyPrefix,
      List<CompactionRecord> compactions) {
    HistoryChecker checker = new HistoryChecker(log, operations, keyPrefix, compactions);
    checker.violations.addAll(log.violations());
    checker.attributePuts();
    checker.attributeDeletes();
    for (KvOperation kvOperation : checker.operations) {
      kvOperation
          .result()
          .success()
          .ifPresent(success -> checker.checkResponse(kvOperation, success));
      checker.checkRequestedRevision(kvOperation);
    }
    checker.writerByRevision.forEach(checker::checkRealTimeOrder);
    checker.writerByRevision.forEach(checker::checkTxnEffect);
    return List.copyOf(checker.violations);
  }

  /** Attributes each put event to the operation that wrote it, using the unique value. */
  private void attributePuts() {
    Map<String, KvOperation> byValue = new HashMap<>();
    for (KvOperation kvOperation : operations) {
      for (String value : kvOperation.request().puts().values()) {
        if (byValue.put(value, kvOperation) != null) {
          throw new IllegalArgumentException("value used twice: " + value);
        }
      }
    }
    Map<String, Long> seen = new HashMap<>();
    for (Event event : log.events()) {
      if (event.getType() == Event.EventType.PUT && isInScope(event)) {
        KvOperation origin = byValue.get(event.getKv().getValue().toStringUtf8());
        attributePut(event, origin, seen);
      }
    }
  }

  private void attributePut(Event event, @Nullable KvOperation origin, Map<String, Long> seen) {
    long revision = event.getKv().getModRevision();
    String value = event.getKv().getValue().toStringUtf8();
    if (origin == null || !value.equals(origin.request().puts().get(key(event.getKv())))) {
      report(UNEXPLAINED_EVENT, "no operation explains " + event, event);
      return;
    }
    Long earlier = seen.putIfAbsent(value, revision);
    if (earlier != null) {
      report(APPLIED_TWICE, origin + " at " + earlier + " and " + revision, event);
    }
    if (origin.result().isRejected()) {
      report(REJECTED_TOOK_EFFECT, origin + " took effect at " + revision, event);
    }
    if (origin.result().success().filter(success -> !success.changed()).isPresent()) {
      report(WRONG_BRANCH, origin + " reported failure, but wrote at " + revision, event);
    }
    writerByRevision.putIfAbsent(revision, origin);
  }

  /**
   * Finds the operation that caused each delete event: the acknowledged delete with that revision,
   * or else the earliest unmatched delete of that key whose outcome is unknown.
   */
  private void attributeDeletes() {
    Map<Long, KvOperation> acknowledged = new HashMap<>();
    Map<String, Deque<KvOperation>> indeterminate = new HashMap<>();
    operations.stream()
        .filter(kvOperation -> isDelete(kvOperation.request()))
        .sorted(Comparator.comparingLong(KvOperation::startNanos))
        .forEach(kvOperation -> {
          Optional<Success> success = kvOperation.result().success();
          if (success.isPresent() && success.get().changed()) {
            acknowledged.putIfAbsent(success.get().revision(), kvOperation);
          } else if (success.isEmpty() && !kvOperation.result().isRejected()) {
            indeterminate
                .computeIfAbsent(kvOperation.request().key(), key -> new ArrayDeque<>())
                .add(kvOperation);
          }
        });
    for (Event event : log.events()) {
      if (event.getType() == Event.EventType.DELETE && isInScope(event)) {
        attributeDelete(event, acknowledged, indeterminate);
      }
    }
  }

  private void attributeDelete(
      Event event,
      Map<Long, KvOperation> acknowledged,
      Map<String, Deque<KvOperation>> indeterminate) {
    long revision = event.getKv().getModRevision();
    KvOperation writer = writerByRevision.get(revision);
    if (writer != null && writer.request() instanceof KvRequest.Txn) {
      return; // checkTxnEffect verifies a transaction's deletes.
    }
    String key = key(event.getKv());
    KvOperation origin = acknowledged.get(revision);
    if (origin == null || !origin.request().key().equals(key)) {
      origin = indeterminate.getOrDefault(key, new ArrayDeque<>()).pollFirst();
    }
    if (origin == null) {
      report(UNEXPLAINED_EVENT, "no operation explains " + event, event);
    } else {
      writerByRevision.putIfAbsent(revision, origin);
    }
  }

  /**
   * Checks that a write's revision is greater than every revision observed before its invocation.
   */
  private void checkRealTimeOrder(long revision, KvOperation origin) {
    long observed = floor.before(origin.startNanos());
    if (revision <= observed) {
      violations.add(
          new Violation(
              ORDER,
              origin
                  + " took effect at "
                  + revision
                  + ", but revision "
                  + observed
                  + " was observed before its invocation",
              origin.request().key(),
              revision));
    }
  }

  /**
   * Checks the branch and atomicity of a transaction that wrote at {@code revision}, regardless of
   * the response that its client received.
   */
  private void checkTxnEffect(long revision, KvOperation origin) {
    if (!(origin.request() instanceof KvRequest.Txn txn)) {
      return;
    }
    if (!comparisonsHold(txn, revision - 1)) {
      violations.add(
          new Violation(WRONG_BRANCH, origin + " took effect at " + revision, txn.key(), revision));
    }
    List<String> expected = new ArrayList<>();
    txn.puts().forEach((key, value) -> expected.add(formatWrite(Event.EventType.PUT, key, value)));
    for (KeyValue deleted : rangesAt(txn.deletes().stream(), revision - 1)) {
      expected.add(formatWrite(Event.EventType.DELETE, key(deleted), ""));
    }
    Collections.sort(expected);
    List<String> written =
        log.eventsAt(revision).stream()
            .map(e -> formatWrite(e.getType(), key(e.getKv()), e.getKv().getValue().toStringUtf8()))
            .sorted()
            .toList();
    if (!written.equals(expected)) {
      String detail = origin + " should write " + expected + "; the log has " + written;
      violations.add(new Violation(NOT_ATOMIC, detail, txn.key(), revision));
    }
  }

  private static String formatWrite(Event.EventType type, String key, String value) {
    return type + " " + key + "=" + value;
  }

  private boolean comparisonsHold(KvRequest.Txn txn, long revision) {
    return txn.expectedModRevisions().entrySet().stream()
        .allMatch(expected ->
            log.stateAt(expected.getKey(), revision)
                .map(KeyValue::getModRevision)
                .orElse(0L)
                .equals(expected.getValue()));
  }

  /**
   * Checks that a read at an explicit revision was correctly served, or correctly rejected as
   * compacted or future.
   */
  private void checkRequestedRevision(KvOperation kvOperation) {
    if (!(kvOperation.request() instanceof KvRequest.Read read) || read.revision() == 0) {
      return;
    }
    Stream<CompactionRecord> laterCompactions =
        compactions.stream().filter(c -> c.revision() > read.revision());
    if (kvOperation.result() instanceof Success success) {
      if (read.revision() > success.revision()) {
        report(FUTURE, kvOperation, read);
      } else if (!read.serializable()
          && laterCompactions.anyMatch(c -> c.acknowledgedNanos() < kvOperation.startNanos())) {
        report(WRONG_COMPACTION, kvOperation, read);
      }
    } else if (kvOperation.result() instanceof KvResult.Rejected rejected) {
      if (rejected.is(EtcdError.COMPACTED)
          && laterCompactions.noneMatch(c -> c.startNanos() < kvOperation.endNanos())) {
        report(WRONG_COMPACTION, kvOperation, read);
      } else if (rejected.is(EtcdError.FUTURE_REV)
          && !read.serializable()
          && read.revision() <= floor.before(kvOperation.startNanos())) {
        report(STALE, kvOperation, read);
      }
    }
  }

  private void checkResponse(KvOperation kvOperation, Success success) {
    KvOperation writer = writerByRevision.get(success.revision());
    if (success.revision() > log.lastRevision()
        || (writer != null && writer.startNanos() >= kvOperation.endNanos())) {
      report(
          success.changed() ? LOST_WRITE : FUTURE,
          kvOperation + "; written by " + writer,
          kvOperation,
          success);
      return;
    }
    if (success.changed() && !kvOperation.equals(writer)) {
      report(
          LOST_WRITE,
          kvOperation + "; the log has " + log.eventsAt(success.revision()),
          kvOperation,
          success);
      return;
    }
    long observed = floor.before(kvOperation.startNanos());
    if (!success.changed()
        && !isSerializable(kvOperation.request())
        && success.revision() < observed) {
      report(
          STALE,
          kvOperation + ", but revision " + observed + " was observed before its invocation",
          kvOperation,
          success);
    }
    long served =
        Objects.requireNonNull(memberFloors.get(success.memberId()))
            .before(kvOperation.startNanos());
    if (isSerializable(kvOperation.request()) && success.revision() < served) {
      report(
          REVISION_REGRESSED,
          kvOperation + ", but this member had already served revision " + served,
          kvOperation,
          success);
    }
    violations.addAll(new ResponseChecker(kvOperation, success).check());
  }

  /** Checks the contents of a response against the event log. */
  private final class ResponseChecker {
    private final KvOperation kvOperation;
    private final Success success;

    ResponseChecker(KvOperation kvOperation, Success success) {
      this.kvOperation = kvOperation;
      this.success = success;
    }

    List<Violation> check() {
      return switch (kvOperation.request()) {
        case KvRequest.Put(String key, _) -> expectPrevious(Stream.of(StringKeyRange.of(key)));
        case KvRequest.Delete(String key) ->
            success.changed()
                ? expectPrevious(Stream.of(StringKeyRange.of(key)))
                : expect(WRONG_READ, List.of(), log.rangeAt(key, "", success.revision()));
        case KvRequest.Txn txn -> checkTxn(txn);
        case KvRequest.Read read -> checkRead(read);
      };
    }

    private List<Violation> checkTxn(KvRequest.Txn txn) {
      if (success.changed()) {
        return expectPrevious(
            Stream.concat(
                txn.puts().keySet().stream().map(StringKeyRange::of), txn.deletes().stream()));
      }
      List<KeyValue> compared =
          rangesAt(
              txn.expectedModRevisions().keySet().stream().map(StringKeyRange::of),
              success.revision());
      return comparisonsHold(txn, success.revision())
          ? List.of(violation(WRONG_BRANCH, kvOperation + " on " + compared, kvOperation, success))
          : expect(WRONG_READ, success.kvs(), compared);
    }

    private List<Violation> checkRead(KvRequest.Read read) {
      long revision = read.revision() == 0 ? success.revision() : read.revision();
      List<KeyValue> all = rangesAt(Stream.of(read.range()), revision);
      if (success.count() != all.size()) {
        return List.of(
            violation(WRONG_READ, kvOperation + "; the log has " + all, kvOperation, success));
      }
      int returned = read.limit() == 0 ? all.size() : Math.min(read.limit(), all.size());
      return expect(WRONG_READ, success.kvs(), all.subList(0, returned));
    }

    private List<Violation> expectPrevious(Stream<StringKeyRange> written) {
      return expect(WRONG_PREVIOUS, success.kvs(), rangesAt(written, success.revision() - 1));
    }

    private List<Violation> expect(
        Violation.Kind kind, List<KeyValue> returned, List<KeyValue> recorded) {
      return returned.equals(recorded)
          ? List.of()
          : List.of(
              violation(kind, kvOperation + "; the log has " + recorded, kvOperation, success));
    }
  }

  /** Returns the key-value pairs of disjoint ranges at a revision, sorted by key. */
  private List<KeyValue> rangesAt(Stream<StringKeyRange> ranges, long revision) {
    return ranges
        .sorted(Comparator.comparing(StringKeyRange::key))
        .flatMap(range -> log.rangeAt(range.key(), range.end(), revision).stream())
        .toList();
  }

  private static String key(KeyValue kv) {
    return kv.getKey().toStringUtf8();
  }

  private boolean isInScope(Event event) {
    return event.getKv().getKey().toStringUtf8().startsWith(keyPrefix);
  }

  private void report(Violation.Kind kind, String detail, Event event) {
    violations.add(
        new Violation(
            kind, detail, event.getKv().getKey().toStringUtf8(), event.getKv().getModRevision()));
  }

  private void report(
      Violation.Kind kind, String detail, KvOperation kvOperation, Success success) {
    violations.add(violation(kind, detail, kvOperation, success));
  }

  private void report(Violation.Kind kind, KvOperation kvOperation, KvRequest.Read read) {
    violations.add(new Violation(kind, kvOperation.toString(), read.key(), read.revision()));
  }

  private static Violation violation(
      Violation.Kind kind, String detail, KvOperation kvOperation, Success success) {
    return new Violation(kind, detail, kvOperation.request().key(), success.revision());
  }

  private static boolean isDelete(KvRequest kvRequest) {
    return kvRequest instanceof KvRequest.Delete;
  }

  private static boolean isSerializable(KvRequest kvRequest) {
    return kvRequest instanceof KvRequest.Read read && read.serializable();
  }
}
