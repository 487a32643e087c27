package io.tidemark.raftcore.ratis.workaround;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class AppendReplyExecutorTest {
  /**
   * Other tasks must stay on the pool: a leadership transfer to an unresponsive member blocks for
   * three seconds.
   */
  @Test
  void runsOnlyRepliesOnEventLoop() throws Exception {
    List<Runnable> eventLoopTasks = new ArrayList<>();
    AppendReplyExecutor executor =
        new AppendReplyExecutor(Executors.newSingleThreadExecutor(), eventLoopTasks::add);
    try {
      assertEquals(1, CompletableFuture.supplyAsync(() -> 1, executor).get(20, TimeUnit.SECONDS));
      CompletableFuture<Integer> appended = new CompletableFuture<>();
      CompletableFuture<Integer> reply =
          appended.whenCompleteAsync((index, failure) -> {}, executor);
      appended.complete(7);
      assertEquals(1, eventLoopTasks.size());
      eventLoopTasks.get(0).run();
      assertEquals(7, reply.getNow(0));
    } finally {
      executor.shutdown();
    }
  }
}
