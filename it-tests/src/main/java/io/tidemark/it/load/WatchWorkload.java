package io.tidemark.it.load;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.it.client.MemberClient;
import io.tidemark.it.harness.ReplicaStates;
import io.tidemark.it.recording.RecordingWatchStream;
import io.tidemark.it.recording.WatchRecording;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongSupplier;

/**
 * Clients that open a stream on some member with one to three watches, of a key, of a range or of
 * everything, from now, from the past or from what is to come, and leave it after a while. Before a
 * client leaves, it waits for its watches to reach the member's revision, so that a silent watch
 * shows.
 */
public final class WatchWorkload implements AutoCloseable {
  private static final int MAX_REVISIONS_BEHIND = 600;
  private static final int MAX_REVISIONS_AHEAD = 200;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /** Longer than any fault that stalls a member without ending its streams. */
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(30);

  private final Queue<WatchRecording> watchRecordings = new ConcurrentLinkedQueue<>();
  private final WorkerPool workers;

  /**
   * Starts them.
   *
   * @param keys how many keys named {@code key0…} there are
   * @param latestRevision about the newest revision there is
   */
  public WatchWorkload(
      List<MemberClient> members, int clients, int keys, LongSupplier latestRevision, long seed) {
    this.workers =
        new WorkerPool(
            "it-watcher-",
            clients,
            seed,
            (worker, random) ->
                watchOnce(members, random.nextInt(members.size()), keys, latestRevision, random));
    workers.start();
  }

  private void watchOnce(
      List<MemberClient> members, int member, int keys, LongSupplier latestRevision, Random random)
      throws InterruptedException {
    members.get(member).resetConnectBackoff();
    List<WatchCreateRequest> requests = new ArrayList<>();
    for (int id = 1; id <= 1 + random.nextInt(3); id++) {
      requests.add(request(id, keys, latestRevision.getAsLong(), random));
    }
    Duration lifetime = Duration.ofMillis(300 + random.nextInt(6_000));
    try (RecordingWatchStream stream =
        RecordingWatchStream.open(
            member, WatchRecording.Purpose.CLIENT, members.get(member).channel(), requests)) {
      Duration half = lifetime.dividedBy(2);
      listen(stream, half);
      stream.requestProgress();
      listen(stream, half);
      stream.awaitCaughtUp(ReplicaStates.localRevision(members.get(member)), CATCH_UP_TIMEOUT);
      watchRecordings.add(stream.recording());
    }
    workers.sleep(Duration.ofMillis(100));
  }

  /** Returns early if the stream ends or the clients are stopped. */
  private void listen(RecordingWatchStream stream, Duration time) throws InterruptedException {
    long deadline = System.nanoTime() + time.toNanos();
    while (!stream.hasEnded() && !workers.isStopped() && System.nanoTime() - deadline < 0) {
      stream.awaitEnd(POLL_INTERVAL);
    }
  }

  private static WatchCreateRequest request(int id, int keys, long latestRevision, Random random) {
    WatchCreateRequest.Builder request =
        WatchCreateRequest.newBuilder()
            .setWatchId(id)
            .setPrevKv(random.nextBoolean())
            .setProgressNotify(random.nextInt(3) == 0);
    switch (random.nextInt(8)) {
      case 0, 1, 2, 3, 4 -> request.setKey(keyName(random.nextInt(keys)));
      case 5 -> request.setKey(keyName(0)).setRangeEnd(ByteString.copyFromUtf8("key5"));
      case 6 -> request.setKey(ByteString.copyFromUtf8("key")).setRangeEnd(prefixEnd("key"));
      default -> request.setKey(zeroByte()).setRangeEnd(zeroByte());
    }
    switch (random.nextInt(4)) {
      case 0 -> request.setStartRevision(0);
      case 1 -> request.setStartRevision(latestRevision + random.nextInt(MAX_REVISIONS_AHEAD));
      default ->
          request.setStartRevision(
              Math.max(1, latestRevision - random.nextInt(MAX_REVISIONS_BEHIND)));
    }
    if (random.nextInt(6) == 0) {
      request.addFilters(
          random.nextBoolean()
              ? WatchCreateRequest.FilterType.NODELETE
              : WatchCreateRequest.FilterType.NOPUT);
    }
    return request.build();
  }

  private static ByteString keyName(int key) {
    return ByteString.copyFromUtf8("key" + key);
  }

  private static ByteString prefixEnd(String prefix) {
    int last = prefix.length() - 1;
    return ByteString.copyFromUtf8(prefix.substring(0, last) + (char) (prefix.charAt(last) + 1));
  }

  private static ByteString zeroByte() {
    return ByteString.copyFrom(new byte[] {0});
  }

  /** Stops them and gives what came on their streams. */
  public List<WatchRecording> stop() {
    workers.stop();
    return List.copyOf(watchRecordings);
  }

  @Override
  public void close() {
    workers.close();
  }
}
