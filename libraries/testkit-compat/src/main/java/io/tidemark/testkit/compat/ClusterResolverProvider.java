package io.tidemark.testkit.compat;

import io.grpc.Attributes;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.Status;
import io.tidemark.testkit.TidemarkMember;
import java.net.URI;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the gRPC target {@code cluster://name} to the members of an {@link EtcdCluster}. gRPC
 * loads it as a service.
 */
public final class ClusterResolverProvider extends NameResolverProvider {
  private static final String SCHEME = "cluster";

  /** Below that of DNS, which must remain the scheme of a target without one. */
  private static final int PRIORITY = 1;

  @Override
  protected boolean isAvailable() {
    return true;
  }

  @Override
  protected int priority() {
    return PRIORITY;
  }

  @Override
  public String getDefaultScheme() {
    return SCHEME;
  }

  @Override
  public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
    return SCHEME.equals(target.getScheme()) ? new Resolver(target.getAuthority()) : null;
  }

  /** Confined to the channel's synchronization context. gRPC calls it again after a failure. */
  private static final class Resolver extends NameResolver {
    private final String name;
    private @Nullable Listener2 listener;

    /** Kept after the cluster is closed, because gRPC would log each failure to resolve it. */
    private List<EquivalentAddressGroup> members = List.of();

    Resolver(String name) {
      this.name = name;
    }

    @Override
    public String getServiceAuthority() {
      return name;
    }

    @Override
    public void start(Listener2 listener) {
      this.listener = listener;
      refresh();
    }

    @SuppressWarnings("deprecation") // The replacement of setAddresses needs gRPC 1.68.
    @Override
    public void refresh() {
      List<EquivalentAddressGroup> current =
          Stream.ofNullable(EtcdCluster.BY_NAME.get(name))
              .flatMap(cluster -> cluster.containers().stream())
              .flatMap(container -> container.findMember().stream())
              .map(Resolver::address)
              .toList();
      if (!current.isEmpty()) {
        members = current;
      }
      if (listener != null && members.isEmpty()) {
        listener.onError(Status.UNAVAILABLE.withDescription("no running cluster is named " + name));
      } else if (listener != null) {
        listener.onResult(ResolutionResult.newBuilder().setAddresses(members).build());
      }
    }

    /** A member's certificate is issued for its name. */
    private static EquivalentAddressGroup address(TidemarkMember member) {
      return new EquivalentAddressGroup(
          EtcdContainer.address(member.clientEndpoint()),
          Attributes.newBuilder()
              .set(EquivalentAddressGroup.ATTR_AUTHORITY_OVERRIDE, member.name())
              .build());
    }

    @Override
    public void shutdown() {
      listener = null;
    }
  }
}
