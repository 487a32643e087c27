package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Asserts that every member has all the writes acknowledged to {@link UniqueKeyWriters}. Reads are
 * paginated because the stores can be too large for one response.
 */
final class DurabilityAssertions {
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(120);

  /** A hash reads the whole store, which can have more than 10 GB. */
  private static final Duration HASH_TIMEOUT = Duration.ofMinutes(5);

  /** The maximum total size of the values in one range response. */
  private static final int PAGE_BYTES = 8 << 20;

  private DurabilityAssertions() {}

  /**
   * Asserts that all members have the same KV hash and key-value pairs, including every
   * acknowledged put.
   */
  static void assertAllMembersContain(
      ProcessCluster cluster, List<UniqueKeyWriters.AcknowledgedPut> acknowledged, int valueBytes) {
    long revision = cluster.client(0).get("health").orThrow().getHeader().getRevision();
    List<Integer> hashes = new ArrayList<>();
    List<Map<String, KeyValue>> contents = new ArrayList<>();
    for (MemberClient member : cluster.clients()) {
      Await.until(
          "revision " + revision + " on a member",
          CATCH_UP_TIMEOUT,
          () -> ReplicaStates.localRevision(member) >= revision);
      hashes.add(member.withTimeout(HASH_TIMEOUT).hashKv(revision).orThrow().getHash());
      contents.add(readWithoutValues(member, revision, valueBytes));
    }
    assertEquals(Collections.nCopies(hashes.size(), hashes.get(0)), hashes);
    for (int member = 1; member < contents.size(); member++) {
      int other = member;
      assertTrue(contents.get(0).equals(contents.get(other)), () -> "m0 and m" + other + " differ");
    }
    for (UniqueKeyWriters.AcknowledgedPut put : acknowledged) {
      KeyValue expected =
          KeyValue.newBuilder()
              .setKey(ByteString.copyFromUtf8(put.key()))
              .setCreateRevision(put.revision())
              .setModRevision(put.revision())
              .setVersion(1)
              .build();
      assertEquals(expected, contents.get(0).get(put.key()));
    }
  }

  /**
   * Returns all key-value pairs of a member. Each value is verified and then dropped to save
   * memory.
   */
  private static Map<String, KeyValue> readWithoutValues(
      MemberClient member, long revision, int valueBytes) {
    Map<String, KeyValue> all = new HashMap<>();
    ByteString from = ByteString.copyFrom(new byte[] {0});
    while (true) {
      List<KeyValue> page =
          member
              .range(
                  RangeRequest.newBuilder()
                      .setKey(from)
                      .setRangeEnd(ByteString.copyFrom(new byte[] {0}))
                      .setRevision(revision)
                      .setLimit(Math.min(5_000, PAGE_BYTES / valueBytes))
                      .setSerializable(true)
                      .build())
              .orThrow()
              .getKvsList();
      if (page.isEmpty()) {
        return all;
      }
      for (KeyValue keyValue : page) {
        String key = keyValue.getKey().toStringUtf8();
        assertTrue(keyValue.getValue().equals(UniqueKeyWriters.value(key, valueBytes)), key);
        assertEquals(1, keyValue.getVersion(), key);
        all.put(key, keyValue.toBuilder().clearValue().build());
        from = keyValue.getKey().concat(ByteString.copyFrom(new byte[] {0}));
      }
    }
  }
}
