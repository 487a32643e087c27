package io.tidemark.testkit.network;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.tidemark.clusterconfig.types.HostPort;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The simulated network of one cluster. All traffic passes through TCP proxies ({@code TcpRelay}):
 * one in front of each member's client port, one in front of its peer port, and one for each
 * ordered pair of members. They keep their ports while a member is down. Members are identified by
 * their zero-based index. Thread-safe.
 */
public final class RelayNetwork implements AutoCloseable {
  private static final String HOST = InetAddress.getLoopbackAddress().getHostAddress();
  private static final long SHUTDOWN_TIMEOUT_SECONDS = 5;

  private record Direction(int from, int to) {}

  private final int size;
  private final EventLoopGroup loop;
  private final TcpRelay[] clientRelays;
  private final TcpRelay[] peerRelays;
  private final TcpRelay[][] links;
  private final List<HostPort> peerAddresses;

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
   * Binds all relays. They reset incoming connections until their member is {@linkplain #attach
   * attached}.
   *
   * @param name the cluster name, used in the event loop's thread name
   * @param advertised the addresses in the members' peer URLs, which may differ from those of the
   *     relays; if empty, the relays' addresses are advertised
   */
  public RelayNetwork(String name, int size, List<HostPort> advertised) {
    this.size = size;
    this.loop =
        new MultiThreadIoEventLoopGroup(
            1,
            new DefaultThreadFactory("tidemark-" + name + "-network", true),
            NioIoHandler.newFactory());
    this.clientRelays = new TcpRelay[size];
    this.peerRelays = new TcpRelay[size];
    this.links = new TcpRelay[size][size];
    for (int i = 0; i < size; i++) {
      clientRelays[i] = new TcpRelay(loop);
      peerRelays[i] = new TcpRelay(loop);
      for (int j = 0; j < size; j++) {
        if (i != j) {
          links[i][j] = new TcpRelay(loop);
        }
      }
    }
    this.peerAddresses =
        advertised.isEmpty()
            ? Stream.of(peerRelays).map(RelayNetwork::address).toList()
            : List.copyOf(advertised);
  }

  private static HostPort address(TcpRelay tcpRelay) {
    return new HostPort(HOST, tcpRelay.port());
  }

  /** Returns the address to which a member's clients connect. */
  public HostPort clientAddress(int member) {
    return address(clientRelays[member]);
  }

  /** Returns the addresses in the members' peer URLs, as an unmodifiable list in index order. */
  public List<HostPort> peerAddresses() {
    return peerAddresses;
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
    int member = peerAddresses.indexOf(advertisedAddress);
    if (member < 0) {
      return advertisedAddress;
    }
    return address(member == from ? peerRelays[member] : links[from][member]);
  }

  /** Returns the loopback port through which {@code dialer} connects to {@code listener}. */
  public int linkPort(int dialer, int listener) {
    return links[dialer][listener].port();
  }

  /**
   * Points a member's relays at its listening ports, after it has started.
   *
   * @param clientPort the loopback port on which it listens for clients
   * @param peerPort the loopback port on which it listens for peers
   */
  public void attach(int member, int clientPort, int peerPort) {
    clientRelays[member].setTargetPort(clientPort);
    peerRelays[member].setTargetPort(peerPort);
    others(member).forEach(other -> links[other][member].setTargetPort(peerPort));
  }

  /**
   * Resets all connections from and to a member, and rejects new connections to it until it is
   * attached again.
   */
  public void detach(int member) {
    clientRelays[member].detach();
    peerRelays[member].detach();
    others(member).forEach(other -> links[other][member].detach());
    others(member).forEach(other -> links[member][other].resetConnections());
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
    links[dialer][listener].setListening(false);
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
    links[from][to].forward.setDelay(delay);
    links[to][from].backward.setDelay(delay);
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
        .flatMap(other -> Stream.of(links[member][other], links[other][member]))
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
    for (int from = 0; from < size; from++) {
      for (int to = 0; to < size; to++) {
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

  @GuardedBy("this")
  private void updateForwarding() {
    for (int i = 0; i < size; i++) {
      boolean running = !paused.contains(i);
      clientRelays[i].setForwarding(running, running);
      peerRelays[i].setForwarding(running, running);
      for (int j = 0; j < size; j++) {
        if (i != j) {
          boolean open = !blockedLinks.contains(new Direction(i, j));
          links[i][j].setForwarding(open && isReachable(i, j), open && isReachable(j, i));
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
    return IntStream.range(0, size).filter(other -> other != member);
  }

  private Stream<TcpRelay> allLinks() {
    return Stream.of(links).flatMap(Stream::of).filter(Objects::nonNull);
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
    Stream.of(clientRelays).forEach(TcpRelay::close);
    Stream.of(peerRelays).forEach(TcpRelay::close);
    allLinks().forEach(TcpRelay::close);
    loop.shutdownGracefully(0, SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .awaitUninterruptibly(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }
}
