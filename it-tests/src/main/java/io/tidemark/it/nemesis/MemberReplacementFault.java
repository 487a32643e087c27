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
  private static final Duration LIMIT = Duration.ofSeconds(30);

  private final ProcessCluster cluster;
  private final int victim;
  private long oldId;
  private long newId;
  private int exit = -1;

  MemberReplacementFault(ProcessCluster cluster, int victim) {
    this.cluster = cluster;
    this.victim = victim;
  }

  @Override
  public void inflict() {
    MemberProcess process = cluster.member(victim);
    URI url = process.spec().peerUrl();
    oldId = Await.value("the member list", LIMIT, () -> idsWith(url)).get(0);
    // A change is rejected during another one or an election, and may take effect although its
    // request timed out. So each is repeated until the member list shows it.
    Await.until(
        "the removal of a member",
        LIMIT,
        () -> survivor().memberRemove(oldId).answered() || List.of().equals(idsWith(url)));
    exit = process.awaitExit(TimeoutScale.stretch(LIMIT));
    cluster.eraseData(victim);
    newId =
        Await.value(
            "the addition of a member",
            LIMIT,
            () -> {
              var unused = survivor().memberAdd(url, false);
              List<Long> ids = idsWith(url);
              return ids == null || ids.isEmpty() ? null : ids.get(0);
            });
  }

  /** The IDs of the members with this peer URL; null if the request fails. */
  private @Nullable List<Long> idsWith(URI peerUrl) {
    var list = survivor().memberList();
    if (!list.answered()) {
      return null;
    }
    return list.answer().getMembersList().stream()
        .filter(member -> member.getPeerURLsList().contains(peerUrl.toString()))
        .map(Member::getID)
        .toList();
  }

  private MemberClient survivor() {
    return cluster.client(cluster.otherThan(victim));
  }

  @Override
  public Set<Integer> victims() {
    return Set.of(victim);
  }

  @Override
  public boolean unseats() {
    return true;
  }

  @Override
  public String proof() {
    return exit == 0 && newId != oldId
        ? String.format("member %x ended with 0, %x in its place", oldId, newId)
        : "";
  }

  @Override
  public void heal() {
    String all =
        java.util.stream.IntStream.range(0, cluster.size())
            .mapToObj(cluster::member)
            .map(member -> member.spec().name() + "=" + member.spec().peerUrl())
            .collect(Collectors.joining(","));
    cluster.join(victim, all);
  }
}
