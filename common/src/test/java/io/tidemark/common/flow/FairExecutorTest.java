package io.tidemark.common.flow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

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
  private final FairExecutor executor = new FairExecutor("test-", 1, 90);
  private final Semaphore unblock = new Semaphore(0);
  private final BlockingQueue<String> finished = new LinkedBlockingQueue<>();

  @BeforeEach
  void blockThread() throws InterruptedException {
    CountDownLatch running = new CountDownLatch(1);
    executor.execute(
        () -> {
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
            new Flow(client, Priority.NORMAL), bytes, () -> finished.add(client.name())));
  }

  @Test
  void rejectsOnlyTheBusyClientAndServesTheQuietOneBeforeItsBacklog() throws InterruptedException {
    ClientAccount busy = new ClientAccount("busy");
    for (int i = 0; i < 80; i++) {
      submit(busy, FairExecutor.TASK_OVERHEAD_BYTES);
    }
    assertThrows(
        RejectedExecutionException.class, () -> submit(busy, FairExecutor.TASK_OVERHEAD_BYTES));
    submit(new ClientAccount("quiet"), FairExecutor.TASK_OVERHEAD_BYTES);
    unblock.release();
    assertEquals(
        List.of("busy", "quiet", "busy"),
        List.of(finished.take(), finished.take(), finished.take()));
  }

  @Test
  void taskLargerThanTheBoundIsAdmittedAloneAndInternalTaskAlways() throws InterruptedException {
    submit(new ClientAccount("large"), 1 << 20);
    assertThrows(
        RejectedExecutionException.class, () -> submit(new ClientAccount("other"), 1 << 20));
    executor.executeInternal(() -> finished.add("internal"));
    unblock.release();
    assertEquals(List.of("internal", "large"), List.of(finished.take(), finished.take()));
  }
}
