package io.tidemark.it.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseLeasesRequest;
import io.tidemark.api.etcdserverpb.LeaseStatus;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/**
 * The client-visible state of a store: all key-value pairs at sampled revisions, every event since
 * the compact revision, and all leases with their attached keys.
 *
 * @param revision the store's current revision
 */
record VisibleContents(
    long compactRevision,
    long revision,
    List<List<KeyValue>> kvs,
    List<Event> events,
    List<String> leases) {
  private static final ByteString ZERO_KEY = ByteString.copyFrom(new byte[] {0});
  private static final int SAMPLED_REVISIONS = 7;

  /**
   * Writes a history of puts, transactions, deletes and leases with a compaction in the middle, and
   * returns the resulting state.
   */
  static VisibleContents populate(MemberClient client, int commands, long seed) {
    Random random = new Random(seed);
    grant(client, 600);
    grant(client, -7);
    for (int i = 0; i < commands; i++) {
      writeRandom(client, random);
    }
    long compactRevision = revision(client) - commands / 4;
    client.compact(compactRevision).orThrow();
    for (int i = 0; i < commands / 2; i++) {
      writeRandom(client, random);
    }
    client.put(put("leased/a", "1", 600)).orThrow();
    client.put(put("leased/b", "1", -7)).orThrow();
    client.put(put("leased/b", "2", 600)).orThrow();
    client.put("large", "v".repeat(300_000)).orThrow();
    client.put("large", "w".repeat(5_000)).orThrow();
    return read(client, compactRevision);
  }

  /** Reads the current state from a member. */
  static VisibleContents read(MemberClient client, long compactRevision) {
    long revision = revision(client);
    List<List<KeyValue>> kvs = new ArrayList<>();
    for (int i = 0; i <= SAMPLED_REVISIONS; i++) {
      kvs.add(kvs(client, compactRevision + (revision - compactRevision) * i / SAMPLED_REVISIONS));
    }
    return new VisibleContents(
        compactRevision, revision, kvs, events(client, compactRevision, revision), leases(client));
  }

  /** Asserts equality component by component, so that a failure names the part that differs. */
  void assertSameAs(VisibleContents other) {
    assertEquals(compactRevision, other.compactRevision);
    assertEquals(revision, other.revision);
    for (int i = 0; i < kvs.size(); i++) {
      assertEquals(kvs.get(i), other.kvs.get(i), "key-value pairs at sampled revision #" + i);
    }
    assertEquals(events, other.events);
    assertEquals(leases, other.leases);
  }

  static long revision(MemberClient client) {
    return client.get("health").orThrow().getHeader().getRevision();
  }

  private static void writeRandom(MemberClient client, Random random) {
    int first = random.nextInt(40);
    switch (random.nextInt(6)) {
      case 0 -> client.delete("key" + first).orThrow();
      case 1 -> {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = 0; i < 3; i++) {
          txn.addSuccess(RequestOp.newBuilder().setRequestPut(put("txn" + (first + i), "t", 0)));
        }
        txn.addSuccess(
            RequestOp.newBuilder()
                .setRequestDeleteRange(
                    DeleteRangeRequest.newBuilder().setKey(utf8("key")).setRangeEnd(utf8("key2"))));
        client.txn(txn.build()).orThrow();
      }
      default -> client.put("key" + first, "v".repeat(random.nextInt(200))).orThrow();
    }
  }

  static PutRequest put(String key, String value, long lease) {
    return PutRequest.newBuilder().setKey(utf8(key)).setValue(utf8(value)).setLease(lease).build();
  }

  private static List<KeyValue> kvs(MemberClient client, long revision) {
    return client
        .range(
            RangeRequest.newBuilder()
                .setKey(ZERO_KEY)
                .setRangeEnd(ZERO_KEY)
                .setRevision(revision)
                .build())
        .orThrow()
        .getKvsList();
  }

  private static List<Event> events(MemberClient client, long from, long until) {
    try (WatchProbe probe = client.watch()) {
      probe.create(
          WatchCreateRequest.newBuilder()
              .setKey(ZERO_KEY)
              .setRangeEnd(ZERO_KEY)
              .setStartRevision(from)
              .build());
      probe.awaitRevision(0, until);
      return probe.events(0);
    }
  }

  private static void grant(MemberClient client, long id) {
    stub(client).leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(3_000).build());
  }

  static List<String> leases(MemberClient client) {
    return stub(client)
        .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
        .getLeasesList()
        .stream()
        .map(LeaseStatus::getID)
        .sorted()
        .map(id -> lease(client, id))
        .toList();
  }

  private static String lease(MemberClient client, long id) {
    LeaseTimeToLiveResponse found =
        stub(client)
            .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build());
    return id
        + ": "
        + found.getGrantedTTL()
        + " s, "
        + found.getKeysList().stream().map(ByteString::toStringUtf8).sorted().toList();
  }

  private static LeaseGrpc.LeaseBlockingStub stub(MemberClient client) {
    return LeaseGrpc.newBlockingStub(client.channel()).withDeadlineAfter(15, TimeUnit.SECONDS);
  }

  private static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
