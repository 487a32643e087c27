package io.tidemark.tools.chaos.load;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.Workload;
import io.tidemark.tools.harness.ReplicaStates;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/**
 * Clients that repeatedly open a watch stream to a random member, record it for a while, and close
 * it. Each stream has one to three watches on a key, a range or all keys, starting at the current,
 * a past or a future revision. Before closing a stream, the client waits for its watches to reach
 * the member's revision, which exposes a stalled watch.
 */
public final class WatchWorkload extends Workload<WatchRecording> {
  private static final int MAX_REVISIONS_BEHIND = 600;
  private static final int MAX_REVISIONS_AHEAD = 200;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /**
   * How long to wait for a stream's watches to reach the member's revision. Longer than any fault
   * that stalls a member without closing its streams.
   */
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(30);

  /**
   * Starts the clients.
   *
   * @param keys the number of keys, named {@code key0}, {@code key1} and so on
   * @param latestRevision supplies the approximate current revision
   */
  public WatchWorkload(
      List<MemberClient> members, int clients, int keys, LongSupplier latestRevision, long seed) {
    start(
        "it-watcher-",
        clients,
        seed,
        (worker, random) ->
            watchOnce(members, random.nextInt(members.size()), keys, latestRevision, random));
  }

  /** Adds a stream to each member that has a watch on every key, and that stays open. */
  public void watchEveryKey(List<MemberClient> members, int keys) {
    List<WatchCreateRequest> requests =
        IntStream.range(0, keys)
            .mapToObj(key ->
                WatchCreateRequest.newBuilder().setWatchId(key + 1L).setKey(keyName(key)).build())
            .toList();
    start(
        "it-key-watcher-",
        members.size(),
        0,
        (member, random) -> watch(member, members.get(member), requests, Duration.ofDays(1)));
  }

  private void watchOnce(
      List<MemberClient> members, int member, int keys, LongSupplier latestRevision, Random random)
      throws InterruptedException {
    List<WatchCreateRequest> requests = new ArrayList<>();
    for (int id = 1; id <= 1 + random.nextInt(3); id++) {
      requests.add(request(id, keys, latestRevision.getAsLong(), random));
    }
    watch(member, members.get(member), requests, Duration.ofMillis(300 + random.nextInt(6_000)));
  }

  private void watch(
      int member, MemberClient client, List<WatchCreateRequest> requests, Duration lifetime)
      throws InterruptedException {
    client.resetConnectBackoff();
    try (RecordingWatchStream stream =
        RecordingWatchStream.open(
            member, WatchRecording.Purpose.CLIENT, client.channel(), requests)) {
      Duration half = lifetime.dividedBy(2);
      listen(stream, half);
      stream.requestProgress();
      listen(stream, half);
      stream.awaitCaughtUp(ReplicaStates.localRevision(client), CATCH_UP_TIMEOUT);
      records.add(stream.recording());
    }
    sleep(Duration.ofMillis(100));
  }

  /** Waits for the given time, or until the stream terminates or the workload is stopped. */
  private void listen(RecordingWatchStream stream, Duration time) throws InterruptedException {
    long deadline = System.nanoTime() + time.toNanos();
    while (!stream.hasEnded() && !isStopped() && System.nanoTime() - deadline < 0) {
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
      case 6 ->
          request
              .setKey(ByteString.copyFromUtf8("key"))
              .setRangeEnd(ByteString.copyFromUtf8("kez"));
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

  private static ByteString zeroByte() {
    return ByteString.copyFrom(new byte[] {0});
  }
}
