package io.tidemark.statemachine;

import static io.tidemark.statemachine.QuotaCommands.count;
import static io.tidemark.statemachine.QuotaCommands.deleteQuota;
import static io.tidemark.statemachine.QuotaCommands.setQuota;
import static io.tidemark.statemachine.testing.TestRequests.bytes;
import static io.tidemark.statemachine.testing.TestRequests.delete;
import static io.tidemark.statemachine.testing.TestRequests.op;
import static io.tidemark.statemachine.testing.TestRequests.put;
import static io.tidemark.statemachine.testing.TestRequests.txn;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.logpb.SetQuotaCommand;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.quota.PrefixQuota;
import io.tidemark.statemachine.quota.QuotaRejection;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which writes a quota admits. {@link QuotaModelTest} tests how it counts them. */
final class QuotaApplyTest {
  private static final int LIMIT = 1_000_000;

  private final StateMachineFixture fixture = new StateMachineFixture();

  @BeforeEach
  void setUp() {
    fixture.apply(Command.of(m -> m.setRaiseFeatureLevel(FeatureLevel.LEVEL_2.toRequest())));
    fixture.apply(setQuota("/a/", LIMIT, 0));
    fixture.apply(count(fixture.store()));
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private PrefixQuota quota() {
    return fixture.stateMachine().quotas().all().getFirst();
  }

  private boolean admits(String key, int valueBytes) {
    Command put = Command.put(put(key, "v".repeat(valueBytes)));
    return fixture.apply(put).results().getFirst() instanceof CommandResult.Success;
  }

  private QuotaRejection rejection(Command command) {
    long revision = fixture.store().revision();
    CommandResult result = fixture.apply(command).results().getFirst();
    assertEquals(revision, fixture.store().revision());
    return assertInstanceOf(CommandResult.RejectedByQuota.class, result).rejection();
  }

  /** The key has 7 bytes, so it takes 62 besides its value, and reserves as many. */
  private void fill() {
    fixture.put("/a/fill", "v".repeat((int) (LIMIT - quota().usage().bytes()) - 2 * 62));
    assertEquals(LIMIT, quota().usage().bytes());
  }

  /** Otherwise the store's own quota would take a tenant's headroom for data without a quota. */
  @Test
  void aWriteShowsInTheUsageBeforeItShowsInTheStore() {
    List<Long> keysDuringTheCommit = new ArrayList<>();
    fixture.store().setCompactionHandler((_, _) -> keysDuringTheCommit.add(quota().usage().keys()));
    fixture.applyWithoutResponding(
        Command.put(put("/a/k", "")),
        Command.of(m -> m.setCompact(CompactionRequest.newBuilder().setRevision(2))));
    assertEquals(List.of(1L), keysDuringTheCommit);
  }

  @Test
  void aFullPrefixRejectsAWholeTransactionAndLeavesOthersAlone() {
    fill();
    QuotaRejection rejection = rejection(Command.txn(txn(op(put("/b", "")), op(put("/a/k", "")))));

    assertEquals(
        "etcdserver: quota of a prefix exceeded: \"/a/\" uses 1000000 bytes of 1000000 bytes, of which 0 bytes is history, and has no room for this write; delete keys and wait for a compaction, or raise the quota",
        rejection.message());
    assertEquals(List.of(), fixture.stateMachine().alarms().all().stream().toList());
    assertTrue(admits("/b", LIMIT) && admits("/a", LIMIT) && admits("/a0", LIMIT));
  }

  @Test
  void writesReturnOnceADeletionHasBeenCompactedAndCounted() {
    fill();
    assertEquals(1, fixture.delete(delete("/a/fill")).getDeleted());
    assertEquals(LIMIT, quota().usage().bytes());
    assertEquals(EtcdError.PREFIX_BYTES_EXCEEDED, rejection(Command.put(put("/a/k", ""))).error());

    fixture.compact(fixture.store().revision());
    fixture.apply(count(fixture.store()));
    assertEquals(0, quota().usage().bytes());
    fill();
  }

  @Test
  void keysThatChurnLeaveHeadroomForTheOthers() {
    List<String> busy = List.of("/a/large", "/a/small", "/a/lease");
    List<Integer> sizes = List.of(20_000, 500, 500);
    IntStream.range(0, 3).forEach(i -> assertTrue(admits(busy.get(i), sizes.get(i))));
    assertTrue(admits("/a/pod", 3000));
    fill();

    List<Long> updates =
        IntStream.range(0, 3)
            .mapToObj(i ->
                IntStream.range(0, 200).takeWhile(_ -> admits(busy.get(i), sizes.get(i))).count())
            .toList();
    assertEquals(List.of(1L, 47L, 31L), updates);
    assertTrue(admits("/a/pod", 3100) && admits("/a/pod", 3200));
    assertTrue(quota().usage().bytes() <= LIMIT + quota().headroomBytes());
  }

  @ParameterizedTest
  @ValueSource(ints = {20_000, 25_000, 50_000, 200_000, 450_000})
  void anObjectOfAnySizeGetsAnUpdateBesideAKeyThatChurns(int size) {
    assertTrue(admits("/a/busy", size) && admits("/a/object", size) && admits("/a/lease", 500));
    fill();
    long updates = IntStream.range(0, 100).takeWhile(_ -> admits("/a/busy", size)).count();

    assertEquals(1, updates);
    assertTrue(admits("/a/object", size + 100) && admits("/a/lease", 500));
    long headroom = Math.max(LIMIT / 10, 4 * (size + 100 + 66));
    assertEquals(headroom, quota().headroomBytes());
    assertTrue(quota().usage().bytes() <= LIMIT + headroom);

    fixture.compact(fixture.delete(delete("/a/fill")).getHeader().getRevision());
    fixture.apply(count(fixture.store()));
    assertTrue(admits("/a/new", 0));
    assertEquals(LIMIT / 10, quota().headroomBytes());
  }

  @Test
  void headroomDoesNotLetAValueGrowMuch() {
    assertTrue(admits("/a/k", 0));
    fill();
    assertEquals(List.of(false, true), List.of(admits("/a/k", 4097), admits("/a/k", 4096)));
  }

  @Test
  void theLimitOnKeysStopsOnlyNewKeys() {
    fixture.apply(
        Command.of(m ->
            m.setSetQuota(SetQuotaCommand.newBuilder().setPrefix(bytes("/a/")).setMaxKeys(2))));
    assertEquals(LIMIT, quota().maxBytes());
    fixture.put("/a/1", "");

    assertEquals(
        "etcdserver: key quota of a prefix exceeded: \"/a/\" has 1 of 2 keys; delete keys, or raise the quota",
        rejection(Command.txn(txn(op(put("/a/2", "")), op(put("/a/3", ""))))).message());
    assertEquals(
        List.of(true, false, true),
        List.of(admits("/a/2", 0), admits("/a/3", 0), admits("/a/1", 9)));
    fixture.delete(delete("/a/1"));
    assertTrue(admits("/a/3", 0));
  }

  @Test
  void aKeyWithAQuotaChangesOnceInARevision() {
    Command putAndDelete =
        Command.txn(txn(op(txn(op(put("/a/k", "v")))), op(txn(op(delete("/a/k"))))));
    assertEquals(EtcdError.DUPLICATE_KEY, fixture.applyExpectingError(putAndDelete));
  }

  @Test
  void quotasDoNotNestAndNeedALimit() {
    for (String prefix : List.of("/", "/a", "/a/b")) {
      assertEquals(
          "etcdserver: quotas cannot nest: \"/a/\" has one; change that quota, or delete it first",
          rejection(setQuota(prefix, 1, 0)).message());
    }
    for (Command invalid :
        List.of(
            setQuota("", 1, 1),
            setQuota("b".repeat(257), 1, 1),
            setQuota("b", 0, 0),
            setQuota("b", -1, 1),
            setQuota("b", Long.MAX_VALUE, 0),
            setQuota("/a/", 0, 0))) {
      assertEquals(EtcdError.INVALID_QUOTA, fixture.applyExpectingError(invalid));
    }
    assertEquals(EtcdError.QUOTA_NOT_FOUND, fixture.applyExpectingError(deleteQuota("/a")));

    fill();
    fixture.apply(deleteQuota("/a/"));
    assertTrue(admits("/a/k", 1));
  }

  @Test
  void aRepeatedEntryGetsTheSameRejection() {
    fill();
    BatchId id = new BatchId(1, 2, 100);
    List<Command> entry = List.of(Command.put(put("/a/k", "")));
    List<CommandResult> first = fixture.applyWithId(id, entry).results();
    fixture.reopen();

    assertInstanceOf(CommandResult.RejectedByQuota.class, first.getFirst());
    assertEquals(first, fixture.applyWithId(id, entry).results());
  }
}
