package io.tidemark.raftcore.ratis.workaround;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class AppendReplyExecutorTest {
  /** Handing leadership to a silent member waits three seconds for it. */
  @Test
  void onlyAnswersAreMadeOnTheNetworkThread() throws Exception {
    List<Runnable> network = new ArrayList<>();
    AppendReplyExecutor answers =
        new AppendReplyExecutor(Executors.newSingleThreadExecutor(), network::add);
    try {
      assertEquals(1, CompletableFuture.supplyAsync(() -> 1, answers).get(20, TimeUnit.SECONDS));
      CompletableFuture<Integer> appended = new CompletableFuture<>();
      CompletableFuture<Integer> answer =
          appended.whenCompleteAsync((index, failure) -> {}, answers);
      appended.complete(7);
      assertEquals(1, network.size());
      network.get(0).run();
      assertEquals(7, answer.getNow(0));
    } finally {
      answers.shutdown();
    }
  }
}
