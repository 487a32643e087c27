package io.tidemark.it.proxy;

import io.tidemark.it.process.PortAllocator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The network between members: a proxy for every ordered pair. Members are numbered as in their
 * cluster. Switches work on existing and new connections. Any thread.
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

  /** The value of {@code tidemark.peer.routes} for one member. */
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

  /** Nothing that {@code from} sends reaches {@code to}; the other way stays as it is. */
  public void partitionOneWay(int from, int to) {
    configureOneWay(from, to, shaper -> shaper.setOpen(false));
  }

  /** No byte passes between the two. */
  public void partition(int one, int other) {
    partitionOneWay(one, other);
    partitionOneWay(other, one);
  }

  /** Cuts a member off from all others, both ways. */
  public void isolate(int member) {
    forEachOther(member, other -> partition(member, other));
  }

  /** The member hears the others, but they don't hear it. */
  public void dropOutgoing(int member) {
    forEachOther(member, other -> partitionOneWay(member, other));
  }

  /** The others hear the member, but it doesn't hear them. */
  public void dropIncoming(int member) {
    forEachOther(member, other -> partitionOneWay(other, member));
  }

  /** Connections that {@code dialer} opens to {@code listener} carry nothing; the others work. */
  public void blockConnections(int dialer, int listener) {
    link(dialer, listener).forward().setOpen(false);
    link(dialer, listener).backward().setOpen(false);
  }

  /** As a firewall rule that drops traffic to the member's peer port. */
  public void blockInbound(int member) {
    forEachOther(member, other -> blockConnections(other, member));
  }

  /** As a firewall rule that drops the member's traffic to other peer ports. */
  public void blockOutbound(int member) {
    forEachOther(member, other -> blockConnections(member, other));
  }

  /** Each chunk from {@code from} to {@code to} arrives this much later. */
  public void delay(int from, int to, Duration delay) {
    configureOneWay(from, to, shaper -> shaper.setDelay(delay));
  }

  /**
   * Chunks between two members, both ways, are lost with this chance and sent again after that
   * time: all that a connection shows of lost packets.
   */
  public void injectLoss(
      int one, int other, double probability, Duration retransmitDelay, long seed) {
    configureOneWay(one, other, shaper -> shaper.setLoss(probability, retransmitDelay, seed));
    configureOneWay(other, one, shaper -> shaper.setLoss(probability, retransmitDelay, seed + 1));
  }

  /** How many chunks did not pass at once so far, on all links: held back, delayed or lost. */
  public long affectedChunks() {
    return proxies.values().stream()
        .mapToLong(proxy -> proxy.forward().affectedChunks() + proxy.backward().affectedChunks())
        .sum();
  }

  /** Everything passes again, at once. */
  public void heal() {
    proxies.values().forEach(LinkProxy::heal);
  }

  /** Ends every connection between members; they may dial again. */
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
