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
    final List<Boolean> hadPrevious = new ArrayList<>();

    private final List<Event> pieces = new ArrayList<>();
    private long lastProgress;
    long next;

    /** The compact revision that ended it; the highest number when something else did. */
    long compacted;

    ObservedWatcher(WatchSpec spec, long createdRevision) {
      this.spec = spec;
      this.createdRevision = createdRevision;
      this.next = begin();
    }

    /** The first revision that the watcher covers. */
    long begin() {
      return spec.startRevision() == 0 ? createdRevision + 1 : spec.startRevision();
    }
  }

  /** A create request, and what was readable when it was made. */
  private record PendingCreate(WatchSpec spec, long revision) {}

  private final InMemoryWatchHistory model;
  private final WatchHistory member;
  private final WatchStream stream;
  private final WatchResponseRecorder transcript = new WatchResponseRecorder();
  private final Deque<PendingCreate> created = new ArrayDeque<>();
  private final Deque<Long> canceled = new ArrayDeque<>();
  private final Map<Long, ObservedWatcher> seen = new HashMap<>();

  /** There may be something to read: the stream called, or gave something the last time. */
  private volatile boolean called;

  private long expectedPieceOf = -1;
  private long lastOfAll;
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
        store.open(
            "test",
            WatchAuthorizer.ALLOW_ALL,
            () -> {
              called = true;
              onOutbound.run();
            });
  }

  WatchStream stream() {
    return stream;
  }

  void create(WatchSpec spec) {
    created.add(new PendingCreate(spec, member.revision()));
    stream.create(spec);
  }

  void cancel(long id) {
    canceled.add(id);
    stream.cancel(id);
  }

  void progress() {
    stream.requestProgress();
  }

  ObservedWatcher seen(long id) {
    return present(seen.get(id), "no watcher " + id);
  }

  Map<Long, ObservedWatcher> all() {
    return seen;
  }

  /** Reads one message and says what it was; null when there is none or nobody called. */
  @Nullable String read() {
    return read(size -> true);
  }

  /** As above, with room for some lists only; those refused are asked for again the next time. */
  @Nullable String read(LongPredicate room) {
    if (!called) {
      return null;
    }
    called = false;
    WatchMessage message =
        stream.poll(
            size -> {
              boolean taken = room.test(size);
              if (!taken) {
                called = true;
              }
              return taken;
            });
    if (message == null) {
      return null;
    }
    called = true;
    return message.on(this);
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
    assertTrue(created.isEmpty(), () -> "I7: unanswered creates " + created);
    seen.forEach(
        (id, watcher) -> {
          if (watcher.compacted == 0) {
            List<Event> missing = model.events(watcher.spec, watcher.next, Long.MAX_VALUE);
            assertEquals(List.of(), missing, () -> "missing at the end by watcher " + id);
          }
        });
  }

  /** What the judge of real clusters says about this stream. */
  void judge(EventLog log, long until) {
    assertEquals(List.of(), transcript.violations(log, until), "violations");
  }

  @Override
  public String created(WatchMessage.Created message) {
    checkNoPieceOpen(-1);
    PendingCreate asked = nextCreate();
    WatchSpec spec = asked.spec();
    assertTrue(message.revision() >= asked.revision(), "created before what was readable");
    if (spec.watchId() != 0) {
      assertEquals(spec.watchId(), message.watchId());
    }
    assertTrue(message.watchId() != -1, "id -1 was handed out");
    ObservedWatcher old =
        seen.put(message.watchId(), new ObservedWatcher(spec, message.revision()));
    assertTrue(old == null, () -> "id " + message.watchId() + " is taken");
    transcript.created(spec, message);
    return "created " + message.watchId() + " @" + message.revision();
  }

  @Override
  public String refused(WatchMessage.Rejected message) {
    checkNoPieceOpen(-1);
    nextCreate();
    return "refused @" + message.revision() + " " + message.reason();
  }

  @Override
  public String canceled(WatchMessage.Canceled message) {
    expectedPieceOf = -1;
    assertTrue(canceled.remove(message.watchId()), "canceled without being asked");
    seen.remove(message.watchId());
    transcript.canceled(message);
    return "canceled " + message.watchId() + " @" + message.revision();
  }

  @Override
  public String compacted(WatchMessage.Compacted message) {
    checkNoPieceOpen(-1);
    ObservedWatcher watcher = live(message.watchId());
    assertTrue(
        watcher.next < message.compactRevision(),
        () -> "ended at " + watcher.next + " by compaction " + message.compactRevision());
    assertTrue(message.revision() > 0, "header 0");
    assertEquals(member.compactRevision(), message.compactRevision(), "not the present compaction");
    watcher.compacted = message.compactRevision();
    compactCancels++;
    transcript.compacted(message);
    return "compacted " + message.watchId() + " " + message.compactRevision();
  }

  @Override
  public String failed(WatchMessage.Failed message) {
    checkNoPieceOpen(-1);
    live(message.watchId()).compacted = Long.MAX_VALUE;
    transcript.failed(message);
    return "failed " + message.watchId() + " @" + message.revision() + " " + message.reason();
  }

  @Override
  public String events(WatchMessage.Events message) {
    long id = message.watchId();
    checkNoPieceOpen(id);
    ObservedWatcher watcher = live(id);
    for (EncodedEvent event : message.events()) {
      watcher.pieces.add(parse(event));
    }
    if (message.fragment()) {
      assertTrue(watcher.spec.fragment(), "a piece nobody asked for");
      expectedPieceOf = id;
      return "piece " + id + " x" + message.events().size();
    }
    expectedPieceOf = -1;
    List<Event> expected = model.events(watcher.spec, watcher.next, message.revision());
    watcher.pieces.forEach(event -> watcher.hadPrevious.add(event.hasPrevKv()));
    restorePrevious(expected, watcher.pieces);
    assertEquals(
        expected,
        watcher.pieces,
        () -> "watcher " + id + " from " + watcher.next + " to header " + message.revision());
    assertTrue(!expected.isEmpty(), "an empty list");
    transcript.events(message, watcher.pieces);
    watcher.events.addAll(watcher.pieces);
    watcher.pieces.clear();
    watcher.next = message.revision() + 1;
    return "events " + id + " @" + message.revision() + " x" + expected.size();
  }

  @Override
  public String progress(WatchMessage.Progress message) {
    checkNoPieceOpen(-1);
    long revision = message.revision();
    assertTrue(revision > 0, "progress 0");
    assertTrue(revision >= lastOfAll, "I5: progress behind that of the whole stream");
    highestProgress = Math.max(highestProgress, revision);
    if (message.watchId() == WatchMessage.WHOLE_STREAM) {
      assertEquals(highestProgress, revision, "I5: progress of the whole stream went back");
      lastOfAll = revision;
      seen.values().stream()
          .filter(watcher -> watcher.compacted == 0)
          .forEach(watcher -> checkBookmark(watcher, revision));
    } else {
      checkBookmark(live(message.watchId()), revision);
    }
    transcript.progress(message);
    return "progress " + message.watchId() + " @" + revision;
  }

  /** Compaction may have removed a previous value, and nothing else. */
  private void restorePrevious(List<Event> expected, List<Event> pieces) {
    if (expected.size() != pieces.size()) {
      return;
    }
    for (int i = 0; i < pieces.size(); i++) {
      Event want = expected.get(i);
      boolean compacted = want.getKv().getModRevision() <= member.compactRevision();
      if (compacted && want.hasPrevKv() && !pieces.get(i).hasPrevKv()) {
        pieces.set(i, pieces.get(i).toBuilder().setPrevKv(want.getPrevKv()).build());
      }
    }
  }

  private void checkBookmark(ObservedWatcher watcher, long revision) {
    assertTrue(revision >= watcher.lastProgress, "I5: progress went back");
    watcher.lastProgress = revision;
    assertTrue(revision >= watcher.next - 1, "I5: progress behind what was delivered");
    assertTrue(revision >= watcher.createdRevision, "progress behind created");
    assertTrue(
        revision >= watcher.spec.startRevision(),
        () -> "20221: progress " + revision + " before the start of " + watcher.spec);
    assertEquals(
        List.of(),
        model.events(watcher.spec, watcher.next, revision),
        () -> "15220: progress " + revision + " ahead of events");
    watcher.next = Math.max(watcher.next, revision + 1);
  }

  private void checkNoPieceOpen(long id) {
    if (canceled.contains(expectedPieceOf)) {
      expectedPieceOf = -1; // the rest went with the watcher
    }
    assertTrue(
        expectedPieceOf == -1 || expectedPieceOf == id, "something between pieces of a list");
  }

  private ObservedWatcher live(long id) {
    ObservedWatcher watcher = present(seen.get(id), "message of unknown watcher " + id);
    assertEquals(0, watcher.compacted, "I7: message after the end");
    return watcher;
  }

  private PendingCreate nextCreate() {
    return present(created.poll(), "created without being asked");
  }

  private static <T> T present(@Nullable T value, String message) {
    assertNotNull(value, message);
    return value;
  }

  private static Event parse(EncodedEvent event) {
    try {
      return Event.parseFrom(event.bytes());
    } catch (InvalidProtocolBufferException broken) {
      throw new AssertionError(broken);
    }
  }
}
