package io.tidemark.it.kv;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.process.TimeoutScale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Clients that create, update and delete objects with optimistic concurrency control. Each
 * transaction compares the mod revision, and reads the object on a mismatch. Each client has its
 * own thread.
 */
final class CompareAndSwapWriters implements AutoCloseable {
  /**
   * An acknowledged change: the revision that it created, and the mod revision that it compared
   * against.
   */
  record Change(long revision, ByteString key, long expectedModRevision) {}

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);
  private static final int OBJECT_BYTES = 200;

  private final List<CompletableFuture<List<Change>>> clients = new ArrayList<>();
  private final String prefix;
  private final int objects;
  private volatile boolean stopped;

  private CompareAndSwapWriters(String prefix, int objects) {
    this.prefix = prefix;
    this.objects = objects;
  }

  /** Starts a client on each member. */
  static CompareAndSwapWriters start(String prefix, int objects, List<MemberClient> members) {
    CompareAndSwapWriters writers = new CompareAndSwapWriters(prefix, objects);
    for (int i = 0; i < members.size(); i++) {
      int client = i;
      CompletableFuture<List<Change>> changes = new CompletableFuture<>();
      Thread thread =
          new Thread(
              () ->
                  changes.completeAsync(
                      () -> writers.run(client, members.get(client)), Runnable::run),
              "it-guarded-" + i);
      thread.setDaemon(true);
      thread.start();
      writers.clients.add(changes);
    }
    return writers;
  }

  static ByteString key(String prefix, int object) {
    return ByteString.copyFromUtf8("%s%05d".formatted(prefix, object));
  }

  /**
   * Returns a transaction that applies {@code change} if the key's mod revision is {@code
   * expectedModRevision} (0 if the key must not exist), and otherwise reads the key.
   */
  static TxnRequest compareAndSwap(ByteString key, long expectedModRevision, RequestOp change) {
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setKey(key)
                .setTarget(Compare.CompareTarget.MOD)
                .setModRevision(expectedModRevision))
        .addSuccess(change)
        .addFailure(RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(key)))
        .build();
  }

  static RequestOp put(ByteString key, byte filler) {
    byte[] value = new byte[OBJECT_BYTES];
    Arrays.fill(value, filler);
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(ByteString.copyFrom(value)))
        .build();
  }

  private static RequestOp delete(ByteString key) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))
        .build();
  }

  private List<Change> run(int client, MemberClient member) {
    Random random = new Random(client);
    Map<ByteString, Long> knownModRevisions = new HashMap<>();
    List<Change> changes = new ArrayList<>();
    while (!stopped) {
      ByteString key = key(prefix, random.nextInt(objects));
      if (!tryChange(member, key, random, knownModRevisions, changes)) {
        tryChange(member, key, random, knownModRevisions, changes);
      }
    }
    return changes;
  }

  /**
   * Attempts one compare-and-swap and returns whether it succeeded. Updates {@code
   * knownModRevisions} in either case.
   */
  private static boolean tryChange(
      MemberClient member,
      ByteString key,
      Random random,
      Map<ByteString, Long> knownModRevisions,
      List<Change> changes) {
    long expected = knownModRevisions.getOrDefault(key, 0L);
    boolean deletes = expected > 0 && random.nextInt(10) == 0;
    RequestOp change = deletes ? delete(key) : put(key, (byte) random.nextInt());
    TxnResponse response = member.txn(compareAndSwap(key, expected, change)).orThrow();
    if (!response.getSucceeded()) {
      var found = response.getResponses(0).getResponseRange().getKvsList();
      knownModRevisions.put(key, found.isEmpty() ? 0 : found.get(0).getModRevision());
      return false;
    }
    long revision = response.getHeader().getRevision();
    changes.add(new Change(revision, key, expected));
    knownModRevisions.put(key, deletes ? 0 : revision);
    return true;
  }

  /** Stops the clients and returns all acknowledged changes. Throws if any request failed. */
  List<Change> stop() {
    stopped = true;
    List<Change> all = new ArrayList<>();
    for (CompletableFuture<List<Change>> client : clients) {
      client.orTimeout(TimeoutScale.scale(STOP_TIMEOUT).toMillis(), TimeUnit.MILLISECONDS);
      all.addAll(client.join());
    }
    return all;
  }

  @Override
  public void close() {
    stopped = true;
  }
}
