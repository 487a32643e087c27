package io.tidemark.tools.chaos.nemesis;

import io.tidemark.testkit.network.RelayNetwork;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.TimeoutScale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/** Injects partitions, latency or packet loss on the peer links. */
final class NetworkFault implements Fault {
  private static final Duration RETRANSMIT_DELAY = Duration.ofMillis(200);

  /**
   * How long to wait for the fault to block or delay some traffic. Connections that a follower
   * opens carry only a health probe every few seconds.
   */
  private static final Duration TRAFFIC_TIMEOUT = TimeoutScale.scale(Duration.ofSeconds(15));

  private final RelayNetwork links;
  private final Set<Integer> targets;
  private final boolean forcesElection;
  private final Consumer<RelayNetwork> change;
  private long affectedBefore;

  private NetworkFault(
      RelayNetwork links,
      Set<Integer> targets,
      boolean forcesElection,
      Consumer<RelayNetwork> change) {
    this.links = links;
    this.targets = Set.copyOf(targets);
    this.forcesElection = forcesElection;
    this.change = change;
  }

  static Fault isolate(ProcessCluster cluster, int target) {
    return new NetworkFault(cluster.links(), Set.of(target), true, links -> links.isolate(target));
  }

  static Fault oneWay(ProcessCluster cluster, int target, Random random) {
    boolean dropOutgoing = random.nextBoolean();
    return new NetworkFault(
        cluster.links(),
        Set.of(target),
        true,
        links -> {
          if (dropOutgoing) {
            links.dropOutgoing(target);
          } else {
            links.dropIncoming(target);
          }
        });
  }

  /**
   * Blackholes connections to the target's peer port. This forces no election, because a leader
   * replicates and receives forwarded requests over connections that it opened.
   */
  static Fault blockInbound(ProcessCluster cluster, int target) {
    return new NetworkFault(
        cluster.links(), Set.of(target), false, links -> links.blockInbound(target));
  }

  static Fault blockOutbound(ProcessCluster cluster, int target) {
    return new NetworkFault(
        cluster.links(), Set.of(target), true, links -> links.blockOutbound(target));
  }

  /** Partitions the other members into two halves that are connected only through the target. */
  static Fault bridge(ProcessCluster cluster, int target, Random random) {
    List<Integer> others = shuffled(cluster.allBut(target), random);
    int half = others.size() / 2;
    return new NetworkFault(
        cluster.links(),
        Set.of(target),
        false,
        links ->
            partitionBetween(links, others.subList(0, half), others.subList(half, others.size())));
  }

  /** Partitions the cluster with the target in the minority. */
  static Fault split(ProcessCluster cluster, int target, Random random) {
    List<Integer> others = shuffled(cluster.allBut(target), random);
    int minorityPeers = (cluster.size() - 1) / 2 - 1;
    List<Integer> minority = new ArrayList<>(others.subList(0, minorityPeers));
    minority.add(target);
    return new NetworkFault(
        cluster.links(),
        Set.copyOf(minority),
        true,
        links -> partitionBetween(links, minority, others.subList(minorityPeers, others.size())));
  }

  static Fault delay(ProcessCluster cluster, int target, Random random) {
    Duration outgoingDelay = Duration.ofMillis(5 + random.nextInt(150));
    Duration incomingDelay = Duration.ofMillis(random.nextInt(150));
    return new NetworkFault(
        cluster.links(),
        Set.of(target),
        false,
        links ->
            cluster
                .allBut(target)
                .forEach(other -> {
                  links.delay(target, other, () -> outgoingDelay);
                  links.delay(other, target, () -> incomingDelay);
                }));
  }

  /**
   * Simulates packet loss on all peer links by delaying random chunks of data, because TCP
   * retransmission turns loss into latency.
   */
  static Fault loss(ProcessCluster cluster, Random random) {
    double probability = 0.02 + random.nextDouble() * 0.15;
    long seed = random.nextLong();
    Set<Integer> all = cluster.all();
    return new NetworkFault(
        cluster.links(),
        all,
        false,
        links -> {
          for (int one : all) {
            for (int other : all) {
              if (one != other) {
                Random losses = new Random(seed + 10L * one + other);
                links.delay(
                    one,
                    other,
                    () -> losses.nextDouble() < probability ? RETRANSMIT_DELAY : Duration.ZERO);
              }
            }
          }
        });
  }

  private static List<Integer> shuffled(Set<Integer> members, Random random) {
    List<Integer> order = new ArrayList<>(members.stream().sorted().toList());
    Collections.shuffle(order, random);
    return order;
  }

  private static void partitionBetween(
      RelayNetwork links, List<Integer> side, List<Integer> others) {
    for (int one : side) {
      for (int other : others) {
        links.cutOneWay(one, other);
        links.cutOneWay(other, one);
      }
    }
  }

  @Override
  public void inject() {
    affectedBefore = links.affectedChunks();
    change.accept(links);
  }

  @Override
  public Set<Integer> targets() {
    return targets;
  }

  @Override
  public boolean forcesElection() {
    return forcesElection;
  }

  @Override
  public String evidence() {
    long deadline = System.nanoTime() + TRAFFIC_TIMEOUT.toNanos();
    while (links.affectedChunks() == affectedBefore && System.nanoTime() - deadline < 0) {
      LockSupport.parkNanos(10_000_000);
    }
    long affected = links.affectedChunks() - affectedBefore;
    return affected == 0 ? "" : affected + " chunks of peer traffic affected";
  }

  @Override
  public void heal() {
    links.heal();
  }
}
