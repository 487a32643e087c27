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
 * Leads gRPC from a target to the address book that knows it: {@code member://<who dials>/<hex id>}
 * to that member's own book, {@code member:///<hex id>} to anybody's. The group's configuration
 * holds targets of whoever led first; where that one doesn't run, they are anybody's too.
 *
 * <p>There is one per JVM, because gRPC looks resolvers up globally; it holds the books of the
 * members that run, and nothing else. Member ids are unique per cluster, so several members and
 * clusters can share it. Thread-safe.
 */
public final class PeerNameResolverProvider extends NameResolverProvider {
  /** Scheme of the targets. */
  static final String SCHEME = "member";

  /** Set for a channel to one peer URL, which needs no address book. */
  private static final NameResolver.Args.Key<PeerNameResolver.Endpoint> ENDPOINT =
      NameResolver.Args.Key.create("tidemark-peer-endpoint");

  private static final PeerNameResolverProvider INSTANCE = new PeerNameResolverProvider();

  private final Map<String, PeerAddressBook> addressBooks = new ConcurrentHashMap<>();
  private final Set<Resolver> resolvers = new CopyOnWriteArraySet<>();

  static {
    NameResolverRegistry.getDefaultRegistry().register(INSTANCE);
  }

  private PeerNameResolverProvider() {}

  /** The address of a member that a whole group agrees on: it says nothing of who dials. */
  public static String sharedTarget(String memberId) {
    return SCHEME + ":///" + memberId;
  }

  /** Begins a channel to whichever member listens on a peer URL. */
  static NettyChannelBuilder channelBuilderFor(URI peerUrl, PeerAddressMapper addressMapper) {
    return NettyChannelBuilder.forTarget(sharedTarget("url"))
        .setNameResolverArg(ENDPOINT, PeerNameResolver.Endpoint.of(peerUrl, addressMapper));
  }

  /** From now on the owner's targets are looked up there. */
  static void register(PeerAddressBook addressBook) {
    INSTANCE.addressBooks.put(addressBook.localMemberId(), addressBook);
  }

  /** Ends {@link #register}, unless another book of the same member took over. */
  static void unregister(PeerAddressBook addressBook) {
    INSTANCE.addressBooks.remove(addressBook.localMemberId(), addressBook);
  }

  /** Tells open channels of a member's new addresses. */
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
          target.getPath().substring(1), () -> List.of(fixed), () -> fixed.socket() != null, args);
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

  private boolean isUnix(String localMemberId, String memberId) {
    PeerAddressBook addressBook = findAddressBook(localMemberId, memberId);
    return addressBook != null && addressBook.usesUnixSockets(memberId);
  }

  /** A resolver that is notified when its member's peer URLs change. */
  private final class Resolver extends PeerNameResolver {
    private final String localMemberId;
    private final String memberId;

    Resolver(String localMemberId, String memberId, Args args) {
      super(
          memberId,
          () -> endpoints(localMemberId, memberId),
          () -> isUnix(localMemberId, memberId),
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
