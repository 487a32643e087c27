package io.tidemark.common.concurrent;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CallScopeTest {
  private final CallScope scope = new CallScope();
  private final CompletableFuture<String> stage = new CompletableFuture<>();
  private final List<String> seen = new ArrayList<>();

  @Test
  void workOfAnOpenCallRunsOnce() {
    Runnable task = scope.bind(() -> seen.add("task"));
    CompletableFuture<String> bound = scope.bind(stage, seen::add);
    task.run();
    task.run();
    stage.complete("result");

    assertEquals(List.of("task"), seen);
    assertEquals("result", bound.join());
    assertTrue(
        scope.bind(CompletableFuture.failedFuture(new IOException())).isCompletedExceptionally());
  }

  @Test
  void pendingWorkRetainsNothingOfAClosedCall() {
    List<Runnable> queue = new ArrayList<>();
    WeakReference<Object> request = enqueue(queue);
    scope.close();
    System.gc();

    assertNull(request.get());
    assertNull(scope.hold("late").get());
    queue.forEach(Runnable::run);
    stage.complete("cleaned up");
    assertEquals(List.of("cleaned up"), seen);
  }

  private WeakReference<Object> enqueue(List<Runnable> queue) {
    Object request = new Object();
    Runnable respond = () -> seen.add(request.toString());
    queue.add(scope.bind(respond));
    var unused = scope.bind(stage, seen::add).thenRun(respond);
    return new WeakReference<>(request);
  }
}
