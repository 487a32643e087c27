package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * A test client that checks each message against etcd's watch guarantees (ordered, unique,
 * reliable, atomic, resumable and bookmarkable), as far as one stream can show them. It treats
 * every header revision as a bookmark.
 */
final class VerifyingWatchClient {
  static final String PART = "part";

  /** The client-side state of one watcher. */
  static final class ObservedWatcher {
    final WatchSpec spec;
    final long createdRevision;
    final List<Event> events = new ArrayList<>();

    /** For each event, whether it arrived with a {@code prev_kv}. */
    final List<Boolean> hadPrevKv = new ArrayList<>();

    private final List<Event> fragments = new ArrayList<>();
    private long lastProgress;
    long nextRevision;

    /**
     * The compact revision that canceled the watcher, {@code Long.MAX_VALUE} if it failed for
     * another reason, or 0 while it is active.
     */
    long compactRevision;

    ObservedWatcher(WatchSpec spec, long createdRevision) {
      this.spec = spec;
      this.createdRevision = createdRevision;
      this.nextRevision = firstRevision();
    }

    /** Returns the first revision that the watcher covers. */
    long firstRevision() {
      return spec.startRevision() == 0 ? createdRevision + 1 : spec.startRevision();
    }
  }

  /** A create request and the member's revision when it was sent. */
  private record PendingCreate(WatchSpec spec, long revision) {}

  private final InMemoryWatchHistory model;
  private final WatchHistory member;
  private final WatchStream stream;
  private final WatchResponseRecorder recorder = new WatchResponseRecorder();
  private final Deque<PendingCreate> pendingCreates = new ArrayDeque<>();
  private final Deque<Long> pendingCancels = new ArrayDeque<>();
  private final Map<Long, ObservedWatcher> watchers = new HashMap<>();

  /**
   * Whether a poll may return a message: the stream has signaled, or the last poll returned one.
   */
  private volatile boolean readable;

  /** The member's revision at each pending progress request that etcd would respond to. */
  private final Deque<Long> pendingProgress = new ArrayDeque<>();

  /** The header revision of each response with events. */
  final List<Long> responseRevisions = new ArrayList<>();

  private final MessageAssembler assembler = new MessageAssembler();
  private long startedWatchId = -1;
  private long fragmentedWatchId = -1;
  boolean aborted;
  private long lastProgressAll;
  private long highestProgress;
  int compactCancels;

  VerifyingWatchClient(
      InMemoryWatchHistory model,
      WatchableStore store,
      ScheduledExecutorService loop,
      Runnable onOutbound) {
    this(model, model, store, loop, onOutbound);
  }

  /**
   * Creates a client of a member that may lag behind the model and may have compacted previous
   * values.
   */
  VerifyingWatchClient(
      InMemoryWatchHistory model,
      WatchHistory member,
      WatchableStore store,
      ScheduledExecutorService loop,
      Runnable onOutbound) {
    this.model = model;
    this.member = member;
    this.stream =
        store.newWatchStream(
            loop,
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
    if (stream.watchers.respondsToProgressRequest(member.revision())) {
      pendingProgress.add(member.revision());
    }
    stream.requestProgressAll();
  }

  ObservedWatcher watcher(long id) {
    return requirePresent(watchers.get(id), "no watcher " + id);
  }

  Map<Long, ObservedWatcher> watchers() {
    return watchers;
  }

  /**
   * Reads one message and returns its description, or null if there is none or the stream has not
   * signaled.
   */
  @Nullable String read() {
    String message;
    do {
      message = read(Integer.MAX_VALUE);
    } while (PART.equals(message));
    return message;
  }

  /** Polls once. Returns {@link #PART} if that does not complete a message. */
  @Nullable String read(int maxBytes) {
    if (!readable) {
      return null;
    }
    readable = false;
    WatchMessage polled = stream.poll(maxBytes);
    if (polled == null) {
      return null;
    }
    readable = true;
    if (polled instanceof WatchMessage.Start start) {
      startedWatchId = start.watchId();
    }
    WatchMessage message = assembler.add(polled);
    return message == null ? PART : verify(message);
  }

  /** Reads all that is available, and returns whether there was anything. */
  boolean drain() {
    boolean any = false;
    while (read(Integer.MAX_VALUE) != null) {
      any = true;
    }
    return any;
  }

  /** Reads all available messages. */
  List<String> readAll() {
    List<String> read = new ArrayList<>();
    for (String message = read(); message != null; message = read()) {
      read.add(message);
    }
    return read;
  }

  /** Asserts that no response or event is missing. Call only when the store is idle. */
  void checkComplete() {
    if (aborted) {
      return;
    }
    if (watchers.values().stream()
        .allMatch(watcher -> watcher.spec.startRevision() <= member.revision())) {
      assertEquals(0, pendingProgress.size(), "progress requests without a response");
    }
    assertTrue(
        pendingCreates.isEmpty(), () -> "create requests without a response: " + pendingCreates);
    watchers.forEach((id, watcher) -> {
      if (watcher.compactRevision == 0) {
        List<Event> missing = model.events(watcher.spec, watcher.nextRevision, Long.MAX_VALUE);
        assertEquals(List.of(), missing, () -> "events never delivered to watcher " + id);
      }
    });
  }

  /** Verifies this stream with the {@code WatchChecker} that the integration tests also use. */
  void verifyAgainstLog(EventLog log, long until) {
    assertEquals(List.of(), recorder.violations(log, aborted ? 0 : until), "violations");
  }

  /** Checks a whole message, and returns its description. */
  private String verify(WatchMessage message) {
    return switch (message) {
      case WatchMessage.Created created -> created(created);
      case WatchMessage.Rejected rejected -> rejected(rejected);
      case WatchMessage.Canceled canceled -> canceled(canceled);
      case WatchMessage.Compacted compacted -> compacted(compacted);
      case WatchMessage.Failed failed -> failed(failed);
      case WatchMessage.Events events -> events(events);
      case WatchMessage.Progress progress -> progress(progress);
      case WatchMessage.Aborted abort -> aborted(abort);
      case WatchMessage.Start _, WatchMessage.Part _ ->
          throw new AssertionError("not a whole message");
    };
  }

  private String created(WatchMessage.Created message) {
    checkNoFragmentPending(-1);
    PendingCreate pending = nextCreate();
    WatchSpec spec = pending.spec();
    assertTrue(
        message.revision() >= pending.revision(),
        "created revision is below the revision at request time");
    if (spec.watchId() != 0) {
      assertEquals(spec.watchId(), message.watchId());
    }
    assertTrue(message.watchId() != -1, "reserved watch ID -1 was assigned");
    ObservedWatcher old =
        watchers.put(message.watchId(), new ObservedWatcher(spec, message.revision()));
    assertTrue(old == null, () -> "watch ID " + message.watchId() + " is already in use");
    recorder.created(spec, message);
    return "created " + message.watchId() + " @" + message.revision();
  }

  private String rejected(WatchMessage.Rejected message) {
    checkNoFragmentPending(-1);
    nextCreate();
    return "rejected @" + message.revision() + " " + message.reason();
  }

  private String canceled(WatchMessage.Canceled message) {
    fragmentedWatchId = -1;
    assertTrue(
        pendingCancels.remove(message.watchId()), "canceled response without a cancel request");
    watchers.remove(message.watchId());
    recorder.canceled(message);
    return "canceled " + message.watchId() + " @" + message.revision();
  }

  private String compacted(WatchMessage.Compacted message) {
    checkNoFragmentPending(message.watchId());
    fragmentedWatchId = -1;
    ObservedWatcher watcher = activeWatcher(message.watchId());
    assertTrue(
        watcher.nextRevision < message.compactRevision(),
        () ->
            "watcher at revision "
                + watcher.nextRevision
                + " was canceled by compaction at "
                + message.compactRevision());
    assertTrue(message.revision() > 0, "header 0");
    assertEquals(member.compactRevision(), message.compactRevision(), "compact revision is stale");
    watcher.compactRevision = message.compactRevision();
    compactCancels++;
    recorder.compacted(message);
    return "compacted " + message.watchId() + " " + message.compactRevision();
  }

  private String failed(WatchMessage.Failed message) {
    checkNoFragmentPending(message.watchId());
    fragmentedWatchId = -1;
    activeWatcher(message.watchId()).compactRevision = Long.MAX_VALUE;
    recorder.failed(message);
    return "failed " + message.watchId() + " @" + message.revision() + " " + message.reason();
  }

  private String events(WatchMessage.Events message) {
    long id = message.watchId();
    checkNoFragmentPending(id);
    ObservedWatcher watcher = activeWatcher(id);
    for (EncodedEvent event : message.events()) {
      watcher.fragments.addAll(event.decode());
    }
    if (message.fragment()) {
      assertTrue(watcher.spec.fragment(), "unrequested fragment");
      fragmentedWatchId = id;
      return "fragment " + id + " x" + message.events().size();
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
    assertTrue(!expected.isEmpty(), "empty event batch");
    recorder.events(message, watcher.fragments);
    responseRevisions.add(message.revision());
    watcher.events.addAll(watcher.fragments);
    watcher.fragments.clear();
    watcher.nextRevision = message.revision() + 1;
    return "events " + id + " @" + message.revision() + " x" + expected.size();
  }

  private String aborted(WatchMessage.Aborted message) {
    ObservedWatcher watcher =
        activeWatcher(fragmentedWatchId == -1 ? startedWatchId : fragmentedWatchId);
    assertTrue(
        watcher.nextRevision <= member.compactRevision(), "aborted although nothing is compacted");
    aborted = true;
    stream.close();
    return "aborted @" + message.revision();
  }

  private String progress(WatchMessage.Progress message) {
    checkNoFragmentPending(-1);
    long revision = message.revision();
    assertTrue(revision > 0, "progress 0");
    assertTrue(revision >= lastProgressAll, "progress is below the last stream-wide progress");
    highestProgress = Math.max(highestProgress, revision);
    if (message.watchId() == WatchMessage.ALL_WATCHERS_ID) {
      assertEquals(
          highestProgress, revision, "stream-wide progress is below an earlier progress revision");
      lastProgressAll = revision;
      assertTrue(
          revision >= requirePresent(pendingProgress.poll(), "unrequested progress"),
          "progress is below the revision at request time");
      watchers.values().stream()
          .filter(watcher -> watcher.compactRevision == 0)
          .forEach(watcher -> checkBookmark(watcher, revision));
    } else {
      checkBookmark(activeWatcher(message.watchId()), revision);
    }
    recorder.progress(message);
    return "progress " + message.watchId() + " @" + revision;
  }

  /**
   * Fills in the {@code prev_kv} fields that compaction may have removed; no other difference is
   * tolerated.
   */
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
    assertTrue(revision >= watcher.lastProgress, "progress revision decreased");
    watcher.lastProgress = revision;
    assertTrue(revision >= watcher.nextRevision - 1, "progress is below the delivered events");
    assertTrue(revision >= watcher.createdRevision, "progress is below the created revision");
    assertTrue(
        revision >= watcher.spec.startRevision(),
        () -> "etcd issue 20221: progress " + revision + " before the start of " + watcher.spec);
    assertEquals(
        List.of(),
        model.events(watcher.spec, watcher.nextRevision, revision),
        () -> "etcd issue 15220: progress " + revision + " ahead of events");
    watcher.nextRevision = Math.max(watcher.nextRevision, revision + 1);
  }

  private void checkNoFragmentPending(long id) {
    if (pendingCancels.contains(fragmentedWatchId)) {
      fragmentedWatchId = -1; // The cancel discarded the remaining fragments.
    }
    assertTrue(
        fragmentedWatchId == -1 || fragmentedWatchId == id,
        "another message arrived between the fragments of a batch");
  }

  private ObservedWatcher activeWatcher(long id) {
    ObservedWatcher watcher = requirePresent(watchers.get(id), "message for unknown watcher " + id);
    assertEquals(0, watcher.compactRevision, "message after the watcher was canceled");
    return watcher;
  }

  private PendingCreate nextCreate() {
    return requirePresent(pendingCreates.poll(), "created response without a create request");
  }

  private static <T> T requirePresent(@Nullable T value, String message) {
    assertNotNull(value, message);
    return value;
  }
}
