package io.tidemark.server.transport.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests fairness and the timeouts for stalled clients, on an event loop with a manual clock. */
final class ByteSemaphoreTest {
  private final EmbeddedChannel channel = new EmbeddedChannel();
  private ByteSemaphore semaphore = new ByteSemaphore(100, 0, 0);
  private final List<String> granted = new ArrayList<>();

  ByteSemaphoreTest() {
    channel.freezeTime();
  }

  @Test
  void oneConnectionReservesAtMostHalf() {
    Client greedy = new Client();
    greedy.reserve("a1", 30);
    greedy.reserve("a2", 20);
    greedy.reserve("a3", 10);
    new Client().reserve("b1", 50);
    assertEquals(List.of("a1", "a2", "b1"), granted);
  }

  @Test
  void grantsRoundRobinAndOversizedMessageExclusively() {
    Client a = new Client();
    Client b = new Client();
    List<ByteSemaphore.Permit> inOrder = new ArrayList<>();
    inOrder.add(a.reserve("a1", 500));
    inOrder.add(a.reserve("a2", 500));
    ByteSemaphore.Permit last = a.reserve("a3", 500);
    inOrder.add(b.reserve("b1", 500));
    inOrder.add(last);
    for (int i = 0; i < inOrder.size(); i++) {
      assertEquals(List.of("a1", "a2", "b1", "a3").subList(0, i + 1), granted);
      inOrder.get(i).release();
      channel.runPendingTasks();
    }
    assertEquals(0, semaphore.usedBytes());
  }

  @Test
  void aCancelledWaiterLetsTheNextOneGo() {
    new Client().reserve("a", 50);
    ByteSemaphore.Permit cancelled = new Client().reserve("b", 60);
    new Client().reserve("c", 10);
    cancelled.release();
    channel.runPendingTasks();
    assertEquals(List.of("a", "c"), granted);
    assertEquals(0, semaphore.waiters());
  }

  @Test
  void aStalledClientHasFiveMinutesIfNothingWaits() {
    assertEquals(300, transferring(100).secondsUntilClosed(0));
  }

  @Test
  void aStalledClientHasFiveSecondsIfAnotherWaits() {
    Client stalled = transferring(100);
    new Client().reserve("waiting", 1);
    assertEquals(5, stalled.secondsUntilClosed(17));
  }

  @Test
  void aStalledClientHasTwoSecondsFarBeyondTheCapacity() {
    assertEquals(2, transferring(201).secondsUntilClosed(0));
  }

  @Test
  void aSlowClientIsClosedOnlyIfAnotherWaits() {
    Client slow = transferring(100);
    slow.reserve("own", 1);
    assertEquals(-1, slow.secondsUntilClosed(2048));
    new Client().reserve("other", 1);
    assertEquals(1, slow.secondsUntilClosed(2048));
  }

  @Test
  void aTrickleIsNoProgressIfAnotherWaits() {
    Client trickling = transferring(100);
    new Client().reserve("waiting", 1);
    assertEquals(5, trickling.secondsUntilClosed(2048));
  }

  @Test
  void aSlowTransferHasThirtySecondsIfAnotherWaits() {
    Client slow = transferring(100);
    new Client().reserve("waiting", 1);
    assertEquals(31, slow.secondsUntilClosed(8192));
  }

  @Test
  void stalledMessageIsDetectedOnBusyConnection() {
    Client busy = new Client();
    ByteSemaphore.Permit unread = busy.account.newPermit(() -> 0, () -> {});
    assertTrue(unread.reserve(100, 100, () -> {}));
    unread.beginTransfer();
    new Client().reserve("waiting", 1);
    assertEquals(5, busy.secondsUntilClosed(1 << 20));
  }

  @Test
  void smallMessagesOvercommitWhileCapacityIsExhausted() {
    semaphore = new ByteSemaphore(100, 20, 10);
    new Client().reserve("huge", 110);
    new Client().reserve("large", 11);
    Client a = new Client();
    ByteSemaphore.Permit first = a.reserve("a1", 10);
    a.reserve("a2", 10);
    new Client().reserve("b", 10);
    new Client().reserve("c", 10);
    assertEquals(List.of("huge", "a1", "b"), granted);
    first.release();
    channel.runPendingTasks();
    assertEquals(List.of("huge", "a1", "b", "a2"), granted);
    assertEquals(130, semaphore.usedBytes());
  }

  @Test
  void serverSideDelayDoesNotCountAsStall() {
    Client client = transferring(201);
    CompletableFuture<Void> work = new CompletableFuture<>();
    client.account.suspendChecksDuring(work);
    assertEquals(-1, client.secondsUntilClosed(0));
    assertFalse(client.closed);
    assertTrue(work.complete(null));
    assertEquals(2, client.secondsUntilClosed(0));
  }

  private Client transferring(long bytes) {
    Client client = new Client();
    client.reserve("transfer", bytes).beginTransfer();
    return client;
  }

  private final class Client implements ByteSemaphore.Link {
    final ByteSemaphore.Account account = semaphore.newAccount(this);
    long transferred;
    boolean closed;

    ByteSemaphore.Permit reserve(String name, long bytes) {
      ByteSemaphore.Permit permit = account.newPermit();
      if (permit.reserve(bytes, bytes, () -> granted.add(name))) {
        granted.add(name);
      }
      return permit;
    }

    /** Returns -1 if the connection is still open after 1000 seconds. */
    int secondsUntilClosed(long bytesPerSecond) {
      for (int second = 1; second <= 1000; second++) {
        transferred += bytesPerSecond;
        channel.advanceTimeBy(1, TimeUnit.SECONDS);
        channel.runPendingTasks();
        if (closed) {
          return second;
        }
      }
      return -1;
    }

    @Override
    public ScheduledExecutorService eventLoop() {
      return channel.eventLoop();
    }

    @Override
    public long transferredBytes() {
      return transferred;
    }

    @Override
    public void closeStalled(long heldBytes) {
      closed = true;
    }
  }
}
