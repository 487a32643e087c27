package io.tidemark.testkit.network;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.tidemark.clusterconfig.types.HostPort;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The network of one cluster: a door for clients and a door for peers before each member, which
 * keep their ports while the member is down, and a link for every ordered pair of members. Members
 * are numbered from 0. Thread-safe.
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

  @GuardedBy("this")
  private final Set<Integer> paused = new HashSet<>();

  /**
   * Opens all doors; nobody is behind them yet.
   *
   * @param name of the cluster, for the thread's name
   * @param advertised what the members' peer URLs say, though the doors have other ports; empty:
   *     the doors' addresses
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

  /** Where clients reach a member. */
  public HostPort clientAddress(int member) {
    return address(clientRelays[member]);
  }

  /** What the members' peer URLs say, in order. */
  public List<HostPort> peerAddresses() {
    return peerAddresses;
  }

  /** Where member {@code from} dials when a peer URL has the address {@code advertisedAddress}. */
  public HostPort route(int from, HostPort advertisedAddress) {
    int member = peerAddresses.indexOf(advertisedAddress);
    if (member < 0) {
      return advertisedAddress;
    }
    return address(member == from ? peerRelays[member] : links[from][member]);
  }

  /** A member runs and listens on these ports. */
  public void attach(int member, int clientPort, int peerPort) {
    clientRelays[member].setTargetPort(clientPort);
    peerRelays[member].setTargetPort(peerPort);
    for (int other = 0; other < size; other++) {
      if (other != member) {
        links[other][member].setTargetPort(peerPort);
      }
    }
  }

  /** A member is down from this moment on: all its connections break, and no new ones are made. */
  public void detach(int member) {
    clientRelays[member].detach();
    peerRelays[member].detach();
    for (int other = 0; other < size; other++) {
      if (other != member) {
        links[other][member].detach();
        links[member][other].resetConnections();
      }
    }
  }

  /** Nothing that {@code from} sends reaches {@code to}; the other way stays as it is. */
  public synchronized void cutOneWay(int from, int to) {
    blocked.add(new Direction(from, to));
    updateForwarding();
  }

  /** No byte passes between members of different groups; whoever is in none is alone. */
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

  /** All members hear each other again, but for those that are paused. */
  public synchronized void heal() {
    blocked.clear();
    updateForwarding();
  }

  /** Nothing passes from or to a member, whoever is at the other end. */
  public synchronized void pause(int member) {
    paused.add(member);
    updateForwarding();
  }

  /** Ends {@link #pause}; what was held back arrives. */
  public synchronized void resume(int member) {
    paused.remove(member);
    updateForwarding();
  }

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
          links[i][j].setForwarding(isReachable(i, j), isReachable(j, i));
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

  /** Breaks every connection, frees every port and ends the thread. */
  @Override
  public void close() {
    for (int i = 0; i < size; i++) {
      clientRelays[i].close();
      peerRelays[i].close();
      for (int j = 0; j < size; j++) {
        if (i != j) {
          links[i][j].close();
        }
      }
    }
    loop.shutdownGracefully(0, SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .awaitUninterruptibly(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }
}
