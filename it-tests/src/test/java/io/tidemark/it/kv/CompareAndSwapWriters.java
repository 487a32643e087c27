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
import io.tidemark.tools.client.Workload;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * Clients that create, update and delete objects with optimistic concurrency control. Each
 * transaction compares the mod revision, and reads the object on a mismatch. Each client has its
 * own thread. Every request must succeed.
 */
final class CompareAndSwapWriters extends Workload<CompareAndSwapWriters.Change> {
  /**
   * An acknowledged change: the revision that it created, and the mod revision that it compared
   * against.
   */
  record Change(long revision, ByteString key, long expectedModRevision) {}

  private static final int OBJECT_BYTES = 200;

  private final String prefix;
  private final int objects;

  private CompareAndSwapWriters(String prefix, int objects) {
    this.prefix = prefix;
    this.objects = objects;
  }

  /** Starts a client on each member. */
  static CompareAndSwapWriters start(String prefix, int objects, List<MemberClient> members) {
    CompareAndSwapWriters writers = new CompareAndSwapWriters(prefix, objects);
    writers.start(
        "it-guarded-",
        members.size(),
        0,
        (client, random) -> writers.run(members.get(client), random));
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

  private void run(MemberClient member, Random random) {
    Map<ByteString, Long> knownModRevisions = new HashMap<>();
    while (!isStopped()) {
      ByteString key = key(prefix, random.nextInt(objects));
      if (!tryChange(member, key, random, knownModRevisions)) {
        tryChange(member, key, random, knownModRevisions);
      }
    }
  }

  /**
   * Attempts one compare-and-swap and returns whether it succeeded. Updates {@code
   * knownModRevisions} in either case.
   */
  private boolean tryChange(
      MemberClient member, ByteString key, Random random, Map<ByteString, Long> knownModRevisions) {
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
    records.add(new Change(revision, key, expected));
    knownModRevisions.put(key, deletes ? 0 : revision);
    return true;
  }
}
