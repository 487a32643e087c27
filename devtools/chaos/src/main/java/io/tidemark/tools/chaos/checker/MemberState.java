package io.tidemark.tools.chaos.checker;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.MemberListResponse;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.Await;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * The state of one member at the end of a run.
 *
 * @param revision the revision at which the state was read
 * @param compactRevision the member's compact revision
 * @param hash the {@code HashKV} result at {@code revision}
 * @param memberList the member's view of the cluster membership, one line per member
 * @param kvs all key-value pairs
 */
public record MemberState(
    int member,
    long revision,
    long compactRevision,
    String hash,
    String memberList,
    List<KeyValue> kvs) {
  private static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[] {0});
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(30);

  public MemberState {
    kvs = List.copyOf(kvs);
  }

  /** Waits until a member of an idle cluster has applied {@code revision}, then reads its state. */
  public static MemberState of(int member, MemberClient client, long revision) {
    Await.until(
        "revision " + revision + " on member " + member,
        CATCH_UP_TIMEOUT,
        () -> ReplicaStates.localRevision(client) >= revision);
    var kvs =
        client.range(
            RangeRequest.newBuilder()
                .setKey(ALL_KEYS)
                .setRangeEnd(ALL_KEYS)
                .setRevision(revision)
                .setSerializable(true)
                .build());
    var hash = client.hashKv(revision).orThrow();
    return new MemberState(
        member,
        revision,
        hash.getCompactRevision(),
        Integer.toUnsignedString(hash.getHash()),
        memberList(client.memberList().orThrow()),
        kvs.orThrow().getKvsList());
  }

  private static String memberList(MemberListResponse list) {
    return list.getMembersList().stream()
        .map(member ->
            String.format(
                Locale.ROOT,
                "%x %s %s%s",
                member.getID(),
                member.getName(),
                member.getPeerURLsList(),
                member.getIsLearner() ? " learner" : ""))
        .sorted()
        .collect(Collectors.joining("\n"));
  }
}
