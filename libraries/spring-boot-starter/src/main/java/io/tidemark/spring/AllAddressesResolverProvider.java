package io.tidemark.spring;

import io.etcd.jetcd.resolver.AbstractResolverProvider;
import io.etcd.jetcd.resolver.IPNameResolver;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import java.util.stream.Stream;

/**
 * Resolves an endpoint to all addresses of its host, which may be those of several members. jetcd
 * uses only the first one. This class is public only so that gRPC can load it.
 */
public final class AllAddressesResolverProvider extends AbstractResolverProvider {
  private static final String SCHEME = "tidemark";

  /** Creates a provider with the lowest priority, so that it is never gRPC's default. */
  public AllAddressesResolverProvider() {
    super(SCHEME, 0);
  }

  /** Converts a target of jetcd's resolver, and escapes the brackets of IPv6 addresses. */
  static String targetFor(String target) {
    return SCHEME + target.substring(target.indexOf(':')).replace("[", "%5B").replace("]", "%5D");
  }

  @Override
  protected NameResolver createResolver(URI target, NameResolver.Args args) {
    return new IPNameResolver(target) {
      @Override
      protected List<EquivalentAddressGroup> computeAddressGroups() {
        return super.computeAddressGroups().stream().flatMap(group -> expand(group)).toList();
      }
    };
  }

  /** Keeps the attributes, which have the host name that TLS verifies. */
  private static Stream<EquivalentAddressGroup> expand(EquivalentAddressGroup group) {
    InetSocketAddress endpoint = (InetSocketAddress) group.getAddresses().get(0);
    try {
      InetAddress[] addresses = InetAddress.getAllByName(endpoint.getHostString());
      // The addresses of the other IP version belong to the same members.
      return Stream.of(addresses)
          .filter(addresses[0].getClass()::isInstance)
          .map(address -> new InetSocketAddress(address, endpoint.getPort()))
          .map(address -> new EquivalentAddressGroup(address, group.getAttributes()));
    } catch (UnknownHostException e) {
      return Stream.of(group); // The connection fails, and gRPC resolves the name again.
    }
  }
}
