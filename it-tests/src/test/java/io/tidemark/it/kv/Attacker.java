package io.tidemark.it.kv;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.tidemark.it.kv.Attack.READ_ALL;
import static io.tidemark.it.kv.Attack.READ_NOTHING;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.it.kv.Attack.Progress;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * The rows of {@link FairnessIT}. Without a login, an attacker sends the same requests without a
 * token. The rows that write much come last, so that the others see the same history in every run.
 */
enum Attacker {
  /** Watches that replay the history of all keys, and then start again. */
  CATCH_UP,
  /** Sorted ranges that read all keys and return one. */
  SCANS,
  /** More watch streams than the member has memory for, none of which sends a request. */
  IDLE_STREAMS,
  /** Gets of a large value whose responses are never read. */
  UNREAD_RESPONSES,
  /** Logins with the attacker's own password, or else guesses of the victim's. */
  LOGINS,
  /** Watches that are never read, on a key that receives large values. */
  UNREAD_WATCHES,
  /** Small transactions that make the apply thread of every member scan all keys. */
  COSTLY_WRITES,
  /** More bytes of puts than the proposal queue holds. */
  LARGE_WRITES;

  static final String USER = "attacker";
  static final int CONNECTIONS = 20;
  private static final int KEYS = 20_000;
  private static final int VALUE_BYTES = 100;
  private static final int HISTORY_BYTES = KEYS * VALUE_BYTES;
  private static final String LARGE_KEY = "attacker/large";
  private static final int LARGE_BYTES = 1_000_000;

  /** Writes the keys that the attackers read. */
  static void writeKeys(MemberClient client) {
    writeScannedKeys(client, KEYS);
    client.put(put(LARGE_KEY, LARGE_BYTES)).orThrow();
  }

  /** Writes the keys of {@link #scan}, in concurrent transactions of 125. */
  static void writeScannedKeys(MemberClient client, int keys) {
    CompletableFuture<?>[] writers = new CompletableFuture<?>[16];
    for (int i = 0; i < writers.length; i++) {
      int writer = i;
      Runnable write =
          () -> {
            for (int first = writer * 125; first < keys; first += writers.length * 125) {
              TxnRequest.Builder txn = TxnRequest.newBuilder();
              for (int key = first; key < first + 125; key++) {
                txn.addSuccessBuilder().setRequestPut(put("attacker/keys/" + key, VALUE_BYTES));
              }
              client.txn(txn.build()).orThrow();
            }
          };
      writers[i] = CompletableFuture.runAsync(write, task -> new Thread(task).start());
    }
    CompletableFuture.allOf(writers).join();
  }

  void start(Attack attack) {
    switch (this) {
      case CATCH_UP ->
          // Without a login, the only response is the cancellation of the watch.
          attack.keepOpen(
              40,
              WatchGrpc.getWatchMethod(),
              watch("attacker/keys/", "attacker/keys0", 1),
              attack.loggedIn ? HISTORY_BYTES : 1);
      case SCANS -> attack.keepOpen(100, KVGrpc.getRangeMethod(), scan(), READ_ALL);
      case IDLE_STREAMS -> attack.keepOpen(6000, WatchGrpc.getWatchMethod(), null, READ_ALL);
      case UNREAD_RESPONSES ->
          attack.keepOpen(400, KVGrpc.getRangeMethod(), get(LARGE_KEY), READ_NOTHING);
      case LOGINS -> {
        AuthenticateRequest.Builder login =
            AuthenticateRequest.newBuilder()
                .setName(attack.loggedIn ? USER : Victim.USER)
                .setPassword(USER);
        attack.keepOpen(40, AuthGrpc.getAuthenticateMethod(), login.build(), READ_ALL);
      }
      case UNREAD_WATCHES -> {
        attack.keepOpen(200, WatchGrpc.getWatchMethod(), watch(LARGE_KEY, "", 0), READ_NOTHING);
        attack.repeat(KVGrpc.getPutMethod(), put(LARGE_KEY, LARGE_BYTES), 250);
      }
      case COSTLY_WRITES -> {
        TxnRequest.Builder txn =
            TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestPut(put("attacker/costly", 1)))
                .addSuccess(RequestOp.newBuilder().setRequestRange(scan()));
        attack.keepOpen(100, KVGrpc.getTxnMethod(), txn.build(), READ_ALL);
      }
      case LARGE_WRITES ->
          attack.keepOpen(250, KVGrpc.getPutMethod(), put("attacker/flood", 128 << 10), READ_ALL);
    }
  }

  /** Returns whether two observations of an attack show that it still loads the member. */
  boolean isActive(boolean loggedIn, Progress before, Progress now) {
    long ended = now.completed() + now.failed() - before.completed() - before.failed();
    if (this == IDLE_STREAMS) {
      return now.open() >= CONNECTIONS || ended > 0;
    }
    if (!loggedIn) {
      return ended > 0;
    }
    // Each message is larger than a window, so a stream that has begun to receive one stalls.
    boolean stalled = now.open() >= CONNECTIONS && now.receivedBytes() >= 4 * Attack.WINDOW_BYTES;
    return switch (this) {
      case CATCH_UP -> now.receivedBytes() - before.receivedBytes() >= HISTORY_BYTES;
      case UNREAD_RESPONSES -> stalled;
      // The puts must also have made victims of the watchers of the stalled streams.
      case UNREAD_WATCHES -> stalled && now.completed() + now.failed() >= 12;
      default -> ended >= 2 && now.completed() > 0;
    };
  }

  /** Returns a put of a value that cannot be compressed. */
  static PutRequest put(String key, int valueBytes) {
    byte[] value = new byte[valueBytes];
    new Random(key.hashCode()).nextBytes(value);
    return PutRequest.newBuilder()
        .setKey(copyFromUtf8(key))
        .setValue(ByteString.copyFrom(value))
        .build();
  }

  static RangeRequest get(String key) {
    return RangeRequest.newBuilder().setKey(copyFromUtf8(key)).build();
  }

  static RangeRequest scan() {
    return get("attacker/keys/").toBuilder()
        .setRangeEnd(copyFromUtf8("attacker/keys0"))
        .setSortTarget(RangeRequest.SortTarget.MOD)
        .setSortOrder(RangeRequest.SortOrder.DESCEND)
        .setLimit(1)
        .build();
  }

  private static WatchRequest watch(String key, String rangeEnd, long startRevision) {
    return WatchRequest.newBuilder()
        .setCreateRequest(WatchProbe.request(key, rangeEnd, startRevision))
        .build();
  }
}
