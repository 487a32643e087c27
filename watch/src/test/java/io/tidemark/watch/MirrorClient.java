package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientOptions;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Priority;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchAuthorizer;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchOptions;
import io.tidemark.watch.model.WatchSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A client with one watcher that keeps a copy of its range, and compares it with the model at the
 * header revision of every complete response. It resumes like etcd's Go client: after the last
 * event that it has received.
 */
final class MirrorClient {
  private final WatchTestHarness harness;
  private final Flow flow;
  private final WatchSpec spec;
  private final List<Event> fragments = new ArrayList<>();

  /** The last event of each key that passes the watcher's filters. */
  private Map<ByteString, Event> mirror;

  private MessageAssembler assembler = new MessageAssembler();
  private long nextRevision;
  WatchStream stream;

  /** The revision and key of each event received. */
  final List<String> received = new ArrayList<>();

  int compactions;
  int progressNotifications;
  long skippedEvents;

  /** Lists the range as it was before the spec's start revision, and watches it. */
  MirrorClient(WatchTestHarness harness, ClientAccount account, WatchSpec spec) {
    this.harness = harness;
    this.flow = new Flow(account, spec.options().priority());
    this.spec = spec;
    this.nextRevision = spec.startRevision();
    this.mirror = stateAt(nextRevision - 1);
    this.stream = connect();
  }

  static WatchOptions options(Priority priority, boolean coalesce, boolean keysOnly) {
    return WatchOptions.of(new ClientOptions(priority, coalesce, keysOnly));
  }

  private WatchStream connect() {
    WatchStream opened = harness.newStream("", WatchAuthorizer.ALLOW_ALL, () -> {});
    opened.setFlow(flow);
    opened.create(
        new WatchSpec(
            spec.range(),
            nextRevision,
            0,
            spec.progressNotify(),
            spec.noPut(),
            spec.noDelete(),
            spec.prevKv(),
            spec.fragment(),
            spec.options()));
    return opened;
  }

  void reconnect() {
    stream.close();
    fragments.clear();
    assembler = new MessageAssembler();
    stream = connect();
  }

  /** Reads and checks one message. Returns false if there is none. */
  boolean read() {
    return read(Integer.MAX_VALUE);
  }

  /** Like {@link #read()}, but may read only a part of a message. */
  boolean read(int maxBytes) {
    WatchMessage polled = stream.poll(maxBytes);
    WatchMessage message = polled == null ? null : assembler.add(polled);
    if (message instanceof WatchMessage.Events batch) {
      checkSize(batch.events());
      batch.events().forEach(event -> fragments.addAll(event.decode()));
      if (!batch.fragment()) {
        apply(batch.revision());
      }
    } else if (message instanceof WatchMessage.Progress) {
      progressNotifications++;
      checkAt(message.revision());
      nextRevision = message.revision() + 1;
    } else if (message instanceof WatchMessage.Compacted compacted) {
      assertTrue(nextRevision < compacted.compactRevision());
      compactions++;
      nextRevision = harness.model.revision() + 1;
      mirror = stateAt(nextRevision - 1);
      reconnect();
    } else if (message instanceof WatchMessage.Aborted) {
      assertTrue(nextRevision <= harness.model.compactRevision());
      reconnect();
    } else if (message != null) {
      assertTrue(message instanceof WatchMessage.Created, message::toString);
    }
    return polled != null;
  }

  /** Reads until the store is idle and nothing is left. */
  void catchUp() {
    harness.runUntilIdle();
    while (read() || harness.runUntilIdle() || read()) {}
    checkAt(harness.model.revision());
  }

  /** Only a single revision may exceed the batch limit, whichever options the watcher has. */
  private void checkSize(List<EncodedEvent> events) {
    long bytes = events.stream().mapToLong(EncodedEvent::size).sum();
    assertTrue(
        bytes <= harness.limits.maxBatchBytes()
            || events.get(0).revision() == events.get(events.size() - 1).revision(),
        () -> "a response of " + bytes + " bytes");
  }

  private static Map<ByteString, Long> newestDeletes(List<Event> events) {
    Map<ByteString, Long> deletes = new HashMap<>();
    for (Event event : events) {
      if (event.getType() == Event.EventType.DELETE) {
        deletes.put(event.getKv().getKey(), event.getKv().getModRevision());
      }
    }
    return deletes;
  }

  private void apply(long headerRevision) {
    List<Event> all = modelEvents(nextRevision, headerRevision);
    int position = 0;
    for (Event event : fragments) {
      // The events must be a subsequence of the history, so they are in order and unique.
      while (position < all.size() && !all.get(position).getKv().equals(event.getKv())) {
        position++;
      }
      assertTrue(position < all.size(), () -> "unexpected event " + event);
      Event expected = all.get(position++);
      long revision = event.getKv().getModRevision();
      boolean prevKvCompacted = !event.hasPrevKv() && revision <= harness.model.compactRevision();
      assertEquals(prevKvCompacted ? expected.toBuilder().clearPrevKv().build() : expected, event);
      mirror.put(event.getKv().getKey(), expected);
      received.add(
          revision
              + (event.getType() == Event.EventType.DELETE ? " -" : " ")
              + event.getKv().getKey().toStringUtf8());
      nextRevision = revision + 1;
    }
    assertTrue(spec.options().coalesce() || all.size() == fragments.size(), "events were skipped");
    assertEquals(newestDeletes(all), newestDeletes(fragments), "the newest delete of each key");
    skippedEvents += all.size() - fragments.size();
    fragments.clear();
    checkAt(headerRevision);
  }

  void checkAt(long revision) {
    assertEquals(stateAt(revision), mirror, () -> "mirror at revision " + revision);
  }

  private Map<ByteString, Event> stateAt(long revision) {
    Map<ByteString, Event> state = new HashMap<>();
    modelEvents(1, revision).forEach(event -> state.put(event.getKv().getKey(), event));
    return state;
  }

  private List<Event> modelEvents(long from, long to) {
    List<Event> events = harness.model.events(spec, from, to);
    return spec.options().keysOnly()
        ? events.stream().map(MirrorClient::withoutValues).toList()
        : events;
  }

  private static Event withoutValues(Event event) {
    Event.Builder builder = event.toBuilder();
    builder.getKvBuilder().clearValue();
    if (event.hasPrevKv()) {
      builder.getPrevKvBuilder().clearValue();
    }
    return builder.build();
  }
}
