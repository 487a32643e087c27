package io.tidemark.raftcore.ratis.transport;

import io.tidemark.raftcore.config.PeerAddressMapper;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import org.apache.ratis.thirdparty.io.grpc.NameResolver;
import org.apache.ratis.thirdparty.io.grpc.NameResolverProvider;
import org.apache.ratis.thirdparty.io.grpc.NameResolverRegistry;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.jspecify.annotations.Nullable;

/**
 * Resolves gRPC targets of the {@code member} scheme through a {@link PeerAddressBook}.
 *
 * <p>{@code member://<dialer>/<hex id>} uses the address book of the dialing member, and {@code
 * member:///<hex id>} any address book that contains the ID. The Raft configuration holds the
 * targets of the first leader; in a JVM where that member does not run, they resolve like the
 * second form.
 *
 * <p>There is one instance per JVM, because gRPC's resolver registry is global. It holds only the
 * address books of running members. Member IDs are unique per cluster, so several members and
 * clusters can share it. Thread-safe.
 */
public final class PeerNameResolverProvider extends NameResolverProvider {
  static final String SCHEME = "member";

  /**
   * Carries the address for a channel that dials a fixed peer URL instead of looking a member up in
   * an address book.
   */
  private static final NameResolver.Args.Key<PeerNameResolver.Endpoint> ENDPOINT =
      NameResolver.Args.Key.create("tidemark-peer-endpoint");

  private static final PeerNameResolverProvider INSTANCE = new PeerNameResolverProvider();

  private final Map<String, PeerAddressBook> addressBooks = new ConcurrentHashMap<>();
  private final Set<Resolver> resolvers = new CopyOnWriteArraySet<>();

  static {
    NameResolverRegistry.getDefaultRegistry().register(INSTANCE);
  }

  private PeerNameResolverProvider() {}

  /**
   * Returns the gRPC target {@code member:///<id>}, which omits the dialing member, so that every
   * member can use it.
   */
  public static String sharedTarget(String memberId) {
    return SCHEME + ":///" + memberId;
  }

  /** Returns a channel builder for a fixed peer URL. */
  static NettyChannelBuilder channelBuilderFor(URI peerUrl, PeerAddressMapper addressMapper) {
    return NettyChannelBuilder.forTarget(sharedTarget("url"))
        .setNameResolverArg(ENDPOINT, PeerNameResolver.Endpoint.of(peerUrl, addressMapper));
  }

  /** Makes the targets of the address book's member resolve through that address book. */
  static void register(PeerAddressBook addressBook) {
    INSTANCE.addressBooks.put(addressBook.localMemberId(), addressBook);
  }

  /** Removes an address book, unless a newer one of the same member has replaced it. */
  static void unregister(PeerAddressBook addressBook) {
    INSTANCE.addressBooks.remove(addressBook.localMemberId(), addressBook);
  }

  /** Returns the timeline of a member that runs in this JVM, or null for any other member. */
  static @Nullable String timelineOf(String memberId) {
    PeerAddressBook addressBook = INSTANCE.addressBooks.get(memberId);
    return addressBook == null ? null : addressBook.timeline();
  }

  /** Notifies open channels that a member's peer URLs have changed. */
  static void notifyChanged(PeerAddressBook addressBook, String memberId) {
    for (Resolver resolver : INSTANCE.resolvers) {
      if (resolver.dependsOn(addressBook, memberId)) {
        resolver.onEndpointsChanged();
      }
    }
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
  public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
    if (!SCHEME.equals(target.getScheme())) {
      return null;
    }
    PeerNameResolver.Endpoint fixed = args.getArg(ENDPOINT);
    if (fixed != null) {
      return new PeerNameResolver(
          target.getPath().substring(1), () -> List.of(fixed), () -> List.of(fixed.scheme()), args);
    }
    String localMemberId = target.getAuthority() == null ? "" : target.getAuthority();
    return new Resolver(localMemberId, target.getPath().substring(1), args);
  }

  private @Nullable PeerAddressBook findAddressBook(String localMemberId, String memberId) {
    PeerAddressBook localBook = addressBooks.get(localMemberId);
    if (localBook != null) {
      return localBook;
    }
    return addressBooks.values().stream()
        .filter(addressBook -> addressBook.contains(memberId))
        .findFirst()
        .orElse(null);
  }

  private List<PeerNameResolver.Endpoint> endpoints(String localMemberId, String memberId) {
    PeerAddressBook addressBook = findAddressBook(localMemberId, memberId);
    return addressBook == null ? List.of() : addressBook.endpoints(memberId);
  }

  private List<PeerScheme> schemes(String localMemberId, String memberId) {
    PeerAddressBook addressBook = findAddressBook(localMemberId, memberId);
    return addressBook == null ? List.of() : addressBook.schemes(memberId);
  }

  /** A resolver that is notified when its member's peer URLs change. */
  private final class Resolver extends PeerNameResolver {
    private final String localMemberId;
    private final String memberId;

    Resolver(String localMemberId, String memberId, Args args) {
      super(
          memberId,
          () -> endpoints(localMemberId, memberId),
          () -> schemes(localMemberId, memberId),
          args);
      this.localMemberId = localMemberId;
      this.memberId = memberId;
    }

    boolean dependsOn(PeerAddressBook addressBook, String changedMemberId) {
      return memberId.equals(changedMemberId)
          && (localMemberId.equals(addressBook.localMemberId())
              || !addressBooks.containsKey(localMemberId));
    }

    @Override
    public void start(Listener2 listener) {
      resolvers.add(this);
      super.start(listener);
    }

    @Override
    public void shutdown() {
      resolvers.remove(this);
      super.shutdown();
    }
  }
}
