package io.tidemark.statemachine;

import static io.tidemark.api.errors.EtcdError.EMPTY_KEY;
import static io.tidemark.api.errors.EtcdError.TOO_MANY_REQUESTS;
import static io.tidemark.api.errors.EtcdError.TXN_KEEPS_TOO_MUCH;
import static io.tidemark.api.errors.EtcdError.TXN_SCANS_TOO_MUCH;
import static io.tidemark.statemachine.ApplyCorpusCommands.attach;
import static io.tidemark.statemachine.ApplyCorpusCommands.expire;
import static io.tidemark.statemachine.ApplyCorpusCommands.grantLease;
import static io.tidemark.statemachine.ApplyCorpusCommands.key;
import static io.tidemark.statemachine.ApplyCorpusCommands.raiseAlarm;
import static io.tidemark.statemachine.ApplyCorpusCommands.remove;
import static io.tidemark.statemachine.ApplyCorpusCommands.revokeLease;
import static io.tidemark.statemachine.ApplyCorpusCommands.transaction;
import static io.tidemark.statemachine.ApplyCorpusCommands.write;
import static io.tidemark.statemachine.ApplyCorpusSection.MALFORMED;
import static io.tidemark.statemachine.ApplyCorpusSection.NO_RESULTS;
import static io.tidemark.statemachine.ApplyCorpusSection.OK;
import static io.tidemark.statemachine.testing.TestRequests.OPEN_END;
import static io.tidemark.statemachine.testing.TestRequests.absent;
import static io.tidemark.statemachine.testing.TestRequests.bytes;
import static io.tidemark.statemachine.testing.TestRequests.delete;
import static io.tidemark.statemachine.testing.TestRequests.exists;
import static io.tidemark.statemachine.testing.TestRequests.op;
import static io.tidemark.statemachine.testing.TestRequests.put;
import static io.tidemark.statemachine.testing.TestRequests.range;
import static io.tidemark.statemachine.testing.TestRequests.txn;
import static io.tidemark.statemachine.testing.TestRequests.value;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * The scenarios from which {@link ApplyCorpusGenerator} records each limit, exactly at its bound
 * and one unit beyond it. They assume that the limits on bytes are multiples of 1 MiB.
 */
final class ApplyCorpusLimits {
  static final Map<String, Consumer<ApplyCorpusSection>> SECTIONS =
      Map.ofEntries(
          Map.entry("max-response-bytes", ApplyCorpusLimits::responseBytes),
          Map.entry("max-superseded-bytes", ApplyCorpusLimits::supersededBytes),
          Map.entry("max-kept-value-bytes", ApplyCorpusLimits::keptValueBytes),
          Map.entry("max-scanned-keys", ApplyCorpusLimits::scannedKeys),
          Map.entry("max-expired-keys", ApplyCorpusLimits::expiredKeys),
          Map.entry("max-operations", ApplyCorpusLimits::operations),
          Map.entry("max-visited-keys", ApplyCorpusLimits::visitedKeys),
          Map.entry("max-stored-result-bytes", ApplyCorpusLimits::storedResultBytes),
          Map.entry("max-message-depth", ApplyCorpusLimits::messageDepth),
          Map.entry("deduplication", ApplyCorpusLimits::deduplication));

  private static final int MIB = 1 << 20;

  private ApplyCorpusLimits() {}

  /** No command is rejected: beyond the limit, its response is incomplete. */
  private static void responseBytes(ApplyCorpusSection log) {
    int limit = (int) log.limits().maxResponseBytes();
    Command exact = transaction(op(range("a")));
    Command larger = transaction(op(range("b")));
    log.accept(
        "a and its value are at the limit, and b has one byte more",
        write(sized("a", limit - 1)),
        write(sized("b", limit)),
        write("c", "1"));
    log.accept("a response over the limit leaves the room to the next", larger, exact);
    log.accept(
        "a response at the limit leaves no byte for prev_kv",
        exact,
        write(key("c").setPrevKv(true)),
        remove(delete("c").toBuilder().setPrevKv(true).build()),
        write("c", "2"));
    log.accept(
        "a transaction reads no further keys after one that does not fit",
        transaction(op(range("c")), op(range("a")), op(put("d", "1")), op(range("d"))));
  }

  /** The branch that does not run counts too. */
  private static void operations(ApplyCorpusSection log) {
    List<RequestOp> unused = Collections.nCopies(log.limits().maxOperations() - 2, op(range("a")));
    log.entry(
        "a transaction reaches the limit; the next must wait, but a put need not",
        List.of(OK, OK, TOO_MANY_REQUESTS, OK),
        Command.txn(txn(List.of(), List.of(op(put("a", "1"))), unused)),
        transaction(op(put("a", "2"))),
        transaction(op(put("a", "3"))),
        write("a", "4"));
  }

  private static void supersededBytes(ApplyCorpusSection log) {
    int mebibytes = (int) (log.limits().maxSupersededBytes() / MIB);
    log.accept("a lease", grantLease(1, 60));
    fill(log, "a", mebibytes - 1, MIB, 0);
    // A deletion is charged its value, twice its key and 768 bytes.
    int rest = MIB - (mebibytes - 1) * (768 + 2 * 2) - 1;
    log.accept("the remainder", write(sized("b", rest)), write("c", "1"));
    log.entry(
        "one byte below the limit a command starts; at the limit none does",
        List.of(OK, OK, OK, TOO_MANY_REQUESTS, TOO_MANY_REQUESTS),
        remove(delete("a", "b")),
        write("b", ""),
        write("c", ""),
        write("d", ""),
        raiseAlarm(AlarmType.NOSPACE));

    fill(log, "e", mebibytes, MIB, 0);
    log.accept(
        "keys beyond the limit", write("f", "1"), attach("g", 1), write("h", "1"), write("i", "1"));
    log.entry(
        "deferred deletion around a key that is put again",
        List.of(OK, TOO_MANY_REQUESTS),
        transaction(op(delete("e", OPEN_END)), op(put("h", "2")), op(range("a", "z"))),
        write("d", ""));

    fill(log, "j", mebibytes, MIB, 1);
    log.accept("attached keys beyond the limit", attach("k", 1), write("l", "1"), attach("m", 1));
    log.entry(
        "deferred deletion of the keys of a lease",
        List.of(OK, TOO_MANY_REQUESTS),
        revokeLease(1),
        write("d", ""));
  }

  /** The value that crosses the limit is still allowed, so it takes one more put to be rejected. */
  private static void keptValueBytes(ApplyCorpusSection log) {
    List<RequestOp> puts = new ArrayList<>();
    for (String key : fill(log, "a", (int) (log.limits().maxKeptValueBytes() / MIB), MIB, 0)) {
      puts.add(op(key(key).setIgnoreValue(true).build()));
    }
    log.accept("two keys of one byte", write("b", "1"), write("c", "1"));
    puts.add(op(key("b").setIgnoreValue(true).build()));
    puts.add(op(key("c").setIgnoreValue(true).build()));
    log.reject("a put over the limit", TXN_KEEPS_TOO_MUCH, transaction(puts));
    log.accept("a put at the limit", transaction(puts.subList(0, puts.size() - 1)));
  }

  /** Each kind of compare contributes to a transaction that is exactly at the limit. */
  private static void scannedKeys(ApplyCorpusSection log) {
    log.accept("keys to scan", write("a", "1"), write("b", ""), write(sized("m", MIB)));
    Compare missing = absent("x").toBuilder().setRangeEnd(bytes("y")).build();
    List<Compare> compares =
        new ArrayList<>(
            List.of(
                exists("a").toBuilder().setRangeEnd(bytes("c")).build(), // 2 keys
                exists("m"), // 1 key, without its value
                missing));
    long remaining = log.limits().maxScannedKeys() - 3 - 1;
    compares.addAll(Collections.nCopies((int) (remaining / (1 + 1024)), hasValue("m")));
    int rest = (int) (remaining % (1 + 1024));
    log.accept(
        "the remainder, and one more",
        write(sized("r", rest << 10)),
        write(sized("s", (rest + 1) << 10)));
    compares.add(hasValue("s"));
    log.reject("over the limit", TXN_SCANS_TOO_MUCH, comparing(compares));
    compares.set(compares.size() - 1, hasValue("r"));
    log.entry(
        "at the limit; the next compare must wait, but a put need not",
        List.of(OK, TOO_MANY_REQUESTS, OK),
        comparing(compares),
        comparing(List.of(exists("a"))),
        write("c", ""));
    int changes = 100;
    int scans = (int) (log.limits().maxScannedKeys() / 16 / changes);
    log.entry(
        "scans may pass the changes of their entry until a sixteenth of the limit",
        List.of(OK, OK, TOO_MANY_REQUESTS, OK),
        transaction(IntStream.range(0, changes).mapToObj(i -> op(put("d" + i, ""))).toList()),
        comparing(Collections.nCopies(scans, missing)),
        comparing(List.of(missing)),
        write("c", ""));
  }

  private static Compare hasValue(String key) {
    return value(key, Compare.CompareResult.NOT_EQUAL, "");
  }

  private static Command comparing(List<Compare> compares) {
    return Command.txn(txn(compares, List.of(), List.of()));
  }

  private static void expiredKeys(ApplyCorpusSection log) {
    List<RequestOp> puts = new ArrayList<>();
    for (int i = 1; i < log.limits().maxExpiredKeys(); i++) {
      ByteString key = ByteString.copyFrom(new byte[] {(byte) (i >> 8), (byte) i});
      puts.add(op(PutRequest.newBuilder().setKey(key).setLease(1).build()));
    }
    log.accept("three leases", grantLease(1, 1), grantLease(2, 1), grantLease(3, 1));
    long granted = log.grantIndex(1);
    log.accept(
        "the first has one key less than the limit",
        attach("b", 2),
        attach("c", 3),
        transaction(puts));
    log.entry(
        "one key below the limit a lease expires; at the limit none does",
        List.of(OK, OK, TOO_MANY_REQUESTS),
        expire(1, granted),
        expire(2, granted),
        expire(3, granted));
    log.accept("the next entry starts from zero", expire(3, granted));
  }

  private static void visitedKeys(ApplyCorpusSection log) {
    List<RequestOp> puts = new ArrayList<>();
    for (int i = 1; i < log.limits().maxVisitedKeys(); i++) {
      puts.add(op(put("a" + i, "")));
    }
    log.accept("one key less than the limit, and one more", transaction(puts), write("b", ""));
    log.entry(
        "one key below the limit a scan starts; at the limit none does, but a put need not wait",
        List.of(OK, OK, TOO_MANY_REQUESTS, OK),
        remove(delete("a", "b")),
        remove(delete("b", "c")),
        remove(delete("c", "d")),
        write("d", ""));
  }

  private static void storedResultBytes(ApplyCorpusSection log) {
    // The result of a put with prev_kv takes 36 bytes besides the previous value.
    int value = log.limits().maxStoredResultBytes() - 36;
    Command atLimit = write(key("a").setPrevKv(true));
    Command overLimit = write(key("b").setPrevKv(true));
    log.accept("previous values", write(sized("a", value)), write(sized("b", value + 1)));
    log.entry("results at the limit", new BatchId(5, 1, 0), List.of(OK), atLimit);
    log.entry("results over the limit", new BatchId(5, 1, 1), List.of(OK), overLimit);
    log.entry("duplicate at the limit", new BatchId(5, 1, 0), List.of(OK), atLimit);
    log.entry("duplicate over the limit", new BatchId(5, 1, 1), List.of(NO_RESULTS), overLimit);
    Command ranged = transaction(op(put("c", "")), op(range("c", "d")));
    log.entry("results with a range", new BatchId(5, 1, 2), List.of(OK), ranged);
    log.entry("duplicate with a range", new BatchId(5, 1, 2), List.of(OK), ranged);
  }

  private static void messageDepth(ApplyCorpusSection log) {
    log.entry(
        "201 nested messages",
        List.of(MALFORMED),
        nest(txn(List.of(exists("a")), List.of(), List.of())));
    log.accept("200 nested messages", nest(txn()));
  }

  private static Command nest(TxnRequest innermost) {
    TxnRequest request = innermost;
    for (int depth = 0; depth < 200; depth += 2) {
      request = txn(op(request));
    }
    return Command.txn(request);
  }

  private static void deduplication(ApplyCorpusSection log) {
    int window = ProposalDeduplicator.WINDOW_SIZE;
    Command put = write("a", "1");
    List<String> ok = List.of(OK);
    List<String> skipped = List.of(NO_RESULTS);
    log.entry("sequence 0", new BatchId(5, 2, 0), List.of(OK, EMPTY_KEY), put, write("", ""));
    log.entry("its duplicate", new BatchId(5, 2, 0), List.of(OK, EMPTY_KEY), put, write("", ""));
    log.entry("the last sequence of its window", new BatchId(5, 2, window - 1), ok, put);
    log.entry(
        "duplicate of the oldest in the window",
        new BatchId(5, 2, 0),
        List.of(OK, EMPTY_KEY),
        put,
        write("", ""));
    log.entry("move the window", new BatchId(5, 2, window + 1), ok, put);
    log.entry("another member", new BatchId(-5, 1, 0), ok, put);
    log.entry("negative sequence", new BatchId(5, 1, -1), ok, put);
    log.entry("negative sequence, applied again", new BatchId(5, 1, -1), ok, put);
    log.entry(
        "remove the other member", new BatchId(5, 2, window), ok, MemberChanges.remove(-5, false));
    log.entry("new, just outside the window", new BatchId(5, 2, 1), skipped, put);
    log.entry("new, the oldest in the window", new BatchId(5, 2, 2), ok, put);
    log.entry("duplicate outside the window", new BatchId(5, 2, 0), skipped, put);
    log.entry("duplicate in the window", new BatchId(5, 2, window - 1), ok, put);
    log.entry("duplicate of the removed member", new BatchId(-5, 1, 0), skipped, put);
    log.entry("new incarnation of the removed member", new BatchId(-5, 2, 1), skipped, put);
    log.entry("new incarnation", new BatchId(5, 3, 0), ok, put);
    log.entry("new, of the old incarnation", new BatchId(5, 2, window + 2), skipped, put);
    log.entry("duplicate of the old incarnation", new BatchId(5, 2, window + 1), skipped, put);
  }

  /** Creates keys of two bytes, in entries of at most 8 MiB, and returns them. */
  private static List<String> fill(
      ApplyCorpusSection log, String prefix, int count, int valueBytes, long lease) {
    List<String> keys = IntStream.range(0, count).mapToObj(i -> prefix + (char) i).toList();
    int perEntry = 8 * MIB / valueBytes;
    for (int from = 0; from < count; from += perEntry) {
      log.accept(
          "large values",
          keys.stream()
              .skip(from)
              .limit(perEntry)
              .map(key -> write(sized(key, valueBytes).setLease(lease)))
              .toArray(Command[]::new));
    }
    return keys;
  }

  private static PutRequest.Builder sized(String key, int valueBytes) {
    return key(key).setValue(bytes("v".repeat(valueBytes)));
  }
}
