package io.tidemark.tools.harness;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.HashKVResponse;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.process.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Compares the replicas of a cluster by their key-value pairs, full event history and {@code
 * HashKV} result. The methods block, and the cluster should be idle.
 */
public final class ReplicaStates {
  private static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[] {0});
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(30);

  private ReplicaStates() {}

  /** The local state of one member at one revision. */
  public record State(long revision, List<KeyValue> kvs, List<Event> events, String hash) {}

  /**
   * Asserts that all members have the same state, and returns that state.
   *
   * @throws AssertionError if the members differ
   */
  public static State assertConsistent(ProcessCluster cluster) {
    long revision = cluster.client(0).get("health").orThrow().getHeader().getRevision();
    List<State> states = new ArrayList<>();
    for (MemberClient client : cluster.clients()) {
      states.add(state(client, revision));
    }
    State first = states.get(0);
    for (int i = 1; i < states.size(); i++) {
      assertEqual("pairs", i, first.kvs(), states.get(i).kvs());
      assertEqual("events", i, first.events(), states.get(i).events());
      assertEqual("hash", i, first.hash(), states.get(i).hash());
    }
    return first;
  }

  /** Waits until a member has applied {@code revision} and returns its state at that revision. */
  public static State state(MemberClient client, long revision) {
    Await.until(
        "revision " + revision + " on a member",
        CATCH_UP_TIMEOUT,
        () -> localRevision(client) >= revision);
    RangeResponse kvs = client.range(rangeAll(revision)).orThrow();
    return new State(revision, kvs.getKvsList(), history(client, revision), hash(client, revision));
  }

  /** Returns the current revision of a member's local store, or 0 if the request fails. */
  public static long localRevision(MemberClient client) {
    CallResult<RangeResponse> result = client.getSerializable("health");
    return result.isSuccess() ? result.orThrow().getHeader().getRevision() : 0;
  }

  /** Returns whether a serializable read at {@code revision} succeeds on the member. */
  public static boolean isReadableLocally(MemberClient client, long revision) {
    return client.range(rangeAll(revision)).isSuccess();
  }

  /**
   * Returns a member's event history through at least revision {@code until}, read with a watch.
   * The store must not have been compacted.
   */
  public static List<Event> history(MemberClient client, long until) {
    try (WatchProbe probe = client.watch()) {
      if (until < 2) {
        return List.of();
      }
      probe.create(watchAllFrom(1));
      probe.awaitRevision(0, until);
      return probe.events(0);
    }
  }

  /** Returns a request to watch all keys with {@code prev_kv}. */
  public static WatchCreateRequest watchAllFrom(long revision) {
    return WatchCreateRequest.newBuilder()
        .setKey(ALL_KEYS)
        .setRangeEnd(ALL_KEYS)
        .setStartRevision(revision)
        .setPrevKv(true)
        .build();
  }

  private static RangeRequest rangeAll(long revision) {
    return RangeRequest.newBuilder()
        .setKey(ALL_KEYS)
        .setRangeEnd(ALL_KEYS)
        .setRevision(revision)
        .setSerializable(true)
        .build();
  }

  /**
   * Returns the member's KV hash, or the error text if {@code HashKV} fails, so that a failure on
   * only some members shows up as a mismatch.
   */
  private static String hash(MemberClient client, long revision) {
    CallResult<HashKVResponse> result = client.hashKv(revision);
    return result.isSuccess()
        ? Integer.toUnsignedString(result.orThrow().getHash())
        : result.describe();
  }

  private static void assertEqual(String description, int member, Object expected, Object actual) {
    if (!expected.equals(actual)) {
      throw new AssertionError(
          description
              + " of member "
              + member
              + " differ\nm0: "
              + expected
              + "\nm"
              + member
              + ": "
              + actual);
    }
  }
}
