package io.tidemark.jetcd.cache;

import static io.tidemark.jetcd.cache.CacheTestSupport.awaitTrue;
import static io.tidemark.jetcd.cache.CacheTestSupport.join;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ReconcileQueueTest {
  @Test
  void holdsEachKeyOnceAndRepeatsAKeyThatWasAddedWhileItRan() {
    List<String> started = new CopyOnWriteArrayList<>();
    CompletableFuture<Void> released = new CompletableFuture<>();
    try (ReconcileQueue<String> queue =
        new ReconcileQueue<>(
            1,
            key -> {
              started.add(key);
              join(released);
            })) {
      queue.add("a");
      awaitTrue("the first key", () -> started.size() == 1);
      queue.addAll(List.of("a", "b", "a", "c", "b"));
      released.complete(null);
      awaitTrue("the queued keys", () -> started.size() >= 4);
      queue.add("last");
      awaitTrue("the last key", () -> started.contains("last"));

      assertEquals(List.of("a", "b", "c", "a", "last"), started);
    }
  }

  @Test
  void reachesTheLatestStateWithoutRunningAKeyConcurrently() {
    Map<Integer, Integer> desired = new ConcurrentHashMap<>();
    Map<Integer, Integer> actual = new ConcurrentHashMap<>();
    Set<Integer> running = ConcurrentHashMap.newKeySet();
    Set<Integer> overlapped = ConcurrentHashMap.newKeySet();
    try (ReconcileQueue<Integer> queue =
        new ReconcileQueue<>(
            8,
            key -> {
              if (!running.add(key)) {
                overlapped.add(key);
              }
              int value = desired.getOrDefault(key, -1);
              Thread.yield();
              actual.put(key, value);
              running.remove(key);
            })) {
      for (int i = 0; i < 100_000; i++) {
        desired.put(i % 3, i);
        queue.add(i % 3);
      }
      awaitTrue("the latest state", () -> actual.equals(desired));

      assertEquals(Set.of(), overlapped);
    }
  }

  @Test
  void retriesWithBackoff() {
    List<Long> attempts = new CopyOnWriteArrayList<>();
    try (ReconcileQueue<String> queue =
        new ReconcileQueue<>(
            1,
            key -> {
              attempts.add(System.nanoTime());
              if (attempts.size() < 4) {
                throw new IOException("thrown by the test");
              }
            })) {
      queue.add("a");
      awaitTrue("three retries", () -> attempts.size() == 4);
    }
    for (int i = 0; i < 3; i++) {
      long millis = TimeUnit.NANOSECONDS.toMillis(attempts.get(i + 1) - attempts.get(i));
      assertTrue(millis >= 50 << i, "retry " + i + " came after " + millis + " ms");
    }
  }

  @Test
  void closeInterruptsARunningReconciliation() {
    CompletableFuture<Thread> worker = new CompletableFuture<>();
    ReconcileQueue<String> queue =
        new ReconcileQueue<>(
            1,
            key -> {
              worker.complete(Thread.currentThread());
              new CompletableFuture<Void>().get();
            });
    queue.add("a");
    Thread thread = join(worker);

    queue.close();
    queue.add("ignored");

    awaitTrue("the end of the worker", () -> !thread.isAlive());
  }
}
