package io.tidemark.statemachine;

import static io.tidemark.statemachine.testing.TestRequests.OPEN_END;
import static io.tidemark.statemachine.testing.TestRequests.delete;
import static io.tidemark.statemachine.testing.TestRequests.op;
import static io.tidemark.statemachine.testing.TestRequests.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.authpb.Permission;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.LeaseKeyLookup;
import io.tidemark.statemachine.auth.PermissionChecker;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.testing.TestAuthCommands;
import io.tidemark.statemachine.testing.TestRequests;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that the cost of a request does not depend on the keys, IDs or names that the client
 * chooses. Cost is measured as the CPU time of the applying thread, so other load on the machine
 * has no effect.
 */
@Tag("slow")
final class AlgorithmicComplexityTest {
  /** The target ratio is 2, with a margin for JIT compilation. Quadratic work exceeds 10. */
  private static final int MAX_RATIO = 4;

  private static final int ATTEMPTS = 3;
  private static final int COUNT = 4000;

  /** The commands that use up an entry's work if each passes {@link #COUNT} changes. */
  private static final int FEW = 33;

  @Test
  void keysWithEqualHashCodes() {
    assertEquals(
        TestRequests.bytes(colliding(1)).hashCode(),
        TestRequests.bytes(colliding(COUNT)).hashCode());
    assertSimilarCost(
        fixture -> putReadAndDelete(fixture, AlgorithmicComplexityTest::random),
        fixture -> putReadAndDelete(fixture, AlgorithmicComplexityTest::colliding));
  }

  /** The worst case of a sorted map: every comparison reads the whole prefix. */
  @Test
  void keysWithALongCommonPrefix() {
    String padding = "x".repeat(40);
    assertSimilarCost(
        fixture -> putReadAndDelete(fixture, i -> random(i) + padding),
        fixture -> putReadAndDelete(fixture, i -> padding + random(i)));
  }

  @Test
  void ignoreValuePutsAfterManyDeletes() {
    assertSimilarCost(
        fixture -> deleteThenPut(fixture, false), fixture -> deleteThenPut(fixture, true));
  }

  @Test
  void repeatedDeletesOfKeysThatTheTxnCreated() {
    assertSimilarCost(
        fixture -> fixture.txn(putThenDelete("l")), fixture -> fixture.txn(putThenDelete("k")));
  }

  @Test
  void repeatedDeletesOfKeysThatTheTxnDeletedOneByOne() {
    assertSimilarCost(fixture -> deleteTwice(fixture, "l"), fixture -> deleteTwice(fixture, "k"));
  }

  @Test
  void comparesOfARangeThatAnEarlierEntryDeleted() {
    assertSimilarCost(
        fixture -> deleteThenCompare(fixture, "l"), fixture -> deleteThenCompare(fixture, "k"));
  }

  @Test
  void comparesAcrossTheRangesThatTheEntryDeleted() {
    assertSimilarCost(
        fixture -> compareAcrossDeletions(fixture, FEW),
        fixture -> compareAcrossDeletions(fixture, COUNT / 8));
  }

  @Test
  void permissionChecksOfALeaseThatTheEntryFilled() {
    assertSimilarCost(
        fixture -> attachThenPut(fixture, FEW), fixture -> attachThenPut(fixture, COUNT / 8));
  }

  @Test
  void leaseIdsWithEqualHashCodes() {
    assertSimilarCost(
        fixture -> grant(fixture, i -> new Random(i).nextLong() >>> 1),
        fixture -> grant(fixture, i -> (i + 1L) << 32 | (i + 1L)));
  }

  @Test
  void userNamesWithEqualHashCodes() {
    assertSimilarCost(
        fixture -> addUsers(fixture, AlgorithmicComplexityTest::random),
        fixture -> addUsers(fixture, AlgorithmicComplexityTest::colliding));
  }

  @Test
  void theKeysOfALeaseAreAuthorizedOncePerTxn() {
    try (StateMachineFixture fixture = new StateMachineFixture()) {
      enableAuthWithAWriter(fixture);
      var state = fixture.authStore().state();
      List<Long> scanned = new ArrayList<>();
      PermissionChecker permissionChecker =
          new PermissionChecker(
              state,
              new AuthInfo("alice", state.revision()),
              (lease, predicate) -> {
                scanned.add(lease);
                return predicate.test(TestRequests.bytes("k"));
              });
      TxnRequest txn =
          nested(100, i -> op(put("k" + i, "").toBuilder().setLease(7 + i % 2).build()));
      assertNull(permissionChecker.checkTxn(txn));
      assertEquals(List.of(7L, 8L), scanned);
    }
  }

  @Test
  void mergedRolesPermitExactlyWhatEachRolePermits() {
    try (StateMachineFixture fixture = new StateMachineFixture()) {
      fixture.apply(
          TestAuthCommands.userWithoutPassword("root"),
          TestAuthCommands.grantRole("root", "root"),
          TestAuthCommands.userWithoutPassword("alice"));
      for (int i = 100; i < 200; i++) {
        Permission.Type type = i % 2 == 0 ? Permission.Type.READ : Permission.Type.WRITE;
        fixture.apply(
            TestAuthCommands.roleAdd("r" + i),
            TestAuthCommands.grant("r" + i, type, "k" + i, ""),
            TestAuthCommands.grantRole("alice", "r" + i));
      }
      fixture.apply(TestAuthCommands.enable());
      var state = fixture.authStore().state();
      PermissionChecker checker =
          new PermissionChecker(
              state, new AuthInfo("alice", state.revision()), LeaseKeyLookup.NONE);
      for (int i = 100; i < 210; i++) {
        assertEquals(
            i < 200 && i % 2 == 0, checker.checkRange(TestRequests.range("k" + i)) == null);
        assertEquals(
            i < 200 && i % 2 == 1,
            checker.checkTxn(TestRequests.txn(op(put("k" + i, "")))) == null);
      }
    }
  }

  private static void enableAuthWithAWriter(StateMachineFixture fixture) {
    fixture.apply(
        TestAuthCommands.userWithoutPassword("root"),
        TestAuthCommands.grantRole("root", "root"),
        TestAuthCommands.userWithoutPassword("alice"),
        TestAuthCommands.roleAdd("writer"),
        TestAuthCommands.grant("writer", Permission.Type.WRITE, "k", "l"),
        TestAuthCommands.grantRole("alice", "writer"),
        TestAuthCommands.enable());
  }

  private static void attachThenPut(StateMachineFixture fixture, int puts) {
    fixture.apply(ApplyCorpusCommands.grantLease(7, 60));
    enableAuthWithAWriter(fixture);
    AuthInfo alice = new AuthInfo("alice", fixture.authStore().state().revision());
    TxnRequest attach = nested(COUNT, i -> op(put("k" + i, "").toBuilder().setLease(7).build()));
    List<Command> commands = new ArrayList<>(List.of(Command.txn(attach)));
    commands.addAll(Collections.nCopies(puts, ApplyCorpusCommands.attach("k", 7)));
    commands.replaceAll(command -> command.withUser(alice));
    assertInstanceOf(CommandResult.Success.class, fixture.apply(commands).results().get(1));
  }

  private static void deleteTwice(StateMachineFixture fixture, String from) {
    fixture.txn(nested(COUNT, i -> op(put("k" + i, ""))));
    fixture.txn(
        TestRequests.txn(
            op(nested(COUNT, i -> op(delete("k" + i)))),
            op(nested(COUNT, i -> op(delete(from, OPEN_END))))));
  }

  private static void deleteThenCompare(StateMachineFixture fixture, String from) {
    fixture.txn(nested(COUNT, i -> op(put("k" + i, ""))));
    fixture.delete(delete("k", "l"));
    fixture.txn(nested(COUNT, i -> op(isEmptyFrom(from))));
  }

  private static void compareAcrossDeletions(StateMachineFixture fixture, int compares) {
    List<Command> commands = new ArrayList<>();
    commands.add(Command.txn(nested(COUNT, i -> op(delete("k" + i + "a", "k" + i + "b")))));
    commands.addAll(Collections.nCopies(compares, Command.txn(isEmptyFrom("k"))));
    assertInstanceOf(CommandResult.Success.class, fixture.apply(commands).results().get(1));
  }

  private static TxnRequest isEmptyFrom(String key) {
    return TxnRequest.newBuilder()
        .addCompare(TestRequests.absent(key).toBuilder().setRangeEnd(TestRequests.bytes(OPEN_END)))
        .build();
  }

  private static void putReadAndDelete(StateMachineFixture fixture, IntFunction<String> key) {
    fixture.txn(nested(COUNT, i -> op(put(key.apply(i), ""))));
    fixture.txn(nested(COUNT, i -> op(TestRequests.range(key.apply(i)))));
    assertEquals(COUNT, fixture.delete(delete(OPEN_END, OPEN_END)).getDeleted());
  }

  private static void deleteThenPut(StateMachineFixture fixture, boolean ignoreValue) {
    fixture.txn(nested(COUNT, i -> op(put("k" + random(i), ""))));
    fixture.txn(
        TestRequests.txn(
            op(nested(3 * COUNT, i -> op(delete("d" + i)))),
            op(
                nested(
                    COUNT,
                    i ->
                        op(
                            put("k" + random(i), "").toBuilder()
                                .setIgnoreValue(ignoreValue)
                                .build())))));
  }

  private static TxnRequest putThenDelete(String from) {
    return TestRequests.txn(
        op(nested(COUNT, i -> op(put("k" + random(i), "")))),
        op(nested(COUNT, i -> op(delete(from, OPEN_END)))));
  }

  private static void grant(StateMachineFixture fixture, IntFunction<Long> id) {
    fixture.apply(
        IntStream.range(0, COUNT)
            .mapToObj(i -> LeaseGrantRequest.newBuilder().setID(id.apply(i)).setTTL(60).build())
            .<Command>map(request -> Command.of(m -> m.setLeaseGrant(request)))
            .toList());
  }

  private static void addUsers(StateMachineFixture fixture, IntFunction<String> name) {
    fixture.apply(
        IntStream.range(0, 1500)
            .mapToObj(i -> TestAuthCommands.userWithoutPassword(name.apply(i)))
            .toList());
  }

  /** Nests the operations three levels deep, to stay within the default limit of 128 operations. */
  private static TxnRequest nested(int count, IntFunction<RequestOp> operation) {
    List<RequestOp> level = IntStream.range(0, count).mapToObj(operation).toList();
    while (level.size() > 33) {
      List<RequestOp> parents = new ArrayList<>();
      for (int from = 0; from < level.size(); from += 33) {
        List<RequestOp> children = level.subList(from, Math.min(from + 33, level.size()));
        parents.add(op(TxnRequest.newBuilder().addAllSuccess(children).build()));
      }
      level = parents;
    }
    return TxnRequest.newBuilder().addAllSuccess(level).build();
  }

  /** "Aa" and "BB" have the same hash code, so all strings of 16 such blocks do. */
  private static String colliding(int index) {
    StringBuilder text = new StringBuilder();
    for (int bit = 0; bit < 16; bit++) {
      text.append((index >> bit & 1) == 0 ? "Aa" : "BB");
    }
    return text.toString();
  }

  private static String random(int index) {
    Random random = new Random(index);
    StringBuilder text = new StringBuilder();
    random.ints(32, 'A', 'z').forEach(text::appendCodePoint);
    return text.toString();
  }

  /**
   * Compares CPU times, with retries because the first attempt may include class loading and
   * interpreted code.
   */
  private static void assertSimilarCost(
      Consumer<StateMachineFixture> ordinary, Consumer<StateMachineFixture> hostile) {
    double ratio = Double.MAX_VALUE;
    cpuNanos(ordinary);
    for (int i = 0; i < ATTEMPTS && ratio > MAX_RATIO; i++) {
      ratio = (double) cpuNanos(hostile) / cpuNanos(ordinary);
    }
    assertTrue(ratio <= MAX_RATIO, "hostile input costs " + ratio + " times the CPU time");
  }

  private static long cpuNanos(Consumer<StateMachineFixture> work) {
    try (StateMachineFixture fixture = new StateMachineFixture()) {
      long before = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
      work.accept(fixture);
      return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - before;
    }
  }
}
