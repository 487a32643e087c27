package io.tidemark.common.flow;

import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A queue that serves its {@link Flow flows} fairly by the cost of their items. It is the scheduler
 * of all queues in which clients compete.
 *
 * <p>There are two tiers. The priorities that have items share the service in proportion to their
 * weights, however many flows each has (stride scheduling). Within a priority, flows get equal
 * shares (self-clocked fair queuing; Golestani, 1994), so a cheap item of an idle flow is served
 * next. A flow is served in FIFO order, and takes no memory while it has no items.
 *
 * <p>Operations take time logarithmic in the number of flows. The order depends only on the
 * sequence of calls. Not thread-safe.
 *
 * @param <T> the type of the items
 */
public final class FairQueue<T> {
  private final Map<Priority, Level<T>> levels = new EnumMap<>(Priority.class);

  /** The virtual time of the priority that was served last, from before that service. */
  private long virtualTime;

  private long nextSequence;
  private int size;
  private long totalCost;

  /**
   * The position of an item in the queue.
   *
   * @param <T> the type of the item
   */
  public static final class Entry<T> {
    private final T item;
    private final long cost;
    private final long expectedWork;

    /** Null once the item has left the queue. */
    private @Nullable FlowQueue<T> owner;

    private @Nullable Entry<T> previous;
    private @Nullable Entry<T> next;

    private Entry(T item, long cost, long expectedWork) {
      this.item = item;
      this.cost = cost;
      this.expectedWork = expectedWork;
    }
  }

  /** The items of one flow, as a linked list that is never empty. */
  private static final class FlowQueue<T> implements Comparable<FlowQueue<T>> {
    final ClientAccount client;
    final Level<T> level;
    Entry<T> first;
    Entry<T> last;
    long cost;

    /** The virtual time at which the first item would finish if all flows were served at once. */
    long finishTag;

    /** Orders flows with equal tags. */
    long sequence;

    FlowQueue(ClientAccount client, Level<T> level, Entry<T> only) {
      this.client = client;
      this.level = level;
      this.first = only;
      this.last = only;
    }

    @Override
    public int compareTo(FlowQueue<T> other) {
      int order = Long.compare(finishTag, other.finishTag);
      return order != 0 ? order : Long.compare(sequence, other.sequence);
    }
  }

  /** The flows of one priority. */
  private static final class Level<T> {
    final Map<ClientAccount, FlowQueue<T>> flows = new HashMap<>();
    final TreeSet<FlowQueue<T>> byFinishTag = new TreeSet<>();

    /** The virtual time that a unit of cost takes at this priority. */
    final int stride;

    /** The virtual time, among the priorities, up to which this one has been served. */
    long servedUntil;

    /** The virtual time among the flows, at which a flow that was idle starts. */
    long lastFinishTag;

    Level(Priority priority) {
      stride = Priority.HIGH.weight() / priority.weight();
    }
  }

  /**
   * Appends an item to its flow.
   *
   * @param cost the work that the item takes, in bytes or any unit that all items share; not
   *     negative
   * @return the position, for {@link #remove}
   */
  public Entry<T> add(Flow flow, T item, long cost) {
    return add(flow, item, cost, 0, false);
  }

  /**
   * Like {@link #add(Flow, Object, long)}, for an item that causes work besides its cost.
   *
   * @param expectedWork counts for the order of service, but not for {@link #costOf} and {@link
   *     #totalCost}
   * @param first whether the item goes before the other items of its flow
   */
  public Entry<T> add(Flow flow, T item, long cost, long expectedWork, boolean first) {
    if (size == 0) {
      // No flow has waited for another, so earlier service does not count.
      virtualTime = 0;
      levels.values().forEach(idle -> idle.servedUntil = 0);
    }
    Level<T> level = levels.computeIfAbsent(flow.priority(), Level::new);
    if (level.flows.isEmpty()) {
      level.servedUntil = Math.max(level.servedUntil, virtualTime);
      level.lastFinishTag = 0;
    }
    Entry<T> entry = new Entry<>(item, cost, expectedWork);
    FlowQueue<T> queue = level.flows.get(flow.client());
    if (queue == null) {
      queue = new FlowQueue<>(flow.client(), level, entry);
      level.flows.put(flow.client(), queue);
      schedule(queue, level.lastFinishTag + cost + expectedWork);
    } else if (first) {
      postpone(queue, cost + expectedWork - queue.first.cost - queue.first.expectedWork);
      entry.next = queue.first;
      queue.first.previous = entry;
      queue.first = entry;
    } else {
      entry.previous = queue.last;
      queue.last.next = entry;
      queue.last = entry;
    }
    entry.owner = queue;
    queue.cost += cost;
    totalCost += cost;
    size++;
    return entry;
  }

  /** Returns the item that {@link #poll} would return, or null if the queue is empty. */
  public @Nullable T peek() {
    Level<T> level = nextLevel();
    return level == null ? null : level.byFinishTag.first().first.item;
  }

  /** Removes the next item and charges its cost to its flow. Returns null if the queue is empty. */
  public @Nullable T poll() {
    Level<T> level = nextLevel();
    return level == null ? null : serve(level.byFinishTag.first());
  }

  /** Like {@link #poll}, but passes over some clients. Takes time linear in their number. */
  @Nullable T pollExcept(Collection<ClientAccount> excluded) {
    FlowQueue<T> next = null;
    for (Level<T> level : levels.values()) {
      if (next == null || level.servedUntil < next.level.servedUntil) {
        next =
            level.byFinishTag.stream()
                .filter(queue -> !excluded.contains(queue.client))
                .findFirst()
                .orElse(next);
      }
    }
    return next == null ? null : serve(next);
  }

  private T serve(FlowQueue<T> queue) {
    Level<T> level = queue.level;
    Entry<T> entry = queue.first;
    virtualTime = level.servedUntil;
    level.servedUntil += (entry.cost + entry.expectedWork) * level.stride;
    // Expected work can be far larger than any cost. It advances the virtual time as if all flows
    // shared it, or a cheap item that arrives now would wait for a costly one of every flow.
    level.lastFinishTag =
        Math.max(level.lastFinishTag, queue.finishTag - entry.expectedWork)
            + entry.expectedWork / level.flows.size();
    unlink(entry, 0);
    return entry.item;
  }

  /** Removes an item without charging its flow. Does nothing if the item has left the queue. */
  public void remove(Entry<T> entry) {
    unlink(entry, entry.cost + entry.expectedWork);
  }

  /**
   * Removes an item. If it is the first of its flow, {@code refund} is taken off the flow's tag.
   */
  private void unlink(Entry<T> entry, long refund) {
    FlowQueue<T> queue = entry.owner;
    if (queue == null) {
      return;
    }
    Entry<T> previous = entry.previous;
    Entry<T> next = entry.next;
    if (previous != null) {
      previous.next = next;
    } else if (next != null) {
      queue.first = next;
      postpone(queue, next.cost + next.expectedWork - refund);
    } else {
      queue.level.flows.remove(queue.client);
      queue.level.byFinishTag.remove(queue);
    }
    if (next != null) {
      next.previous = previous;
    } else if (previous != null) {
      queue.last = previous;
    }
    entry.owner = null;
    entry.previous = null;
    entry.next = null;
    queue.cost -= entry.cost;
    totalCost -= entry.cost;
    size--;
  }

  /**
   * Charges a flow for work whose cost was not known in advance, which postpones its queued items.
   */
  public void charge(Flow flow, long cost) {
    Level<T> level = levels.get(flow.priority());
    if (level != null) {
      level.servedUntil += cost * level.stride;
      FlowQueue<T> queue = level.flows.get(flow.client());
      if (queue != null) {
        postpone(queue, cost);
      } else {
        // The flow has no tag to postpone. The virtual time must still reflect the work, or the
        // flows that do have one would wait for it in vain.
        level.lastFinishTag += cost / Math.max(1, level.flows.size());
      }
    }
  }

  /** Removes and returns the items that match, without charging their flows. Takes linear time. */
  public List<T> removeIf(Predicate<T> filter) {
    List<Entry<T>> matches = new ArrayList<>();
    for (Level<T> level : levels.values()) {
      for (FlowQueue<T> queue : level.byFinishTag) {
        for (Entry<T> entry = queue.first; entry != null; entry = entry.next) {
          if (filter.test(entry.item)) {
            matches.add(entry);
          }
        }
      }
    }
    matches.forEach(this::remove);
    return matches.stream().map(entry -> entry.item).toList();
  }

  /** Returns the cost of a client's queued items, at all priorities. */
  public long costOf(ClientAccount client) {
    long cost = 0;
    for (Level<T> level : levels.values()) {
      FlowQueue<T> queue = level.flows.get(client);
      cost += queue == null ? 0 : queue.cost;
    }
    return cost;
  }

  public long totalCost() {
    return totalCost;
  }

  /** Returns the number of flows that have items. */
  int flowCount() {
    return levels.values().stream().mapToInt(level -> level.flows.size()).sum();
  }

  public int size() {
    return size;
  }

  private @Nullable Level<T> nextLevel() {
    Level<T> next = null;
    for (Level<T> level : levels.values()) { // highest priority first, which wins a tie
      if (!level.flows.isEmpty() && (next == null || level.servedUntil < next.servedUntil)) {
        next = level;
      }
    }
    return next;
  }

  private void postpone(FlowQueue<T> queue, long cost) {
    queue.level.byFinishTag.remove(queue);
    schedule(queue, queue.finishTag + cost);
  }

  private void schedule(FlowQueue<T> queue, long finishTag) {
    queue.finishTag = finishTag;
    queue.sequence = nextSequence++;
    queue.level.byFinishTag.add(queue);
  }
}
