package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.checker.EventLog;
import io.tidemark.watch.history.WatchHistory;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchAuthorizer;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchSpec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A client that checks each message it reads: ordered, unique, reliable, atomic, resumable and
 * bookmarkable, as far as one stream can show. Every header is taken as a bookmark.
 */
final class VerifyingWatchClient implements WatchMessage.Visitor<String> {
  /** One watcher as its client sees it. */
  static final class ObservedWatcher {
    final WatchSpec spec;
    final long createdRevision;
    final List<Event> events = new ArrayList<>();

    /** For each event, whether it arrived with a previous value. */
    final List<Boolean> hadPrevKv = new ArrayList<>();

    private final List<Event> fragments = new ArrayList<>();
    private long lastProgress;
    long nextRevision;

    /** The compact revision that ended it; the highest number when something else did. */
    long compactRevision;

    ObservedWatcher(WatchSpec spec, long createdRevision) {
      this.spec = spec;
      this.createdRevision = createdRevision;
      this.nextRevision = firstRevision();
    }

    /** The first revision that the watcher covers. */
    long firstRevision() {
      return spec.startRevision() == 0 ? createdRevision + 1 : spec.startRevision();
    }
  }

  /** A create request, and what was readable when it was made. */
  private record PendingCreate(WatchSpec spec, long revision) {}

  private final InMemoryWatchHistory model;
  private final WatchHistory member;
  private final WatchStream stream;
  private final WatchResponseRecorder recorder = new WatchResponseRecorder();
  private final Deque<PendingCreate> pendingCreates = new ArrayDeque<>();
  private final Deque<Long> pendingCancels = new ArrayDeque<>();
  private final Map<Long, ObservedWatcher> watchers = new HashMap<>();

  /** There may be something to read: the stream called, or gave something the last time. */
  private volatile boolean readable;

  private long fragmentedWatchId = -1;
  private long lastProgressAll;
  private long highestProgress;
  int compactCancels;

  VerifyingWatchClient(InMemoryWatchHistory model, WatchableStore store, Runnable onOutbound) {
    this(model, model, store, onOutbound);
  }

  /**
   * A client of a member that may be behind the model, and may have compacted previous values away.
   */
  VerifyingWatchClient(
      InMemoryWatchHistory model, WatchHistory member, WatchableStore store, Runnable onOutbound) {
    this.model = model;
    this.member = member;
    this.stream =
        store.newWatchStream(
            "test",
            WatchAuthorizer.ALLOW_ALL,
            () -> {
              readable = true;
              onOutbound.run();
            });
  }

  WatchStream stream() {
    return stream;
  }

  void create(WatchSpec spec) {
    pendingCreates.add(new PendingCreate(spec, member.revision()));
    stream.create(spec);
  }

  void cancel(long id) {
    pendingCancels.add(id);
    stream.cancel(id);
  }

  void progress() {
    stream.requestProgressAll();
  }

  ObservedWatcher watcher(long id) {
    return requirePresent(watchers.get(id), "no watcher " + id);
  }

  Map<Long, ObservedWatcher> watchers() {
    return watchers;
  }

  /** Reads one message and says what it was; null when there is none or nobody called. */
  @Nullable String read() {
    return read(size -> true);
  }

  /** As above, with room for some lists only; those refused are asked for again the next time. */
  @Nullable String read(LongPredicate hasCapacity) {
    if (!readable) {
      return null;
    }
    readable = false;
    WatchMessage message =
        stream.poll(
            size -> {
              boolean accepted = hasCapacity.test(size);
              if (!accepted) {
                readable = true;
              }
              return accepted;
            });
    if (message == null) {
      return null;
    }
    readable = true;
    return message.accept(this);
  }

  /** Reads all there is. */
  List<String> readAll() {
    List<String> read = new ArrayList<>();
    for (String message = read(); message != null; message = read()) {
      read.add(message);
    }
    return read;
  }

  /** Nothing may be missing once everything is quiet. */
  void checkComplete() {
    assertTrue(pendingCreates.isEmpty(), () -> "I7: unanswered creates " + pendingCreates);
    watchers.forEach(
        (id, watcher) -> {
          if (watcher.compactRevision == 0) {
            List<Event> missing = model.events(watcher.spec, watcher.nextRevision, Long.MAX_VALUE);
            assertEquals(List.of(), missing, () -> "missing at the end by watcher " + id);
          }
        });
  }

  /** What the judge of real clusters says about this stream. */
  void verifyAgainstLog(EventLog log, long until) {
    assertEquals(List.of(), recorder.violations(log, until), "violations");
  }

  @Override
  public String created(WatchMessage.Created message) {
    checkNoFragmentPending(-1);
    PendingCreate pending = nextCreate();
    WatchSpec spec = pending.spec();
    assertTrue(message.revision() >= pending.revision(), "created before what was readable");
    if (spec.watchId() != 0) {
      assertEquals(spec.watchId(), message.watchId());
    }
    assertTrue(message.watchId() != -1, "id -1 was handed out");
    ObservedWatcher old =
        watchers.put(message.watchId(), new ObservedWatcher(spec, message.revision()));
    assertTrue(old == null, () -> "id " + message.watchId() + " is taken");
    recorder.created(spec, message);
    return "created " + message.watchId() + " @" + message.revision();
  }

  @Override
  public String rejected(WatchMessage.Rejected message) {
    checkNoFragmentPending(-1);
    nextCreate();
    return "refused @" + message.revision() + " " + message.reason();
  }

  @Override
  public String canceled(WatchMessage.Canceled message) {
    fragmentedWatchId = -1;
    assertTrue(pendingCancels.remove(message.watchId()), "canceled without being asked");
    watchers.remove(message.watchId());
    recorder.canceled(message);
    return "canceled " + message.watchId() + " @" + message.revision();
  }

  @Override
  public String compacted(WatchMessage.Compacted message) {
    checkNoFragmentPending(message.watchId());
    fragmentedWatchId = -1;
    ObservedWatcher watcher = activeWatcher(message.watchId());
    assertTrue(
        watcher.nextRevision < message.compactRevision(),
        () -> "ended at " + watcher.nextRevision + " by compaction " + message.compactRevision());
    assertTrue(message.revision() > 0, "header 0");
    assertEquals(member.compactRevision(), message.compactRevision(), "not the present compaction");
    watcher.compactRevision = message.compactRevision();
    compactCancels++;
    recorder.compacted(message);
    return "compacted " + message.watchId() + " " + message.compactRevision();
  }

  @Override
  public String failed(WatchMessage.Failed message) {
    checkNoFragmentPending(message.watchId());
    fragmentedWatchId = -1;
    activeWatcher(message.watchId()).compactRevision = Long.MAX_VALUE;
    recorder.failed(message);
    return "failed " + message.watchId() + " @" + message.revision() + " " + message.reason();
  }

  @Override
  public String events(WatchMessage.Events message) {
    long id = message.watchId();
    checkNoFragmentPending(id);
    ObservedWatcher watcher = activeWatcher(id);
    for (EncodedEvent event : message.events()) {
      watcher.fragments.add(parse(event));
    }
    if (message.fragment()) {
      assertTrue(
          watcher.spec.fragment() || stream.unrequestedFragmentsAllowed,
          "a piece nobody asked for");
      fragmentedWatchId = id;
      return "piece " + id + " x" + message.events().size();
    }
    fragmentedWatchId = -1;
    List<Event> expected = model.events(watcher.spec, watcher.nextRevision, message.revision());
    watcher.fragments.forEach(event -> watcher.hadPrevKv.add(event.hasPrevKv()));
    restoreCompactedPrevKv(expected, watcher.fragments);
    assertEquals(
        expected,
        watcher.fragments,
        () ->
            "watcher " + id + " from " + watcher.nextRevision + " to header " + message.revision());
    assertTrue(!expected.isEmpty(), "an empty list");
    recorder.events(message, watcher.fragments);
    watcher.events.addAll(watcher.fragments);
    watcher.fragments.clear();
    watcher.nextRevision = message.revision() + 1;
    return "events " + id + " @" + message.revision() + " x" + expected.size();
  }

  @Override
  public String progress(WatchMessage.Progress message) {
    checkNoFragmentPending(-1);
    long revision = message.revision();
    assertTrue(revision > 0, "progress 0");
    assertTrue(revision >= lastProgressAll, "I5: progress behind that of the whole stream");
    highestProgress = Math.max(highestProgress, revision);
    if (message.watchId() == WatchMessage.ALL_WATCHERS_ID) {
      assertEquals(highestProgress, revision, "I5: progress of the whole stream went back");
      lastProgressAll = revision;
      watchers.values().stream()
          .filter(watcher -> watcher.compactRevision == 0)
          .forEach(watcher -> checkBookmark(watcher, revision));
    } else {
      checkBookmark(activeWatcher(message.watchId()), revision);
    }
    recorder.progress(message);
    return "progress " + message.watchId() + " @" + revision;
  }

  /** Compaction may have removed a previous value, and nothing else. */
  private void restoreCompactedPrevKv(List<Event> expected, List<Event> fragments) {
    if (expected.size() != fragments.size()) {
      return;
    }
    for (int i = 0; i < fragments.size(); i++) {
      Event want = expected.get(i);
      boolean compacted = want.getKv().getModRevision() <= member.compactRevision();
      if (compacted && want.hasPrevKv() && !fragments.get(i).hasPrevKv()) {
        fragments.set(i, fragments.get(i).toBuilder().setPrevKv(want.getPrevKv()).build());
      }
    }
  }

  private void checkBookmark(ObservedWatcher watcher, long revision) {
    assertTrue(revision >= watcher.lastProgress, "I5: progress went back");
    watcher.lastProgress = revision;
    assertTrue(revision >= watcher.nextRevision - 1, "I5: progress behind what was delivered");
    assertTrue(revision >= watcher.createdRevision, "progress behind created");
    assertTrue(
        revision >= watcher.spec.startRevision(),
        () -> "20221: progress " + revision + " before the start of " + watcher.spec);
    assertEquals(
        List.of(),
        model.events(watcher.spec, watcher.nextRevision, revision),
        () -> "15220: progress " + revision + " ahead of events");
    watcher.nextRevision = Math.max(watcher.nextRevision, revision + 1);
  }

  private void checkNoFragmentPending(long id) {
    if (pendingCancels.contains(fragmentedWatchId)) {
      fragmentedWatchId = -1; // the rest went with the watcher
    }
    assertTrue(
        fragmentedWatchId == -1 || fragmentedWatchId == id, "something between pieces of a list");
  }

  private ObservedWatcher activeWatcher(long id) {
    ObservedWatcher watcher = requirePresent(watchers.get(id), "message of unknown watcher " + id);
    assertEquals(0, watcher.compactRevision, "I7: message after the end");
    return watcher;
  }

  private PendingCreate nextCreate() {
    return requirePresent(pendingCreates.poll(), "created without being asked");
  }

  private static <T> T requirePresent(@Nullable T value, String message) {
    assertNotNull(value, message);
    return value;
  }

  private static Event parse(EncodedEvent event) {
    try {
      return Event.parseFrom(event.bytes());
    } catch (InvalidProtocolBufferException failure) {
      throw new AssertionError(failure);
    }
  }
}
