package io.tidemark.common.flow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests the order and the admission rule of the fair queue. */
final class FairQueueTest {
  private final FairQueue<String> queue = new FairQueue<>();

  private static Flow flow(String name, Priority priority) {
    return new Flow(new ClientAccount(name), priority);
  }

  private void add(Flow flow, int count, long cost) {
    for (int i = 0; i < count; i++) {
      queue.add(flow, flow.client().name(), cost);
    }
  }

  private Map<String, Integer> poll(int count) {
    Map<String, Integer> served = new TreeMap<>();
    for (int i = 0; i < count; i++) {
      served.merge(Objects.requireNonNull(queue.poll()), 1, Integer::sum);
    }
    return served;
  }

  @Test
  void cheapItemOfIdleFlowIsServedNext() {
    add(flow("busy", Priority.NORMAL), 500, 65_536);
    poll(100);
    add(flow("quiet", Priority.NORMAL), 1, 100);
    assertEquals("quiet", queue.poll());
  }

  @Test
  void flowsGetEqualSharesOfCost() {
    add(flow("large", Priority.NORMAL), 1000, 1000);
    add(flow("small", Priority.NORMAL), 1000, 100);
    assertEquals(Map.of("large", 50, "small", 500), poll(550));
  }

  @Test
  void prioritiesShareByWeightWhateverTheNumberOfFlows() {
    for (int i = 0; i < 1000; i++) {
      add(flow("low", Priority.LOW), 1, 10);
    }
    add(flow("normal", Priority.NORMAL), 1000, 10);
    add(flow("high", Priority.HIGH), 1000, 10);
    assertEquals(Map.of("high", 160, "normal", 40, "low", 10), poll(210));
  }

  @Test
  void idlePriorityEarnsNoCredit() {
    add(flow("low", Priority.LOW), 1000, 10);
    poll(500);
    add(flow("high", Priority.HIGH), 1000, 10);
    assertEquals(Map.of("high", 161, "low", 9), poll(170));
  }

  @Test
  void newFlowsDoNotStarveAnOldOne() {
    add(flow("old", Priority.NORMAL), 1, 100);
    for (int i = 0; i < 9; i++) {
      add(flow("new", Priority.NORMAL), 1, 10);
      assertEquals("new", queue.poll());
    }
    add(flow("new", Priority.NORMAL), 1, 10);
    assertEquals("old", queue.poll());
  }

  @Test
  void chargePostponesFlow() {
    Flow expensive = flow("expensive", Priority.NORMAL);
    add(expensive, 10, 10);
    add(flow("cheap", Priority.NORMAL), 100, 10);
    queue.charge(expensive, 500);
    assertEquals(Map.of("cheap", 50), poll(50));
    assertEquals("expensive", queue.poll());
  }

  @Test
  void backloggedFlowIsNotStarvedByFlowsWithOneItemAtATime() {
    Map<String, Flow> flows = new TreeMap<>();
    List.of("a", "b", "c", "backlog").forEach(name -> flows.put(name, flow(name, Priority.NORMAL)));
    flows.values().forEach(flow -> add(flow, flow.client().name().equals("backlog") ? 3 : 1, 10));
    int backlogServed = 0;
    for (int i = 0; i < 4000; i++) {
      Flow served = Objects.requireNonNull(flows.get(queue.poll()));
      queue.charge(served, 50_000_000);
      add(served, 1, 10);
      backlogServed += served.client().name().equals("backlog") ? 1 : 0;
    }
    assertEquals(1000, backlogServed, 300.0);
  }

  @Test
  void randomOperationsKeepEachFlowInOrderAndLoseNothing() {
    Random random = new Random(1);
    FairQueue<Integer> numbers = new FairQueue<>();
    List<Flow> flows = new ArrayList<>();
    for (Priority priority : Priority.values()) {
      flows.addAll(List.of(flow("a", priority), flow("b", priority), flow("c", priority)));
    }
    // An item's flow and cost follow from its number.
    TreeMap<Integer, FairQueue.Entry<Integer>> queued = new TreeMap<>();
    for (int step = 0; step < 50_000; step++) {
      int action = random.nextInt(queued.size() > 40 ? 5 : 8);
      Integer victim = queued.floorKey(step - random.nextInt(60));
      if (action > 3) {
        queued.put(step, numbers.add(flows.get(step % flows.size()), step, step % 7));
      } else if (action == 3) {
        numbers.charge(flows.get(random.nextInt(flows.size())), random.nextInt(20));
      } else if (action == 2 && victim != null) {
        FairQueue.Entry<Integer> entry = Objects.requireNonNull(queued.remove(victim));
        numbers.remove(entry);
        numbers.remove(entry);
      } else if (!queued.isEmpty()) {
        int next = Objects.requireNonNull(numbers.peek());
        assertEquals(next, numbers.poll());
        numbers.remove(Objects.requireNonNull(queued.remove(next)));
        assertTrue(
            queued.headMap(next).keySet().stream()
                .noneMatch(older -> (next - older) % flows.size() == 0));
      }
      assertEquals(queued.size(), numbers.size());
      assertEquals(queued.keySet().stream().mapToLong(item -> item % 7).sum(), numbers.totalCost());
      assertEquals(
          queued.keySet().stream().map(item -> item % flows.size()).distinct().count(),
          numbers.flowCount());
    }
  }
}
