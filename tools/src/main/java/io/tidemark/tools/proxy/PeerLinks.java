package io.tidemark.tools.proxy;

import io.tidemark.tools.process.PortAllocator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The simulated network between members, with one proxy for each ordered pair. Members are
 * identified by their cluster index. Changes apply to both existing and new connections.
 *
 * <p>Thread-safe.
 */
public final class PeerLinks implements AutoCloseable {
  private record Pair(int dialer, int listener) {}

  private final List<Integer> peerPorts;
  private final Map<Pair, LinkProxy> proxies = new LinkedHashMap<>();

  public PeerLinks(List<Integer> peerPorts) {
    this.peerPorts = List.copyOf(peerPorts);
    for (int dialer = 0; dialer < peerPorts.size(); dialer++) {
      for (int listener = 0; listener < peerPorts.size(); listener++) {
        if (dialer != listener) {
          String name = dialer + "-" + listener;
          proxies.put(
              new Pair(dialer, listener),
              new LinkProxy(name, PortAllocator.allocate(), peerPorts.get(listener)));
        }
      }
    }
  }

  /**
   * Returns the value of the system property {@code tidemark.peer.routes} that routes a member's
   * peer connections through its proxies.
   */
  public String routesOf(int dialer) {
    List<String> routes = new ArrayList<>();
    proxies.forEach(
        (pair, proxy) -> {
          if (pair.dialer() == dialer) {
            int port = peerPorts.get(pair.listener());
            routes.add("127.0.0.1:" + port + "=127.0.0.1:" + proxy.port());
          }
        });
    return String.join(",", routes);
  }

  /**
   * Blocks all traffic from {@code from} to {@code to}, leaving the reverse direction unchanged.
   */
  public void partitionOneWay(int from, int to) {
    configureOneWay(from, to, shaper -> shaper.setOpen(false));
  }

  /** Blocks all traffic between two members. */
  public void partition(int one, int other) {
    partitionOneWay(one, other);
    partitionOneWay(other, one);
  }

  /** Partitions a member from all others in both directions. */
  public void isolate(int member) {
    forEachOther(member, other -> partition(member, other));
  }

  /** Blocks all traffic that a member sends; it still receives. */
  public void dropOutgoing(int member) {
    forEachOther(member, other -> partitionOneWay(member, other));
  }

  /** Blocks all traffic to a member; it can still send. */
  public void dropIncoming(int member) {
    forEachOther(member, other -> partitionOneWay(other, member));
  }

  /**
   * Blackholes the connections that {@code dialer} opens to {@code listener}. Connections opened in
   * the other direction still work.
   */
  public void blockConnections(int dialer, int listener) {
    link(dialer, listener).forward().setOpen(false);
    link(dialer, listener).backward().setOpen(false);
  }

  /** Blackholes connections to the member's peer port, like a firewall DROP rule. */
  public void blockInbound(int member) {
    forEachOther(member, other -> blockConnections(other, member));
  }

  /** Blackholes the member's connections to other peer ports, like a firewall DROP rule. */
  public void blockOutbound(int member) {
    forEachOther(member, other -> blockConnections(member, other));
  }

  /** Adds latency to traffic from {@code from} to {@code to}. */
  public void delay(int from, int to, Duration delay) {
    configureOneWay(from, to, shaper -> shaper.setDelay(delay));
  }

  /**
   * Simulates packet loss between two members in both directions. TCP exposes loss only as latency,
   * so each chunk is delayed by {@code retransmitDelay} with the given probability.
   */
  public void injectLoss(
      int one, int other, double probability, Duration retransmitDelay, long seed) {
    configureOneWay(one, other, shaper -> shaper.setLoss(probability, retransmitDelay, seed));
    configureOneWay(other, one, shaper -> shaper.setLoss(probability, retransmitDelay, seed + 1));
  }

  /** Returns the number of chunks blocked, delayed or retransmitted so far on all links. */
  public long affectedChunks() {
    return proxies.values().stream()
        .mapToLong(proxy -> proxy.forward().affectedChunks() + proxy.backward().affectedChunks())
        .sum();
  }

  /** Removes all partitions, delays and packet loss. */
  public void heal() {
    proxies.values().forEach(LinkProxy::heal);
  }

  /** Closes all connections between members, which may then reconnect. */
  public void resetConnections() {
    proxies.values().forEach(LinkProxy::resetConnections);
  }

  @Override
  public void close() {
    proxies.values().forEach(LinkProxy::close);
  }

  private void configureOneWay(int from, int to, Consumer<TrafficShaper> change) {
    change.accept(link(from, to).forward());
    change.accept(link(to, from).backward());
  }

  private void forEachOther(int member, Consumer<Integer> action) {
    for (int other = 0; other < peerPorts.size(); other++) {
      if (other != member) {
        action.accept(other);
      }
    }
  }

  private LinkProxy link(int dialer, int listener) {
    LinkProxy proxy = proxies.get(new Pair(dialer, listener));
    if (proxy == null) {
      throw new IllegalArgumentException("no link from " + dialer + " to " + listener);
    }
    return proxy;
  }
}
