package io.tidemark.ctl.client;

import io.grpc.Attributes;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.StatusOr;
import io.netty.channel.unix.DomainSocketAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A gRPC name resolver for a target that lists comma-separated endpoints. The channel uses the
 * first reachable endpoint.
 */
final class EndpointResolverProvider extends NameResolverProvider {
  static final String SCHEME = "tidemark-endpoints";

  /** Returns the channel target for these endpoints. */
  static String target(List<ClientEndpoint> endpoints) {
    String list = endpoints.stream().map(ClientEndpoint::text).collect(Collectors.joining(","));
    return SCHEME + ":///" + URLEncoder.encode(list, StandardCharsets.UTF_8).replace("+", "%20");
  }

  @Override
  protected boolean isAvailable() {
    return true;
  }

  @Override
  protected int priority() {
    return 5;
  }

  @Override
  public String getDefaultScheme() {
    return SCHEME;
  }

  @Override
  public Collection<Class<? extends SocketAddress>> getProducedSocketAddressTypes() {
    return Set.of(); // gRPC would require the channel to support every listed type.
  }

  @Override
  public NameResolver newNameResolver(URI target, NameResolver.Args args) {
    List<ClientEndpoint> endpoints = ClientEndpoint.parseAll(target.getPath().substring(1));
    return new NameResolver() {
      @Override
      public String getServiceAuthority() {
        return endpoints.get(0).authority();
      }

      @Override
      public void start(Listener2 listener) {
        List<EquivalentAddressGroup> groups =
            endpoints.stream().map(EndpointResolverProvider::addresses).toList();
        listener.onResult(
            ResolutionResult.newBuilder().setAddressesOrError(StatusOr.fromValue(groups)).build());
      }

      @Override
      public void shutdown() {}
    };
  }

  private static EquivalentAddressGroup addresses(ClientEndpoint endpoint) {
    return new EquivalentAddressGroup(
        endpoint.isUnix()
            ? new DomainSocketAddress(endpoint.host())
            : new InetSocketAddress(endpoint.host(), endpoint.port()),
        Attributes.newBuilder()
            .set(EquivalentAddressGroup.ATTR_AUTHORITY_OVERRIDE, endpoint.authority())
            .build());
  }
}
