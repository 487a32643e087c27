package io.tidemark.common.flow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.common.concurrent.CallScope;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the order and the bound of the fair executor. */
@Timeout(30)
final class FairExecutorTest {
  private final FairExecutor executor = new FairExecutor("test-", 1);
  private final Semaphore unblock = new Semaphore(0);
  private final BlockingQueue<String> finished = new LinkedBlockingQueue<>();

  @BeforeEach
  void blockThread() throws InterruptedException {
    CountDownLatch running = new CountDownLatch(1);
    executor.execute(() -> {
      running.countDown();
      unblock.acquireUninterruptibly();
    });
    running.await();
  }

  @AfterEach
  void stop() {
    unblock.release();
    executor.shutdownNow();
  }

  private void submit(ClientAccount client, long bytes) {
    executor.execute(
        new FairExecutor.Task(
            new Flow(client, Priority.NORMAL),
            bytes,
            new CallScope(),
            () -> finished.add(client.name())));
  }

  @Test
  void servesTheQuietClientBeforeAnyBacklog() throws InterruptedException {
    ClientAccount busy = new ClientAccount("busy");
    for (int i = 0; i < 50_000; i++) {
      submit(busy, FairExecutor.TASK_OVERHEAD_BYTES);
    }
    submit(new ClientAccount("quiet"), FairExecutor.TASK_OVERHEAD_BYTES);
    unblock.release();
    assertEquals(
        List.of("busy", "quiet", "busy"),
        List.of(finished.take(), finished.take(), finished.take()));
  }

  @Test
  void givesSpareThreadsOnlyToClientsThatHaveNoTaskRunning() throws InterruptedException {
    FairExecutor pool = new FairExecutor("spare-", 2, 2);
    BlockingQueue<String> started = new LinkedBlockingQueue<>();
    Semaphore end = new Semaphore(0);
    for (String name : List.of("two", "one", "last")) {
      Flow flow = new Flow(new ClientAccount(name), Priority.NORMAL);
      Runnable task =
          () -> {
            started.add(name);
            end.acquireUninterruptibly();
          };
      for (int i = 0; i < 10; i++) {
        pool.execute(new FairExecutor.Task(flow, 1, null, task));
      }
      for (int i = name.equals("two") ? 2 : 1; i > 0; i--) {
        assertEquals(name, started.take());
      }
    }
    end.release(30);
    for (int i = 4; i < 30; i++) {
      started.take();
    }
    pool.shutdownNow();
  }

  @Test
  void removesTasksOfEndedCallsWhileTheThreadIsBlocked() throws InterruptedException {
    submit(new ClientAccount("first"), 1);
    CallScope ended = new CallScope();
    ended.close();
    Semaphore removed = new Semaphore(0);
    for (int i = 1; i < 10 * FairExecutor.MIN_PURGE_SIZE; i++) {
      executor.execute(new FairExecutor.Task(Flow.INTERNAL, 1, ended, removed::release));
    }
    submit(new ClientAccount("last"), 1);
    assertEquals(10 * FairExecutor.MIN_PURGE_SIZE - 1, removed.availablePermits());
    unblock.release();
    assertEquals(List.of("first", "last"), List.of(finished.take(), finished.take()));
  }

  @Test
  void boundsTasksWithoutACall() {
    for (int i = 0; i < FairExecutor.MAX_SHARED_TASKS; i++) {
      executor.execute(() -> {});
    }
    assertThrows(RejectedExecutionException.class, () -> executor.execute(() -> {}));
  }
}
