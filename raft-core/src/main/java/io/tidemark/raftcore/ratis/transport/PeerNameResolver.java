package io.tidemark.raftcore.ratis.transport;

import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.raftcore.config.PeerAddressMapper;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.EquivalentAddressGroup;
import org.apache.ratis.thirdparty.io.grpc.NameResolver;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusOr;
import org.apache.ratis.thirdparty.io.netty.channel.unix.DomainSocketAddress;
import org.apache.ratis.thirdparty.io.netty.util.NetUtil;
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
 * dialed in plaintext. {@link SchemeRedirectInterceptor} provides the channels for other schemes.
 *
 * <p>All state is confined to the channel's synchronization context.
 */
class PeerNameResolver extends NameResolver {
  private static final Executor DNS_EXECUTOR =
      InlineCallExecutorSupplier.newCachedPool("tidemark-peer-dns");

  private final String authority;
  private final Supplier<List<Endpoint>> endpoints;
  private final Executor syncContext;
  private final SchemeRedirectInterceptor.@Nullable Target redirectTarget;
  private final Map<String, List<InetAddress>> resolved = new HashMap<>();
  private final Set<String> inFlight = new HashSet<>();
  private @Nullable Listener2 listener;
  private @Nullable Throwable lastFailure;

  /**
   * The address to dial for a peer URL.
   *
   * @param socket the Unix socket, if the URL names one; {@code hostPort} is then unused
   * @param attributes for a TLS URL, the name that the peer's certificate must match
   */
  record Endpoint(
      PeerScheme scheme,
      HostPort hostPort,
      @Nullable DomainSocketAddress socket,
      Attributes attributes) {
    static Endpoint of(URI url, PeerAddressMapper addressMapper) {
      HostPort address = HostPort.of(url);
      Attributes.Builder attributes = Attributes.newBuilder();
      if (Urls.isTls(url)) {
        attributes.set(EquivalentAddressGroup.ATTR_AUTHORITY_OVERRIDE, Urls.serverName(url));
      }
      return Urls.isUnix(url)
          ? new Endpoint(
              PeerScheme.of(url),
              address,
              new DomainSocketAddress(Urls.address(url)),
              attributes.build())
          : new Endpoint(PeerScheme.of(url), addressMapper.map(address), null, attributes.build());
    }
  }

  /**
   * Creates a resolver.
   *
   * @param endpoints called on each refresh; must not block
   * @param schemes returns the schemes of the endpoints; called for each RPC, and must not block
   */
  PeerNameResolver(
      String authority,
      Supplier<List<Endpoint>> endpoints,
      Supplier<List<PeerScheme>> schemes,
      Args args) {
    this.authority = authority;
    PeerScheme dialed = SchemeRedirectInterceptor.schemeOf(args);
    this.endpoints = () -> endpoints.get().stream().filter(e -> e.scheme().equals(dialed)).toList();
    this.syncContext = args.getSynchronizationContext();
    this.redirectTarget = SchemeRedirectInterceptor.attach(args, schemes);
  }

  @Override
  public String getServiceAuthority() {
    return authority;
  }

  @Override
  public void start(Listener2 newListener) {
    listener = newListener;
    refresh();
  }

  /** Schedules a refresh. May be called on any thread. */
  final void onEndpointsChanged() {
    syncContext.execute(this::refresh);
  }

  @Override
  public void refresh() {
    if (listener == null) {
      return;
    }
    List<Endpoint> current = endpoints.get();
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
    if (redirectTarget != null) {
      redirectTarget.close();
    }
  }

  private void lookUpAndPublish(String host) {
    Runnable record = lookUp(host);
    syncContext.execute(
        () -> {
          inFlight.remove(host);
          record.run();
          publish(endpoints.get());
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
    return Status.UNAVAILABLE.withDescription("cannot resolve peer " + authority + ": " + reason);
  }
}
