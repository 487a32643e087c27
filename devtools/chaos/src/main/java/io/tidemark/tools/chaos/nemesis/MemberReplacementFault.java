package io.tidemark.tools.chaos.nemesis;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.TimeoutScale;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Replaces a member: removes it from the cluster, waits for its process to exit, deletes its data,
 * and adds a new member with the same peer URL.
 */
final class MemberReplacementFault extends MemberFault {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private long oldId;
  private long newId;
  private int exitCode = -1;

  MemberReplacementFault(ProcessCluster cluster, int target) {
    super(cluster, target, /* forcesElection= */ true);
  }

  @Override
  public void inject() {
    MemberProcess process = cluster.member(target);
    URI url = process.spec().peerUrl();
    oldId = Await.value("the member list", TIMEOUT, () -> memberIdsWithPeerUrl(url)).get(0);
    // A membership change is rejected during an election or another change, and may take effect
    // even if its request times out. Retry each one until the member list reflects it.
    Await.until(
        "the removal of a member",
        TIMEOUT,
        () ->
            otherMemberClient().memberRemove(oldId).isSuccess()
                || List.of().equals(memberIdsWithPeerUrl(url)));
    exitCode = process.awaitExit(TimeoutScale.scale(TIMEOUT));
    cluster.eraseData(target);
    newId =
        Await.value(
            "the addition of a member",
            TIMEOUT,
            () -> {
              var unused = otherMemberClient().memberAdd(url, false);
              List<Long> ids = memberIdsWithPeerUrl(url);
              return ids == null || ids.isEmpty() ? null : ids.get(0);
            });
  }

  /** Returns the IDs of the members with this peer URL, or null if the request fails. */
  private @Nullable List<Long> memberIdsWithPeerUrl(URI peerUrl) {
    var list = otherMemberClient().memberList();
    if (!list.isSuccess()) {
      return null;
    }
    return list.orThrow().getMembersList().stream()
        .filter(member -> member.getPeerURLsList().contains(peerUrl.toString()))
        .map(Member::getID)
        .toList();
  }

  private MemberClient otherMemberClient() {
    return cluster.client(cluster.otherThan(target));
  }

  @Override
  public String evidence() {
    return exitCode == 0 && newId != oldId
        ? String.format("member %x exited with code 0 and was replaced by %x", oldId, newId)
        : "";
  }

  @Override
  public void heal() {
    String initialCluster =
        cluster.all().stream()
            .map(cluster::member)
            .map(member -> member.spec().name() + "=" + member.spec().peerUrl())
            .collect(Collectors.joining(","));
    cluster.join(target, initialCluster);
  }
}
