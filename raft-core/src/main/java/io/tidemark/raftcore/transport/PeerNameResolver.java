package io.tidemark.raftcore.transport;

import io.grpc.Attributes;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.util.NetUtil;
import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.raftcore.config.PeerAddressMapper;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the peer URLs of one member for one gRPC channel, without blocking.
 *
 * <p>gRPC calls a resolver on whichever thread uses the channel: an event loop, an appender, the
 * timer or the apply thread. Each DNS lookup therefore runs on its own thread, at most one per name
 * and channel, so that a hanging lookup delays nothing else. The channel gets every A and AAAA
 * record, tries them in order, and requests a refresh whenever a connection fails. A name whose
 * lookup fails keeps its last addresses, so that members can reconnect during a DNS outage.
 *
 * <p>A channel gets only the addresses of URLs with the scheme that it dials, so a TLS URL is never
 * dialed in plaintext. {@link PeerChannel} provides the channels for other schemes.
 *
 * <p>Only the channel's synchronization context changes the state.
 */
final class PeerNameResolver extends NameResolver {
  private static final Executor DNS_EXECUTOR = DaemonThreads.cachedPool("tidemark-peer-dns");

  private final PeerAddressBook addressBook;
  private final String peerId;
  private final PeerScheme scheme;
  private final Executor syncContext;
  private final Map<String, List<InetAddress>> resolved = new ConcurrentHashMap<>();
  private final Set<String> inFlight = new HashSet<>();
  private @Nullable Listener2 listener;
  private @Nullable Throwable lastFailure;

  /**
   * The address to dial for a peer URL.
   *
   * @param socket the Unix socket, if the URL names one; {@code hostPort} is then unused
   * @param attributes for a TLS URL, the name that the peer's certificate must match
   */
  private record Endpoint(
      HostPort hostPort, @Nullable DomainSocketAddress socket, Attributes attributes) {
    static Endpoint of(URI url, PeerAddressMapper addressMapper) {
      HostPort address = HostPort.of(url);
      Attributes.Builder attributes = Attributes.newBuilder();
      if (Urls.isTls(url)) {
        attributes.set(EquivalentAddressGroup.ATTR_AUTHORITY_OVERRIDE, Urls.serverName(url));
      }
      return Urls.isUnix(url)
          ? new Endpoint(address, new DomainSocketAddress(Urls.address(url)), attributes.build())
          : new Endpoint(addressMapper.map(address), null, attributes.build());
    }
  }

  private PeerNameResolver(
      PeerAddressBook addressBook, String peerId, PeerScheme scheme, Executor syncContext) {
    this.addressBook = addressBook;
    this.peerId = peerId;
    this.scheme = scheme;
    this.syncContext = syncContext;
  }

  /** Returns the factory for a channel that dials one scheme of one peer. */
  static NameResolver.Factory factory(
      PeerAddressBook addressBook, String peerId, PeerScheme scheme) {
    return new NameResolver.Factory() {
      @Override
      public NameResolver newNameResolver(URI target, Args args) {
        return new PeerNameResolver(addressBook, peerId, scheme, args.getSynchronizationContext());
      }

      @Override
      public String getDefaultScheme() {
        return PeerAddressBook.TARGET_SCHEME;
      }
    };
  }

  private List<Endpoint> endpoints() {
    return addressBook.urls(peerId).stream()
        .filter(url -> PeerScheme.of(url).equals(scheme))
        .map(url -> Endpoint.of(url, addressBook.addressMapper()))
        .toList();
  }

  @Override
  public String getServiceAuthority() {
    return peerId;
  }

  @Override
  public void start(Listener2 newListener) {
    listener = newListener;
    // The connection that tests whether a leader has exited must not wait for a lookup.
    addressBook.resolvers().stream()
        .filter(other -> other.peerId.equals(peerId))
        .forEach(other -> resolved.putAll(other.resolved));
    addressBook.resolvers().add(this);
    refresh();
  }

  /** Schedules a refresh if the URLs of this resolver's peer changed. Called on any thread. */
  void onUrlsChanged(String changedPeerId) {
    if (changedPeerId.equals(peerId)) {
      syncContext.execute(this::refresh);
    }
  }

  @Override
  public void refresh() {
    if (listener == null) {
      return;
    }
    List<Endpoint> current = endpoints();
    List<String> hosts =
        current.stream()
            .filter(endpoint -> endpoint.socket() == null)
            .map(endpoint -> endpoint.hostPort().host())
            .toList();
    resolved.keySet().retainAll(hosts);
    for (String host : hosts) {
      if (NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host)) {
        lookUp(host).run(); // an IP literal needs no DNS query
      } else if (inFlight.add(host)) {
        DNS_EXECUTOR.execute(() -> lookUpAndPublish(host));
      }
    }
    publish(current);
  }

  @Override
  public void shutdown() {
    listener = null;
    addressBook.resolvers().remove(this);
  }

  private void lookUpAndPublish(String host) {
    Runnable record = lookUp(host);
    syncContext.execute(() -> {
      inFlight.remove(host);
      record.run();
      publish(endpoints());
    });
  }

  /** Blocks on DNS. Returns the task that records the result in the synchronization context. */
  private Runnable lookUp(String host) {
    try {
      List<InetAddress> addresses = List.of(InetAddress.getAllByName(host));
      return () -> resolved.put(host, addresses);
    } catch (UnknownHostException | RuntimeException e) {
      return () -> lastFailure = e;
    }
  }

  private void publish(List<Endpoint> current) {
    List<EquivalentAddressGroup> groups = new ArrayList<>();
    for (Endpoint endpoint : current) {
      if (endpoint.socket() != null) {
        groups.add(new EquivalentAddressGroup(endpoint.socket(), endpoint.attributes()));
        continue;
      }
      for (InetAddress address : resolved.getOrDefault(endpoint.hostPort().host(), List.of())) {
        groups.add(
            new EquivalentAddressGroup(
                new InetSocketAddress(address, endpoint.hostPort().port()), endpoint.attributes()));
      }
    }
    if (listener == null || (groups.isEmpty() && !inFlight.isEmpty())) {
      return;
    }
    StatusOr<List<EquivalentAddressGroup>> result =
        groups.isEmpty() ? StatusOr.fromStatus(unresolvedStatus()) : StatusOr.fromValue(groups);
    listener.onResult(ResolutionResult.newBuilder().setAddressesOrError(result).build());
  }

  private Status unresolvedStatus() {
    String reason =
        lastFailure == null ? "no peer URL with this scheme is known" : lastFailure.getMessage();
    return Status.UNAVAILABLE.withDescription("cannot resolve peer " + peerId + ": " + reason);
  }
}
