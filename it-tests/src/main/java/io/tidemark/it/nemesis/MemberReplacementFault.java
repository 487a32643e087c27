package io.tidemark.it.nemesis;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.it.client.MemberClient;
import io.tidemark.it.harness.ProcessCluster;
import io.tidemark.it.process.Await;
import io.tidemark.it.process.MemberProcess;
import io.tidemark.it.process.TimeoutScale;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A member is removed from the cluster and ends by itself; its files are deleted, and a new one is
 * added in its place.
 */
final class MemberReplacementFault implements Fault {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final ProcessCluster cluster;
  private final int target;
  private long oldId;
  private long newId;
  private int exitCode = -1;

  MemberReplacementFault(ProcessCluster cluster, int target) {
    this.cluster = cluster;
    this.target = target;
  }

  @Override
  public void inject() {
    MemberProcess process = cluster.member(target);
    URI url = process.spec().peerUrl();
    oldId = Await.value("the member list", TIMEOUT, () -> memberIdsWithPeerUrl(url)).get(0);
    // A change is rejected during another one or an election, and may take effect although its
    // request timed out. So each is repeated until the member list shows it.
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

  /** The IDs of the members with this peer URL; null if the request fails. */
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
  public Set<Integer> targets() {
    return Set.of(target);
  }

  @Override
  public boolean forcesElection() {
    return true;
  }

  @Override
  public String evidence() {
    return exitCode == 0 && newId != oldId
        ? String.format("member %x ended with 0, %x in its place", oldId, newId)
        : "";
  }

  @Override
  public void heal() {
    String initialCluster =
        java.util.stream.IntStream.range(0, cluster.size())
            .mapToObj(cluster::member)
            .map(member -> member.spec().name() + "=" + member.spec().peerUrl())
            .collect(Collectors.joining(","));
    cluster.join(target, initialCluster);
  }
}
