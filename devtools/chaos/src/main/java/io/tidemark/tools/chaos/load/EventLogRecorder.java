package io.tidemark.tools.chaos.load;

import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.process.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Records the complete event log as delivered by one member, using a watch on all keys from
 * revision 1. Whenever the stream terminates, the recorder resumes the watch after the last event
 * received. Runs on its own thread.
 */
public final class EventLogRecorder implements AutoCloseable {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);
  private static final long WATCH_ID = 1;

  private final int member;
  private final Supplier<MemberClient> client;
  private final List<WatchRecording> watchRecordings = new CopyOnWriteArrayList<>();
  private final Thread thread;
  private volatile @Nullable RecordingWatchStream current;
  private volatile long lastRevision;
  private volatile boolean stopped;

  private EventLogRecorder(int member, Supplier<MemberClient> client) {
    this.member = member;
    this.client = client;
    this.thread = new Thread(this::run, "it-event-log-" + member);
    thread.setDaemon(true);
  }

  /** Starts a recorder. {@code client} is called again for each new stream. */
  public static EventLogRecorder start(int member, Supplier<MemberClient> client) {
    EventLogRecorder recorder = new EventLogRecorder(member, client);
    recorder.thread.start();
    return recorder;
  }

  private void run() {
    long from = 1;
    try {
      while (!stopped) {
        MemberClient memberClient = client.get();
        memberClient.resetConnectBackoff();
        RecordingWatchStream stream =
            RecordingWatchStream.open(
                member,
                WatchRecording.Purpose.EVENT_LOG,
                memberClient.channel(),
                List.of(watchAllFrom(from)));
        current = stream;
        while (!stopped && !stream.hasEnded()) {
          stream.awaitEnd(POLL_INTERVAL);
          lastRevision = Math.max(lastRevision, stream.lastRevision());
        }
        stream.close();
        lastRevision = Math.max(lastRevision, stream.lastRevision());
        watchRecordings.add(stream.recording());
        from = Math.max(lastRevision + 1, stream.compactRevision());
        LockSupport.parkNanos(RETRY_DELAY.toNanos());
      }
    } catch (InterruptedException e) {
      // Interrupted by close(); exit.
    }
  }

  private static WatchCreateRequest watchAllFrom(long revision) {
    com.google.protobuf.ByteString all = com.google.protobuf.ByteString.copyFrom(new byte[] {0});
    return WatchCreateRequest.newBuilder()
        .setKey(all)
        .setRangeEnd(all)
        .setStartRevision(revision)
        .setPrevKv(true)
        .setProgressNotify(true)
        .setWatchId(WATCH_ID)
        .build();
  }

  /** Returns the latest revision received from the member. */
  public long lastRevision() {
    RecordingWatchStream stream = current;
    return stream == null ? lastRevision : Math.max(lastRevision, stream.lastRevision());
  }

  /** Blocks until the member has delivered the given revision. */
  public void awaitRevision(long revision, Duration timeout) {
    Await.until(
        "member " + member + " to deliver revision " + revision,
        timeout,
        () -> lastRevision() >= revision);
  }

  /** Stops the recorder and returns the recordings of all its streams. */
  public List<WatchRecording> stop() {
    stopped = true;
    RecordingWatchStream stream = current;
    if (stream != null) {
      stream.close();
    }
    try {
      thread.join(Duration.ofSeconds(10).toMillis());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return new ArrayList<>(watchRecordings);
  }

  @Override
  public void close() {
    stopped = true;
    thread.interrupt();
  }
}
