package io.tidemark.server.rpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.embedded.EmbeddedChannel;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Priority;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class BudgetTest {
  private static final int CALL = 8192;

  private final EmbeddedChannel channel = new EmbeddedChannel();
  private final List<String> granted = new ArrayList<>();
  private Budget budget = new Budget(100, Usage.CALL_BYTES);

  private static Flow client(Priority priority) {
    return new Flow(new ClientAccount("client"), priority);
  }

  private Budget.Account connection() {
    return budget.newAccount(channel.eventLoop());
  }

  /** Opens calls on a connection until one is rejected, and returns their number. */
  private static int fill(Budget.Account connection, Flow flow) {
    int calls = 0;
    while (connection.newPermit(flow).tryAdd(CALL)) {
      calls++;
    }
    return calls;
  }

  private Budget.Permit acquire(Budget.Account connection, Flow flow, String name, long bytes) {
    Budget.Permit permit = connection.newPermit(flow);
    if (permit.acquire(bytes, () -> granted.add(name))) {
      granted.add(name);
    }
    return permit;
  }

  private Budget.Permit acquire(String name, long bytes) {
    return acquire(connection(), client(Priority.NORMAL), name, bytes);
  }

  private void release(Budget.Permit permit) {
    permit.release();
    channel.runPendingTasks();
  }

  @ParameterizedTest
  @CsvSource({"HIGH, 960, 49", "NORMAL, 880, 14", "LOW, 660, 3"})
  void shareAndReserveDependOnThePriority(Priority priority, int share, int reserve) {
    budget = new Budget(990L * CALL, Usage.CALL_BYTES);
    assertEquals(share + reserve, fill(connection(), client(priority)));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 10, 1000})
  void clientGetsOneShareOverAnyNumberOfConnections(int connections) {
    budget = new Budget(900L * CALL, Usage.CALL_BYTES);
    Flow noisy = client(Priority.NORMAL);
    Stream.generate(this::connection).limit(connections).forEach(each -> fill(each, noisy));
    assertTrue(noisy.client().get(Usage.CALL_BYTES) <= (800L + 225) * CALL);
    assertTrue(fill(connection(), client(Priority.NORMAL)) >= 89);
  }

  @Test
  void reserveServesANewConnectionAfterOthersHaveTakenEverythingElse() {
    budget = new Budget(4000L * CALL, Usage.CALL_BYTES);
    for (int i = 0; i < 20; i++) {
      fill(connection(), client(Priority.NORMAL));
    }
    assertEquals(17, fill(connection(), client(Priority.NORMAL)));
  }

  @Test
  void connectionThatHasUsedUpItsShareCanOpenAnEssentialCall() {
    budget = new Budget(900L * CALL, Usage.CALL_BYTES);
    Budget.Account connection = connection();
    Flow flow = client(Priority.NORMAL);
    fill(connection, flow);
    assertTrue(connection.newEssentialPermit(flow).tryAdd(CALL));
  }

  @Test
  void everyConnectionCanHaveOneSmallEssentialCallUpToTwiceTheReserve() {
    budget = new Budget(10L * CALL, Usage.CALL_BYTES);
    connection().newPermit(client(Priority.NORMAL)).hold(budget.capacity());
    Flow anonymous = client(Priority.LOW);
    for (int i = 0; i < 3; i++) {
      Budget.Account connection = connection();
      assertFalse(connection.newEssentialPermit(anonymous).tryAdd(2 * CALL + 1));
      assertTrue(connection.newEssentialPermit(anonymous).tryAdd(2 * CALL));
      assertFalse(connection.newEssentialPermit(anonymous).tryAdd(1));
    }
    assertFalse(connection().newEssentialPermit(anonymous).tryAdd(1));
  }

  @Test
  void longLivedBytesHaveTheirOwnSharesAndLeaveAnEighth() {
    budget = Budget.pool(144L * CALL);
    Flow first = client(Priority.NORMAL);
    assertEquals(112, fill(budget.newLongLivedAccount(channel.eventLoop()), first));
    assertEquals(
        List.of(12, 1, 1, 0),
        Stream.generate(
                () ->
                    fill(budget.newLongLivedAccount(channel.eventLoop()), client(Priority.NORMAL)))
            .limit(4)
            .toList());
    assertEquals(9L * CALL, budget.bytesForConnections());
    assertEquals(16, fill(connection(), first));
  }

  @Test
  void clientThatWaitsForItsOwnShareDelaysNoOther() {
    Flow greedy = client(Priority.LOW);
    List<Budget.Permit> permits =
        Stream.of("a1", "a2", "a3", "a4").map(a -> acquire(connection(), greedy, a, 20)).toList();
    Budget.Permit other = acquire("b", 30);
    assertEquals(List.of("a1", "a2", "a3", "b"), granted);
    assertTrue(permits.get(0).delaysWaiter());
    assertFalse(other.delaysWaiter());
  }

  @Test
  void clientThatHoldsTheLeastForItsPriorityIsServedFirst() {
    Flow low = client(Priority.LOW);
    Flow high = client(Priority.HIGH);
    acquire(connection(), low, "low1", 10);
    acquire(connection(), high, "high1", 40);
    Budget.Permit rest = acquire("rest", 50);
    acquire(connection(), low, "low2", 30);
    acquire(connection(), high, "high2", 30);
    release(rest);
    assertEquals(List.of("low1", "high1", "rest", "high2"), granted);
  }

  @Test
  void connectionThatHoldsTheLeastIsServedFirstWithinAClient() {
    Flow user = client(Priority.NORMAL);
    Budget.Account busy = connection();
    acquire(busy, user, "busy1", 40);
    Budget.Permit second = acquire(busy, user, "busy2", 40);
    acquire(busy, user, "busy3", 40);
    acquire(connection(), user, "quiet", 40);
    release(second);
    assertEquals(List.of("busy1", "busy2", "quiet"), granted);
  }

  @Test
  void oversizedMessagesAreGrantedOneAtATime() {
    List<Budget.Permit> inOrder = Stream.of("a", "b", "c").map(n -> acquire(n, 500)).toList();
    for (int i = 0; i < inOrder.size(); i++) {
      assertEquals(List.of("a", "b", "c").subList(0, i + 1), granted);
      release(inOrder.get(i));
    }
    assertEquals(0, budget.usedBytes());
  }

  @Test
  void largeMessageIsNotStarvedAndACancelledOneLetsTheNextGo() {
    acquire("a", 60);
    Budget.Permit cancelled = acquire("b", 60);
    acquire("c", 10);
    assertEquals(List.of("a"), granted);
    release(cancelled);
    assertEquals(List.of("a", "c"), granted);
    assertEquals(0, budget.waiters());
  }

  @Test
  void smallMessagesUseTheReserveWhileTheCapacityIsExhausted() {
    budget = new Budget(6400, Usage.CALL_BYTES);
    acquire("huge", 7000);
    acquire("large", 101);
    Budget.Account connection = connection();
    Flow flow = client(Priority.NORMAL);
    Budget.Permit first = acquire(connection, flow, "a1", 90);
    acquire(connection, flow, "a2", 90);
    acquire("b", 90);
    assertEquals(List.of("huge", "a1", "b"), granted);
    release(first);
    assertEquals(List.of("huge", "a1", "b", "a2"), granted);
  }

  @Test
  void grantDoesNotCoverAMuchLargerMessage() {
    budget = new Budget(1 << 20, Usage.CALL_BYTES);
    acquire("other", 900_000);
    Budget.Permit permit = acquire("small", 10_000);
    assertTrue(permit.acquire(20_000, () -> {}));
    assertFalse(permit.acquire(500_000, () -> {}));
    assertEquals(900_000, budget.usedBytes());
  }

  @Test
  void connectionThatHoldsLittleDelaysNoWaiter() {
    Budget.Permit little = acquire("little", 2);
    Budget.Permit much = acquire("much", 90);
    acquire("waiting", 20);
    assertFalse(little.delaysWaiter());
    assertTrue(much.delaysWaiter());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5})
  void everyWaiterIsGrantedAndEveryByteReturned(int seed) {
    budget = new Budget(1 << 20, Usage.CALL_BYTES);
    Random random = new Random(seed);
    List<Flow> flows = Stream.of(Priority.values()).map(BudgetTest::client).toList();
    List<Budget.Account> connections = Stream.generate(this::connection).limit(5).toList();
    List<Budget.Permit> open = new ArrayList<>();
    for (int i = 0; i < 2000; i++) {
      Flow flow = flows.get(random.nextInt(flows.size()));
      int size = 1 + random.nextInt(1 << random.nextInt(22));
      open.add(acquire(connections.get(random.nextInt(5)), flow, "any", size));
      Budget.Permit some = open.get(random.nextInt(open.size()));
      some.setFlow(flow);
      if (some.bytes() > 0) {
        release(some);
        open.remove(some);
      }
    }
    while (!open.isEmpty()) {
      Budget.Permit holder = open.stream().filter(p -> p.bytes() > 0).findFirst().orElseThrow();
      release(holder);
      open.remove(holder);
    }
    assertEquals(2000, granted.size());
    assertEquals(0, budget.usedBytes());
    flows.forEach(flow -> assertEquals(0, flow.client().get(Usage.CALL_BYTES)));
  }
}
