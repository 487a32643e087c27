package io.tidemark.testkit.network;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.tidemark.clusterconfig.types.HostPort;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The simulated network of one cluster. All traffic passes through TCP proxies ({@code TcpRelay}):
 * one in front of each member's client port, one in front of its peer port, and one for each
 * ordered pair of members. They keep their ports while a member is down. Members are identified by
 * their zero-based index. Thread-safe.
 */
public final class RelayNetwork implements AutoCloseable {

  private static final long SHUTDOWN_TIMEOUT_SECONDS = 5;

  private record Direction(int from, int to) {}

  /** A member's own relays, and the address in its peer URL. */
  private record Node(TcpRelay client, TcpRelay peer, HostPort advertised) {}

  private final EventLoopGroup loop;

  // Both only grow, under this object's lock. The links of a node are added before the node.
  private final List<Node> nodes = new CopyOnWriteArrayList<>();
  private final Map<Direction, TcpRelay> links = new ConcurrentHashMap<>();

  @GuardedBy("this")
  private final Set<Direction> blocked = new HashSet<>();

  /**
   * The member pairs for which connections opened by {@code from} to {@code to} carry no traffic in
   * either direction.
   */
  @GuardedBy("this")
  private final Set<Direction> blockedLinks = new HashSet<>();

  @GuardedBy("this")
  private final Set<Integer> paused = new HashSet<>();

  /**
   * Creates a network, and {@linkplain #add adds} members on free ports.
   *
   * @param name the cluster name, used in the event loop's thread name
   */
  public RelayNetwork(String name, int size) {
    this.loop =
        new MultiThreadIoEventLoopGroup(
            1,
            new DefaultThreadFactory("tidemark-" + name + "-network", true),
            NioIoHandler.newFactory());
    for (int i = 0; i < size; i++) {
      add(0, null);
    }
  }

  /**
   * Binds the relays of the member with the next index. They reset incoming connections until it is
   * {@linkplain #attach attached}.
   *
   * @param clientPort the port for its clients, or 0 for a free one
   * @param advertised the address in its peer URL, or null for that of its relay
   * @throws java.io.UncheckedIOException if a port cannot be bound
   */
  public synchronized void add(int clientPort, @Nullable HostPort advertised) {
    TcpRelay client = new TcpRelay(loop, clientPort);
    TcpRelay peer = new TcpRelay(loop, 0);
    // Another member may advertise a port that is not bound.
    while (advertised == null && peerAddresses().contains(address(peer))) {
      peer.close();
      peer = new TcpRelay(loop, 0);
    }
    int member = nodes.size();
    for (int other = 0; other < member; other++) {
      links.put(new Direction(other, member), new TcpRelay(loop, 0));
      links.put(new Direction(member, other), new TcpRelay(loop, 0));
      link(member, other).setTargetPort(nodes.get(other).peer().targetPort());
    }
    nodes.add(new Node(client, peer, advertised == null ? address(peer) : advertised));
    updateForwarding();
  }

  /** Partitions a new member from those members from which {@code neighbor} is partitioned. */
  public synchronized void placeBeside(int member, int neighbor) {
    for (Direction direction : List.copyOf(blocked)) {
      if (direction.from() == neighbor) {
        cutOneWay(member, direction.to());
      } else if (direction.to() == neighbor) {
        cutOneWay(direction.from(), member);
      }
    }
  }

  private TcpRelay link(int dialer, int listener) {
    return Objects.requireNonNull(links.get(new Direction(dialer, listener)));
  }

  private static HostPort address(TcpRelay tcpRelay) {
    return new HostPort(TcpRelay.HOST, tcpRelay.port());
  }

  /** Returns the address to which a member's clients connect. */
  public HostPort clientAddress(int member) {
    return address(nodes.get(member).client());
  }

  /** Returns the addresses in the members' peer URLs, as an unmodifiable list in index order. */
  public List<HostPort> peerAddresses() {
    return nodes.stream().map(Node::advertised).toList();
  }

  /**
   * Resolves an advertised peer address to the address that a member must dial.
   *
   * @param from the index of the dialing member
   * @param advertisedAddress the address from a peer URL
   * @return the address of the relay between the two members, or {@code advertisedAddress} if it
   *     belongs to no member
   */
  public HostPort route(int from, HostPort advertisedAddress) {
    int member = peerAddresses().indexOf(advertisedAddress);
    if (member < 0) {
      return advertisedAddress;
    }
    return address(member == from ? nodes.get(member).peer() : link(from, member));
  }

  /** Returns the loopback port through which {@code dialer} connects to {@code listener}. */
  public int linkPort(int dialer, int listener) {
    return link(dialer, listener).port();
  }

  /**
   * Points a member's relays at its listening ports, after it has started.
   *
   * @param clientPort the loopback port on which it listens for clients
   * @param peerPort the loopback port on which it listens for peers
   */
  public synchronized void attach(int member, int clientPort, int peerPort) {
    nodes.get(member).client().setTargetPort(clientPort);
    nodes.get(member).peer().setTargetPort(peerPort);
    others(member).forEach(other -> link(other, member).setTargetPort(peerPort));
  }

  /**
   * Resets all connections from and to a member, and rejects new connections to it until it is
   * attached again.
   */
  public synchronized void detach(int member) {
    nodes.get(member).client().detach();
    nodes.get(member).peer().detach();
    others(member).forEach(other -> link(other, member).detach());
    others(member).forEach(other -> link(member, other).resetConnections());
  }

  /** Resets all connections between members, which may then reconnect. */
  public void resetConnections() {
    allLinks().forEach(TcpRelay::resetConnections);
  }

  /**
   * Adds a one-way partition. Traffic in the opposite direction is not affected.
   *
   * @param from the index of the member whose traffic is held back
   * @param to the index of the member that stops receiving it
   */
  public synchronized void cutOneWay(int from, int to) {
    blocked.add(new Direction(from, to));
    updateForwarding();
  }

  /** Holds back all peer traffic that a member sends; it still receives. */
  public synchronized void dropOutgoing(int member) {
    others(member).forEach(other -> cutOneWay(member, other));
  }

  /** Holds back all peer traffic to a member; it can still send. */
  public synchronized void dropIncoming(int member) {
    others(member).forEach(other -> cutOneWay(other, member));
  }

  /** Partitions a member from all others in both directions, keeping any earlier partition. */
  public synchronized void isolate(int member) {
    dropOutgoing(member);
    dropIncoming(member);
  }

  /**
   * Blackholes the connections that {@code dialer} opens to {@code listener}, like a firewall DROP
   * rule. Connections opened in the other direction still work.
   */
  public synchronized void blockConnections(int dialer, int listener) {
    blockedLinks.add(new Direction(dialer, listener));
    updateForwarding();
  }

  /**
   * Resets and refuses the connections that {@code dialer} opens to {@code listener}, like a proxy
   * that has exited.
   */
  public synchronized void refuseConnections(int dialer, int listener) {
    link(dialer, listener).setListening(false);
  }

  /** Blackholes the connections to a member's peer port. */
  public synchronized void blockInbound(int member) {
    others(member).forEach(other -> blockConnections(other, member));
  }

  /** Blackholes a member's connections to other peer ports. */
  public synchronized void blockOutbound(int member) {
    others(member).forEach(other -> blockConnections(member, other));
  }

  /**
   * Delays the traffic from one member to another, replacing any earlier delay. As in TCP, a
   * delayed chunk of data also holds back the chunks behind it.
   *
   * @param delay called on the event loop for each chunk; must not block
   */
  public void delay(int from, int to, Supplier<Duration> delay) {
    link(from, to).forward.setDelay(delay);
    link(to, from).backward.setDelay(delay);
  }

  /**
   * Places a member in a distant site. Its peer traffic takes half the round-trip time in each
   * direction. A lost TCP segment, and all data behind it, is delayed by a retransmission timeout
   * of the round-trip time plus 200 ms. The congestion window is not modeled. Other delays are
   * added to this one, and {@link #heal} does not remove it.
   *
   * @param roundTrip the round-trip time to every other member
   * @param loss the probability that a segment is lost, from 0 to 1
   * @param seed the random seed of the losses
   */
  public void setDistance(int member, Duration roundTrip, double loss, long seed) {
    Random random = new Random(seed);
    shapersOf(member).forEach(shaper -> shaper.setDistance(roundTrip, loss, random));
  }

  /** Returns the bytes of TCP payload that a member has sent to and received from its peers. */
  public long peerBytes(int member) {
    return shapersOf(member).mapToLong(TrafficShaper::bytes).sum();
  }

  private Stream<TrafficShaper> shapersOf(int member) {
    return others(member)
        .boxed()
        .flatMap(other -> Stream.of(link(member, other), link(other, member)))
        .flatMap(link -> Stream.of(link.forward, link.backward));
  }

  /**
   * Returns the number of socket reads of peer traffic whose data has been held back or delayed so
   * far.
   */
  public long affectedChunks() {
    return shapers().mapToLong(TrafficShaper::affectedChunks).sum();
  }

  /**
   * Blocks all traffic between members of different groups, replacing any earlier partition.
   *
   * @param groups the sets of member indexes that can still communicate; a member that is in no
   *     group is isolated
   */
  public synchronized void partition(Iterable<Set<Integer>> groups) {
    blocked.clear();
    for (int from = 0; from < nodes.size(); from++) {
      for (int to = 0; to < nodes.size(); to++) {
        if (from != to && !inSameGroup(groups, from, to)) {
          blocked.add(new Direction(from, to));
        }
      }
    }
    updateForwarding();
  }

  private static boolean inSameGroup(Iterable<Set<Integer>> groups, int one, int other) {
    for (Set<Integer> group : groups) {
      if (group.contains(one) && group.contains(other)) {
        return true;
      }
    }
    return false;
  }

  /** Removes all partitions, blocks and delays. Paused members stay paused. */
  public synchronized void heal() {
    shapers().forEach(shaper -> shaper.setDelay(TrafficShaper.NO_DELAY));
    allLinks().forEach(link -> link.setListening(true));
    blockedLinks.clear();
    blocked.clear();
    updateForwarding();
  }

  /** Holds back all client and peer traffic to and from a member. */
  public synchronized void pause(int member) {
    paused.add(member);
    updateForwarding();
  }

  /** Undoes {@link #pause} and delivers the traffic that was held back. */
  public synchronized void resume(int member) {
    paused.remove(member);
    updateForwarding();
  }

  /** Returns whether a member's traffic is paused. */
  public synchronized boolean isPaused(int member) {
    return paused.contains(member);
  }

  /** Returns whether peer traffic passes between two members in both directions. */
  public synchronized boolean areConnected(int one, int other) {
    return isReachable(one, other) && isReachable(other, one);
  }

  @GuardedBy("this")
  private void updateForwarding() {
    int size = nodes.size();
    for (int i = 0; i < size; i++) {
      boolean running = !paused.contains(i);
      nodes.get(i).client().setForwarding(running, running);
      nodes.get(i).peer().setForwarding(running, running);
      for (int j = 0; j < size; j++) {
        if (i != j) {
          boolean open = !blockedLinks.contains(new Direction(i, j));
          link(i, j).setForwarding(open && isReachable(i, j), open && isReachable(j, i));
        }
      }
    }
  }

  @GuardedBy("this")
  private boolean isReachable(int from, int to) {
    return !paused.contains(from)
        && !paused.contains(to)
        && !blocked.contains(new Direction(from, to));
  }

  private IntStream others(int member) {
    return IntStream.range(0, nodes.size()).filter(other -> other != member);
  }

  private Stream<TcpRelay> allLinks() {
    return links.values().stream();
  }

  private Stream<TrafficShaper> shapers() {
    return allLinks().flatMap(link -> Stream.of(link.forward, link.backward));
  }

  /** Resets all connections, releases all ports and stops the event loop. Idempotent. */
  @Override
  public synchronized void close() {
    if (loop.isShuttingDown()) {
      return;
    }
    for (Node node : nodes) {
      node.client().close();
      node.peer().close();
    }
    allLinks().forEach(TcpRelay::close);
    loop.shutdownGracefully(0, SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .awaitUninterruptibly(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }
}
